// This program stores notes in PostgreSQL. Arguments: DATABASE ADDRESS
package main

import (
	"context"
	"errors"
	"log"
	"net/http"
	"os"
	"time"

	"github.com/jackc/pgx/v4"
	"github.com/jackc/pgx/v4/pgxpool"
)

func main() {
	config, err := pgxpool.ParseConfig(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	config.MaxConns = 10
	config.ConnConfig.RuntimeParams["idle_in_transaction_session_timeout"] = "5s"
	pool := connect(config)

	route("PUT /notes/{id}", func(ctx context.Context, id, text string) (object, error) {
		return object{"id": id}, replaceNote(ctx, pool, id, text)
	})
	route("GET /notes/{id}", func(ctx context.Context, id, _ string) (object, error) {
		var text string
		err := pool.QueryRow(ctx, "SELECT text FROM notes WHERE id = $1", id).Scan(&text)
		if errors.Is(err, pgx.ErrNoRows) {
			return object{"text": nil}, nil
		}
		return object{"text": text}, err
	})
	log.Fatal(http.ListenAndServe(os.Args[2], nil))
}

// connect retries until the database is up.
func connect(config *pgxpool.Config) *pgxpool.Pool {
	retries := time.Tick(200 * time.Millisecond)
	for {
		ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
		pool, err := pgxpool.ConnectConfig(ctx, config)
		cancel()
		if err == nil {
			return pool
		}
		log.Print(err)
		<-retries
	}
}

func replaceNote(ctx context.Context, pool *pgxpool.Pool, id, text string) error {
	tx, err := pool.Begin(ctx)
	if err != nil {
		return err
	}
	defer tx.Rollback(ctx)
	if _, err := tx.Exec(ctx, "DELETE FROM notes WHERE id = $1", id); err != nil {
		return err
	}
	if _, err := tx.Exec(ctx, "INSERT INTO notes VALUES ($1, $2)", id, text); err != nil {
		return err
	}
	return tx.Commit(ctx)
}
