// billing is one program for three roles: the API, the worker that collects invoices, and a mock of the payment provider.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"log"
	"net/http"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

var (
	role     = flag.String("role", "api", "api, worker or provider")
	listen   = flag.String("listen", "127.0.0.1:8080", "address")
	database = flag.String("db", "127.0.0.1:5432", "address of PostgreSQL")
	provider = flag.String("provider", "127.0.0.1:8080", "address of the payment provider")
	bug      = flag.String("bug", "none", "planted bug")

	pool *pgxpool.Pool
)

func main() {
	flag.Parse()
	log.SetFlags(log.LstdFlags | log.Lmicroseconds)
	stop, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	var err error
	pool, err = pgxpool.New(context.Background(), "postgres://postgres@"+*database+
		"/postgres?sslmode=disable&connect_timeout=2&pool_max_conns=10&idle_in_transaction_session_timeout=10000")
	if err != nil {
		log.Fatal(err)
	}
	log.Printf("%s started", *role)
	map[string]func(context.Context){"api": runAPI, "worker": runWorker, "provider": runProvider}[*role](stop)
	log.Printf("%s stopped", *role)
}

func deadline() (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), 5*time.Second)
}

func serve(stop context.Context) {
	server := &http.Server{Addr: *listen, ReadTimeout: 30 * time.Second}
	go func() {
		if err := server.ListenAndServe(); err != http.ErrServerClosed {
			log.Fatal(err)
		}
	}()
	<-stop.Done()
	ctx, cancel := deadline()
	defer cancel()
	server.Shutdown(ctx)
}

// transact tries a transaction three times, unless it may have been committed.
func transact(ctx context.Context, body func(pgx.Tx) error) error {
	for attempt := 1; ; attempt++ {
		committing, err := transactOnce(ctx, body)
		if err == nil || attempt == 3 || ctx.Err() != nil || committing && *bug != "commit_retry" {
			return err
		}
		log.Printf("retrying a transaction: %v", err)
		time.Sleep(time.Duration(attempt) * 50 * time.Millisecond)
	}
}

func transactOnce(ctx context.Context, body func(pgx.Tx) error) (committing bool, err error) {
	conn, err := pool.Acquire(ctx)
	if err != nil {
		return false, err
	}
	tx, err := conn.Begin(ctx)
	if err == nil {
		if err = body(tx); err == nil {
			committing, err = true, tx.Commit(ctx)
		} else if failed := tx.Rollback(ctx); failed != nil {
			log.Printf("rollback failed: %v", failed)
			if *bug == "pool_leak_on_rollback" {
				return false, err
			}
		}
	}
	conn.Release()
	return committing, err
}

func runProvider(stop context.Context) {
	var mu sync.Mutex
	keys := map[string]bool{}
	charges := map[string]int{}
	twice := []string{}
	http.HandleFunc("POST /charges", func(w http.ResponseWriter, r *http.Request) {
		var c charge
		if err := json.NewDecoder(r.Body).Decode(&c); err != nil {
			http.Error(w, err.Error(), 400)
			return
		}
		time.Sleep(20 * time.Millisecond)
		mu.Lock()
		defer mu.Unlock()
		if !keys[c.IdempotencyKey] {
			keys[c.IdempotencyKey] = true
			if charges[c.Invoice]++; charges[c.Invoice] == 2 {
				twice = append(twice, c.Invoice)
			}
		}
	})
	http.HandleFunc("GET /summary", func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		text, _ := json.Marshal(map[string]any{"charges": len(keys), "charged_twice": twice})
		mu.Unlock()
		w.Write(text)
	})
	serve(stop)
}
