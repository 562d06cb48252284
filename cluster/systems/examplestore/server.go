package examplestore

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"time"

	"chaosctl/internal/network/owner"
	"chaosctl/internal/stdlib/wait"
)

const (
	peerTimeout  = time.Second
	syncInterval = 100 * time.Millisecond
	maxValue     = 1 << 20
)

// node answers requests of clients and of other nodes.
type node struct {
	*store
	name   string
	peers  []string // addresses
	client *http.Client
}

// Serve runs a node until ctx ends. A write is acknowledged when most nodes have it on disk.
func Serve(ctx context.Context, address, dir string, peers []string) error {
	s, err := open(dir)
	if err != nil {
		return fmt.Errorf("open the data: %w", err)
	}
	n := &node{s, address, peers, &http.Client{Timeout: peerTimeout, Transport: &http.Transport{MaxIdleConnsPerHost: 64}}}
	defer n.client.CloseIdleConnections()
	var config net.ListenConfig
	listener, err := config.Listen(ctx, "tcp", address)
	if err != nil {
		return err
	}
	server := &http.Server{Handler: n.routes(), ConnContext: owner.WithConn, ReadHeaderTimeout: peerTimeout}
	if listener.Addr().(*net.TCPAddr).IP.IsLoopback() { // as in the plain lab
		server.Handler = owner.Restrict(server.Handler, "only the user of this store and root may use it")
	}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	go n.catchUp(ctx) // ends with ctx
	fmt.Fprintln(os.Stderr, "listening on", address)
	if err := server.Serve(listener); ctx.Err() == nil {
		return err
	}
	return nil
}

func (n *node) routes() http.Handler {
	routes := http.NewServeMux()
	routes.HandleFunc("GET /health", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	routes.HandleFunc("PUT /keys/{key}", func(w http.ResponseWriter, r *http.Request) {
		value, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxValue))
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		n.change(w, entry{Key: r.PathValue("key"), Value: string(value)})
	})
	routes.HandleFunc("DELETE /keys/{key}", func(w http.ResponseWriter, r *http.Request) {
		if _, found := n.get(r.PathValue("key")); !found {
			http.NotFound(w, r)
			return
		}
		n.change(w, entry{Key: r.PathValue("key"), Deleted: true})
	})
	routes.HandleFunc("GET /keys/{key}", func(w http.ResponseWriter, r *http.Request) {
		e, found := n.get(r.PathValue("key"))
		if !found {
			http.NotFound(w, r)
			return
		}
		_, _ = io.WriteString(w, e.Value)
	})
	routes.HandleFunc("GET /keys", func(w http.ResponseWriter, _ *http.Request) {
		values := map[string]string{}
		for _, e := range n.all(false) {
			values[e.Key] = e.Value
		}
		_ = json.NewEncoder(w).Encode(values)
	})
	routes.HandleFunc("GET /entries", func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("unless") != n.hash() {
			_ = json.NewEncoder(w).Encode(n.all(true))
		}
	})
	routes.HandleFunc("POST /entries", func(w http.ResponseWriter, r *http.Request) {
		var entries []entry
		err := json.NewDecoder(r.Body).Decode(&entries)
		if err == nil {
			err = n.merge(entries)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
	})
	return routes
}

// change stores an entry here and on most other nodes.
func (n *node) change(w http.ResponseWriter, e entry) {
	e.Node = n.name
	e, err := n.store.change(e)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	body, err := json.Marshal([]entry{e})
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	results := make(chan error, len(n.peers))
	for _, peer := range n.peers {
		go func() { results <- n.post(peer, body) }()
	}
	copies := 1
	for range n.peers {
		if copies > (len(n.peers)+1)/2 {
			break
		}
		if <-results == nil {
			copies++
		}
	}
	if copies <= (len(n.peers)+1)/2 {
		http.Error(w, fmt.Sprintf("only %d nodes have the value", copies), http.StatusServiceUnavailable)
		return
	}
}

func (n *node) post(peer string, body []byte) error {
	response, err := n.client.Post("http://"+peer+"/entries", "application/json", bytes.NewReader(body)) //nolint:noctx // the client has a timeout
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return errors.New(response.Status)
	}
	return nil
}

// catchUp gets the entries that this node lacks.
func (n *node) catchUp(ctx context.Context) {
	ticks := time.Tick(syncInterval)
	for ctx.Err() == nil {
		for _, peer := range n.peers {
			_ = n.pull(ctx, peer) // the next round tries again
		}
		wait.For(ctx, ticks)
	}
}

func (n *node) pull(ctx context.Context, peer string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+peer+"/entries?unless="+n.hash(), nil)
	if err != nil {
		return err
	}
	response, err := n.client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	var entries []entry
	if err := json.NewDecoder(response.Body).Decode(&entries); err != nil {
		return err
	}
	return n.merge(entries)
}
