// Lsm is a log-structured key-value store with optional planted bugs. Node 0 is the primary, and acknowledges a change once a majority
// has synced it.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log"
	"net/http"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"planted/internal/bug"
)

func main() {
	var c config
	flag.StringVar(&c.dir, "dir", ".", "data folder")
	flag.Int64Var(&c.memtableSize, "memtable", 4<<20, "bytes of log before a flush")
	flag.IntVar(&c.backlogSize, "backlog", 100000, "changes kept for followers; one that is further behind gets a snapshot")
	listen := flag.String("listen", "127.0.0.1:8080", "address")
	id := flag.Int("id", 0, "position in -nodes, from 0")
	nodes := flag.String("nodes", "", "all addresses, the primary first")
	planted := flag.String("bug", "none", "planted bug")
	flag.Parse()
	bug.Select(*planted)
	log.SetFlags(log.LstdFlags | log.Lmicroseconds)
	s := openStore(c)
	change := refuseChange
	if *id == 0 {
		change = startPrimary(s, strings.Split(*nodes, ",")).change
	} else {
		f := &follower{store: s}
		http.HandleFunc("POST /repl/log", f.receiveLog)
		http.HandleFunc("POST /repl/snapshot", f.receiveSnapshot)
	}
	http.HandleFunc("PUT /keys/{key...}", change)
	http.HandleFunc("DELETE /keys/{key...}", change)
	http.HandleFunc("GET /keys/{key...}", s.serveRead)
	http.HandleFunc("GET /keys", s.serveList)
	http.HandleFunc("GET /status", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"primary": %t, "seq": %d}`, *id == 0, s.Seq())
	})
	serve(*listen)
}

func serve(address string) {
	stopped, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	server := &http.Server{Addr: address, ReadTimeout: 30 * time.Second}
	go func() {
		if err := server.ListenAndServe(); !errors.Is(err, http.ErrServerClosed) {
			must("listen", err)
		}
	}()
	<-stopped.Done()
	log.Print("shutting down")
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	_ = server.Shutdown(ctx) // the exit ends the remaining requests
}

func refuseChange(w http.ResponseWriter, _ *http.Request) {
	http.Error(w, "not the primary", http.StatusMisdirectedRequest)
}

func (s *store) serveRead(w http.ResponseWriter, r *http.Request) {
	e, err := s.Get(r.PathValue("key"))
	switch {
	case err != nil:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	case e.deleted:
		http.NotFound(w, r)
	default:
		fmt.Fprint(w, e.value)
	}
}

func (s *store) serveList(w http.ResponseWriter, _ *http.Request) {
	all, _, err := s.Scan()
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	out := map[string]string{}
	for key, e := range all {
		if !e.deleted {
			out[key] = e.value
		}
	}
	_ = json.NewEncoder(w).Encode(out) // fails only if the client has gone
}
