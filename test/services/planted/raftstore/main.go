// Raftstore is a replicated key-value store with an HTTP interface and optional planted bugs.
package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"maps"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strconv"
	"strings"
	"time"

	"planted/internal/bug"
)

func main() {
	id := flag.Uint64("id", 1, "position in -members, from 1")
	members := flag.String("members", "127.0.0.1:8080", "addresses of all members, with commas")
	dir := flag.String("dir", ".", "data folder")
	planted := flag.String("bug", "none", "planted bug")
	flag.Parse()
	bug.Select(*planted)
	addresses := strings.Split(*members, ",")
	if *id < 1 || *id > uint64(len(addresses)) {
		log.Fatal("-id is not a position in -members")
	}
	n, err := openNode(*id, addresses, *dir)
	if err != nil {
		log.Fatal(err)
	}
	http.HandleFunc("POST /raft/", n.receive)
	http.HandleFunc("GET /status", n.serveStatus)
	http.HandleFunc("GET /keys", n.serveList)
	http.HandleFunc("GET /keys/{key}", n.serveRead)
	http.HandleFunc("PUT /keys/{key}", n.serveCommand)
	http.HandleFunc("DELETE /keys/{key}", n.serveCommand)
	go func() { log.Fatal(n.run()) }()
	log.Fatal(serve(addresses[*id-1]))
}

func serve(address string) error {
	var config net.ListenConfig
	listener, err := config.Listen(context.Background(), "tcp", address)
	if err != nil {
		return err
	}
	if bug.Is("accept_error_fatal") {
		listener = wrappingListener{listener}
	}
	return http.Serve(listener, nil)
}

// wrappingListener wraps its errors, so the HTTP server does not see that one is temporary.
type wrappingListener struct{ net.Listener }

func (l wrappingListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, fmt.Errorf("listener: %w", err)
	}
	return conn, nil
}

func respond(w http.ResponseWriter, value any) {
	if err := json.NewEncoder(w).Encode(value); err != nil {
		log.Printf("respond: %v", err)
	}
}

func (n *node) serveStatus(w http.ResponseWriter, _ *http.Request) {
	respond(w, map[string]bool{"leader": n.leader.Load() == n.id})
}

// serveList shows the rows of this member, once it has all that was acknowledged before the request.
func (n *node) serveList(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), 3*time.Second)
	defer cancel()
	index, err := n.leaderIndex()
	for err != nil || n.applied.Load() < index {
		if ctx.Err() != nil {
			http.Error(w, "not in step with a leader", http.StatusServiceUnavailable)
			return
		}
		time.Sleep(20 * time.Millisecond)
		if err != nil {
			index, err = n.leaderIndex()
		}
	}
	rows := make(chan map[string]string, 1)
	n.tasks <- func() { rows <- maps.Clone(n.rows) }
	respond(w, <-rows)
}

// leaderIndex reads an arbitrary key from the leader, to learn how much it has applied.
func (n *node) leaderIndex() (uint64, error) {
	leader := n.leader.Load()
	if leader == 0 {
		return 0, errors.New("no leader")
	}
	client := http.Client{Transport: transport, Timeout: 2 * time.Second}
	response, err := request(&client, http.MethodHead, "http://"+n.addresses[leader-1]+"/keys/any", nil)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	return strconv.ParseUint(response.Header.Get("Applied-Index"), 10, 64)
}

// serveRead forwards a read to the leader, at most once.
func (n *node) serveRead(w http.ResponseWriter, r *http.Request) {
	leader := n.leader.Load()
	if leader == 0 || leader == n.id || r.Header.Get("X-Forwarded-For") != "" {
		n.serveCommand(w, r)
		return
	}
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: n.addresses[leader-1]})
	proxy.Transport = transport
	proxy.ServeHTTP(w, r)
}

func (n *node) serveCommand(w http.ResponseWriter, r *http.Request) {
	value, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	c := command{ID: rand.Text(), Method: r.Method, Key: r.PathValue("key"), Value: string(value)}
	done := make(chan result, 1)
	n.waiters.Store(c.ID, waiter{c.Key, done})
	defer n.waiters.Delete(c.ID)
	n.tasks <- func() { n.submit(c) }
	select {
	case outcome := <-done:
		if outcome.status == http.StatusOK || outcome.status == http.StatusNotFound {
			w.Header().Set("Applied-Index", strconv.FormatUint(n.applied.Load(), 10))
		}
		w.WriteHeader(outcome.status)
		respond(w, map[string]string{"value": outcome.body})
	case <-time.After(time.Second):
		http.Error(w, "no quorum in time; the outcome is unknown", http.StatusGatewayTimeout)
	}
}
