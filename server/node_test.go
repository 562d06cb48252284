package server_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"chaosctl/server"
	"chaosctl/test/support/freeport"
)

// node is a server in this process with its own database. It keeps its port when restarted.
type node struct {
	config       server.Config
	interceptors server.Interceptors
	base         string
	key          string // API key of all requests; empty for none

	stop context.CancelFunc
	done chan error
}

func newNode(t testing.TB) *node {
	t.Helper()
	port := freeport.New(t)
	return &node{
		base: fmt.Sprintf("http://127.0.0.1:%d", port),
		config: server.Config{
			DB:            filepath.Join(t.TempDir(), "memory.db"),
			Host:          "127.0.0.1",
			Port:          port,
			QuorumTimeout: 2 * time.Second,
			ShutdownGrace: 5 * time.Second,
			Logger:        slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn})),
		},
	}
}

// start runs the node until shutDown or the end of the test.
func (n *node) start(t testing.TB) {
	t.Helper()
	ctx, stop := context.WithCancel(context.Background())
	n.stop, n.done = stop, make(chan error, 1)
	ready := make(chan struct{})
	go func() {
		n.done <- server.ServeWithInterceptors(ctx, n.config, n.interceptors, func(net.Addr) { close(ready) })
	}()
	select {
	case <-ready:
	case err := <-n.done:
		stop()
		t.Fatalf("serve: %v", err)
	}
	t.Cleanup(func() { n.shutDown(t) })
}

// shutDown waits until the node has stopped. Further calls do nothing.
func (n *node) shutDown(t testing.TB) {
	t.Helper()
	if n.done == nil {
		return
	}
	n.stop()
	if err := <-n.done; err != nil {
		t.Errorf("serve: %v", err)
	}
	n.done = nil
}

// startNode returns a running node without peers.
func startNode(t *testing.T) *node {
	t.Helper()
	n := newNode(t)
	n.start(t)
	return n
}

// newCluster returns nodes that are peers of each other. They are not started.
func newCluster(t testing.TB, size, writes int, timeout time.Duration) []*node {
	t.Helper()
	nodes := make([]*node, size)
	for i := range nodes {
		nodes[i] = newNode(t)
	}
	for i, n := range nodes {
		var peers []string
		for j, other := range nodes {
			if i != j {
				peers = append(peers, other.base)
			}
		}
		n.setPeers(writes, timeout, peers...)
	}
	return nodes
}

func startAll(t *testing.T, nodes []*node) []*node {
	t.Helper()
	for _, n := range nodes {
		n.start(t)
	}
	return nodes
}

func (n *node) setPeers(writes int, timeout time.Duration, bases ...string) {
	list := strings.Join(bases, ",")
	n.config.QuorumWrites, n.config.QuorumPeers, n.config.QuorumTimeout = writes, &list, timeout
}

// client closes each connection, so that none outlives a test.
var client = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}

type response struct {
	status int
	header http.Header
	body   []byte
}

func (a response) decode(t *testing.T) map[string]any {
	t.Helper()
	var v map[string]any
	if err := json.Unmarshal(a.body, &v); err != nil {
		t.Fatalf("response %d %q is not a JSON object: %v", a.status, a.body, err)
	}
	return v
}

// call sends a request. Empty content types are omitted.
func (n *node) call(t *testing.T, method, path, contentType string, body []byte, headers map[string]string) response {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, n.base+path, bytes.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	if contentType != "" {
		req.Header.Set("Content-Type", contentType)
	}
	if n.key != "" {
		req.Header.Set("X-API-Key", n.key)
	}
	for key, value := range headers {
		req.Header.Set(key, value)
	}
	resp, err := client.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response{resp.StatusCode, resp.Header, text}
}

func (n *node) post(t *testing.T, path string, body any) response {
	t.Helper()
	text, err := json.Marshal(body)
	if err != nil {
		t.Fatal(err)
	}
	return n.call(t, http.MethodPost, path, "application/json", text, nil)
}

func (n *node) get(t *testing.T, path string) response {
	t.Helper()
	return n.call(t, http.MethodGet, path, "", nil, nil)
}

// create stores a memory with a title in namespace n.
func (n *node) create(t *testing.T, title string) response {
	t.Helper()
	return n.post(t, "/api/v1/memories", map[string]any{
		"title": title, "content": "content of " + title, "namespace": "n", "source": "chaos", "agent_id": "x",
	})
}

// memories returns all memories of namespace n as title, content and updated_at, by id.
func (n *node) memories(t *testing.T) map[string]string {
	t.Helper()
	rows := map[string]string{}
	for offset := 0; ; offset += 200 {
		a := n.get(t, fmt.Sprintf("/api/v1/memories?namespace=n&limit=200&offset=%d", offset))
		var page struct {
			Count    int
			Memories []struct {
				ID, Title, Content string
				UpdatedAt          string `json:"updated_at"`
			}
		}
		if err := json.Unmarshal(a.body, &page); err != nil || a.status != http.StatusOK {
			t.Fatalf("list: %d %s: %v", a.status, a.body, err)
		}
		for _, m := range page.Memories {
			rows[m.ID] = m.Title + "|" + m.Content + "|" + m.UpdatedAt
		}
		if page.Count < 200 {
			return rows
		}
	}
}

// patientTimeout is the quorum timeout of tests that do not wait for it.
const patientTimeout = 20 * time.Second

// convergenceTimeout bounds waits where the duration does not matter. Even a busy machine is faster.
const convergenceTimeout = time.Minute

// waitFor polls a condition and returns how long it took.
func waitFor(t *testing.T, limit time.Duration, what string, holds func() bool) time.Duration {
	t.Helper()
	began := time.Now()
	for !holds() {
		if time.Since(began) > limit {
			t.Fatalf("timeout after %v: %s", limit, what)
		}
		select {
		case <-time.After(2 * time.Millisecond):
		case <-t.Context().Done():
		}
	}
	return time.Since(began)
}

// column returns one field of each memory in a response.
func column(v map[string]any, key string) []any {
	out := []any{}
	for _, row := range v["memories"].([]any) {
		out = append(out, row.(map[string]any)[key])
	}
	return out
}
