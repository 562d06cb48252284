// The HTTP host of the engines for Go. Its arguments are a folder and an address. The other file of a program provides openEngine.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"
)

const shutdownTimeout = 2 * time.Second

var errNotFound = errors.New("no such key")

// engine is a key-value store that syncs each change, and is safe for concurrent use.
type engine interface {
	put(key, value string) error
	remove(key string) error
	get(key string) (string, error)
	scan(visit func(key, value string)) error
	io.Closer
}

func main() {
	stopped, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	db, err := openEngine(os.Args[1])
	if err != nil {
		log.Fatalf("cannot open the engine: %v", err)
	}
	server := &http.Server{Addr: os.Args[2], Handler: routes(db)}
	go func() {
		if err := server.ListenAndServe(); !errors.Is(err, http.ErrServerClosed) {
			log.Fatalf("cannot listen: %v", err)
		}
	}()
	<-stopped.Done()
	ctx, cancel := context.WithTimeout(context.Background(), shutdownTimeout)
	defer cancel()
	if err := server.Shutdown(ctx); err != nil {
		log.Printf("closing the remaining connections: %v", err)
		server.Close()
	}
	if err := db.Close(); err != nil {
		log.Fatalf("cannot close the engine: %v", err)
	}
}

func routes(db engine) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("PUT /keys/{key...}", handler(func(key, body string) (string, error) {
		return "", db.put(key, body)
	}))
	mux.Handle("DELETE /keys/{key...}", handler(func(key, _ string) (string, error) {
		return "", db.remove(key)
	}))
	mux.Handle("GET /keys/{key...}", handler(func(key, _ string) (string, error) {
		return db.get(key)
	}))
	mux.Handle("GET /keys", handler(func(_, _ string) (string, error) {
		rows := map[string]string{}
		if err := db.scan(func(key, value string) { rows[key] = value }); err != nil {
			return "", err
		}
		text, err := json.Marshal(rows)
		return string(text), err
	}))
	return mux
}

type handler func(key, body string) (response string, err error)

func (h handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	response, err := h(r.PathValue("key"), string(body))
	switch {
	case errors.Is(err, errNotFound):
		http.NotFound(w, r)
	case err != nil:
		log.Printf("%s %s: %v", r.Method, r.URL.Path, err)
		http.Error(w, err.Error(), http.StatusInternalServerError)
	default:
		io.WriteString(w, response)
	}
}
