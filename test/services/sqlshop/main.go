// Command sqlshop is a shop on PostgreSQL or MariaDB, for the comparison of what operations leave in a database. Each bug has a correct
// twin that a careless comparison would report.
package main

import (
	"context"
	"database/sql"
	"flag"
	"log"
	"net/http"
	"slices"
	"strings"
	"time"

	_ "github.com/go-sql-driver/mysql"
	_ "github.com/jackc/pgx/v5/stdlib"
)

// shop is the API and the worker.
type shop struct {
	db   *sql.DB
	bugs []string
}

func (s shop) has(bug string) bool { return slices.Contains(s.bugs, bug) }

func main() {
	engine := flag.String("engine", "postgres", "postgres or mariadb")
	database := flag.String("db", "", "address of the database")
	listen := flag.String("listen", "", "address of the API; empty for a worker")
	poll := flag.Duration("poll", 0, "interval at which it looks for jobs; 0 for never")
	bugs := flag.String("bugs", "", "planted bugs, separated by commas")
	flag.Parse()
	driver, source := "pgx", "postgres://postgres@"+*database+"/postgres?sslmode=disable"
	if *engine != "postgres" {
		driver, source = "mysql", "root@tcp("+*database+")/app"
	}
	db, err := sql.Open(driver, source)
	if err != nil {
		log.Fatal(err)
	}
	s := shop{db: db, bugs: strings.Split(*bugs, ",")}
	if *listen == "" {
		s.work(*poll)
	}
	s.migrate()
	go s.beat()
	if *poll > 0 {
		go s.work(*poll)
	}
	server := http.Server{Addr: *listen, Handler: s.routes(), ReadHeaderTimeout: time.Minute}
	log.Fatal(server.ListenAndServe())
}

// migrate keeps trying, because a fault may hit the database while the shop starts.
func (s shop) migrate() {
	for retry := time.Tick(100 * time.Millisecond); ; <-retry {
		err := run(context.Background(), s.db, schema()...)
		if err == nil {
			return
		}
		log.Print(err)
	}
}

func schema() (statements []string) {
	for _, table := range []string{
		"users (name varchar(80) PRIMARY KEY)",
		"addresses (name varchar(80) PRIMARY KEY)",
		"accounts (id int PRIMARY KEY, balance int, plan int)",
		"orders (name varchar(80) PRIMARY KEY, status varchar(20), attempts int)",
		"jobs (name varchar(80) PRIMARY KEY, claimed bigint)",
		"drafts (name varchar(80) PRIMARY KEY)",
		"visits (name varchar(80))",
		"heartbeats (id int PRIMARY KEY, beats int)",
	} {
		statements = append(statements, "CREATE TABLE IF NOT EXISTS "+table)
	}
	return append(statements,
		"INSERT INTO accounts SELECT 1, 0, 1 WHERE NOT EXISTS (SELECT 1 FROM accounts)",
		"INSERT INTO heartbeats SELECT 1, 0 WHERE NOT EXISTS (SELECT 1 FROM heartbeats)")
}

// executor is a database or a transaction.
type executor interface {
	ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error)
}

// run stops at the first error. The statements have their values inline, because the two engines write parameters differently ($1 and ?).
func run(ctx context.Context, on executor, statements ...string) error {
	for _, statement := range statements {
		if _, err := on.ExecContext(ctx, statement); err != nil {
			return err
		}
	}
	return nil
}

func (s shop) transact(ctx context.Context, statements ...string) error {
	tx, err := s.db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	if err := run(ctx, tx, statements...); err != nil {
		_ = tx.Rollback() // the end of its connection does that too
		return err
	}
	return tx.Commit()
}

// beat is work that belongs to no operation.
func (s shop) beat() {
	for range time.Tick(300 * time.Millisecond) {
		_ = run(context.Background(), s.db, "UPDATE heartbeats SET beats = beats + 1") // the next beat follows
	}
}
