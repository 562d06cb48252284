// This program stores notes in PostgreSQL. Arguments: DATABASE ADDRESS
package main

import (
	"context"
	"errors"
	"log"
	"net/http"
	"os"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

func main() {
	config, err := pgxpool.ParseConfig(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	config.MaxConns = 10
	config.ConnConfig.ConnectTimeout = requestTimeout
	pool, err := pgxpool.NewWithConfig(context.Background(), config)
	if err != nil {
		log.Fatal(err)
	}

	route("PUT /notes/{id}", func(ctx context.Context, id, text string) (object, error) {
		_, err := pool.Exec(ctx, "INSERT INTO notes VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET text = $2", id, text)
		return object{"id": id}, err
	})
	route("GET /notes/{id}", func(ctx context.Context, id, _ string) (object, error) {
		rows, err := pool.Query(ctx, "SELECT text FROM notes WHERE id = $1", id)
		if err != nil {
			return nil, err
		}
		text, err := pgx.CollectOneRow(rows, pgx.RowTo[string])
		if errors.Is(err, pgx.ErrNoRows) {
			return object{"text": nil}, nil
		}
		return object{"text": text}, err
	})
	log.Fatal(http.ListenAndServe(os.Args[2], nil))
}
