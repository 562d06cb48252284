package transport_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/replication/transport"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// testNode is a node without a disk.
type testNode struct {
	*memoryStore
	server  *httptest.Server
	options transport.Options
}

// newNodes returns nodes that are peers of each other. They are not started.
func newNodes(t *testing.T, count, writes int) []*testNode {
	t.Helper()
	nodes := make([]*testNode, count)
	for i := range nodes {
		n := &testNode{memoryStore: &memoryStore{}}
		n.server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { n.driver.Handler().ServeHTTP(w, r) }))
		n.options = transport.Options{
			Writes: writes, Timeout: 20 * time.Second, Logger: slog.New(slog.NewTextHandler(t.Output(), nil)),
		}
		nodes[i] = n
	}
	for i, n := range nodes {
		for j, other := range nodes {
			if i != j {
				n.options.Peers = append(n.options.Peers, "http://"+other.server.Listener.Addr().String())
			}
		}
	}
	return nodes
}

func (n *testNode) start(t *testing.T) {
	t.Helper()
	start, err := n.Start(rand.Uint64())
	if err != nil {
		t.Fatal(err)
	}
	n.driver = transport.New(n.options, n.memoryStore, start)
	n.server.Start()
	ctx, stop := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { n.driver.Run(ctx) })
	t.Cleanup(func() {
		stop()
		running.Wait()
		n.server.Close()
	})
}

func startAll(t *testing.T, nodes []*testNode) {
	t.Helper()
	for _, n := range nodes {
		n.start(t)
	}
}

func waitFor(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for began := time.Now(); !holds(); time.Sleep(time.Millisecond) {
		if time.Since(began) > time.Minute { // even a busy machine is faster
			t.Fatalf("timeout: %s", what)
		}
	}
}

func waitForSameContents(t *testing.T, count int, nodes ...*testNode) {
	t.Helper()
	waitFor(t, fmt.Sprintf("all nodes have the same %d memories", count), func() bool {
		first := nodes[0].contents()
		for _, n := range nodes[1:] {
			if !maps.Equal(first, n.contents()) {
				return false
			}
		}
		return len(first) == count
	})
}

func TestWritesReachAllNodes(t *testing.T) {
	t.Parallel()
	for name, secrets := range map[string]func() []string{
		"confirmed addresses": nil, "cluster secret": func() []string { return []string{"a secret that nodes share"} },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			nodes := newNodes(t, 3, 2)
			for _, n := range nodes {
				n.options.Secrets = secrets
			}
			startAll(t, nodes)
			var writers sync.WaitGroup
			for w := range 6 {
				writers.Go(func() {
					for i := range 20 {
						if d := nodes[w%3].create(fmt.Sprint(w, "-", i), "x"); d.Status != replication.Acknowledged || d.Copies < 2 {
							t.Errorf("create: %+v", d)
						}
					}
				})
			}
			writers.Wait()
			waitForSameContents(t, 120, nodes...)
		})
	}
}

// TestStrangersAreRejected connects nodes that must not accept each other.
func TestStrangersAreRejected(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(a, b *transport.Options){
		"no peer of the other": func(_, b *transport.Options) { b.Peers = []string{"http://127.0.0.1:1"} },
		"other secret": func(a, b *transport.Options) {
			a.Secrets, b.Secrets = func() []string { return []string{"one"} }, func() []string { return []string{"two"} }
		},
		"no secret":     func(a, _ *transport.Options) { a.Secrets = func() []string { return []string{"one"} } },
		"other cluster": func(a, _ *transport.Options) { a.Cluster = "one" },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			nodes := newNodes(t, 2, 2)
			nodes[0].options.Timeout = 300 * time.Millisecond
			change(&nodes[0].options, &nodes[1].options)
			startAll(t, nodes)
			if d := nodes[0].create("one", "x"); d.Status != replication.Refused {
				t.Errorf("create: %+v", d)
			}
			if len(nodes[1].contents()) != 0 {
				t.Error("the other node has the memory")
			}
			waitFor(t, "a problem is reported", func() bool { return nodes[0].driver.Status().Peers[0].Problem != "" })
			t.Log(nodes[0].driver.Status().Peers[0].Problem)
		})
	}
}

// TestClientIsNoPeer sends what a client might try.
func TestClientIsNoPeer(t *testing.T) {
	t.Parallel()
	nodes := newNodes(t, 2, 2)
	startAll(t, nodes)
	for _, nonce := range []string{"", strings.Repeat("0", 32)} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, nodes[1].options.Peers[0]+"/api/v1/cluster/stream", nil)
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Connection", "Upgrade")
		request.Header.Set("Upgrade", "ai-memory-cluster")
		request.Header.Set("Ai-Memory-Nonce", nonce)
		response, err := http.DefaultTransport.RoundTrip(request)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if response.StatusCode < 400 {
			t.Errorf("nonce %q: %s", nonce, response.Status)
		}
	}
	http.DefaultTransport.(*http.Transport).CloseIdleConnections()
}

// TestStopDuringHandshake stops a node while a client has not proved yet that it knows the cluster secret.
func TestStopDuringHandshake(t *testing.T) {
	t.Parallel()
	n := newNodes(t, 1, 1)[0]
	n.options.Secrets = func() []string { return []string{"a secret that nodes share"} }
	var client net.Conn
	t.Cleanup(func() { // runs after the node has stopped
		defer client.Close()
		if err := client.SetReadDeadline(time.Now().Add(time.Second)); err != nil {
			t.Error(err)
		}
		if _, err := client.Read(make([]byte, 1)); errors.Is(err, os.ErrDeadlineExceeded) {
			t.Error("the connection is still open")
		}
	})
	n.start(t)
	var err error
	client, err = new(net.Dialer).DialContext(t.Context(), "tcp", n.server.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	fmt.Fprintf(client, "GET /api/v1/cluster/stream HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: ai-memory-cluster\r\nAi-Memory-Nonce: %032d\r\n\r\n", 0)
	response, err := http.ReadResponse(bufio.NewReader(client), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusSwitchingProtocols {
		t.Fatalf("response %+v", response)
	}
}

// TestGuest syncs two nodes through a third one that does not listen.
func TestGuest(t *testing.T) {
	t.Parallel()
	nodes := newNodes(t, 3, 1)
	for _, n := range nodes {
		n.options.Secrets = func() []string { return []string{"a secret that nodes share"} }
	}
	guest := nodes[2]
	guest.options.IsGuest = true
	nodes[0].options.Peers, nodes[1].options.Peers = nil, nil
	startAll(t, nodes)
	for i, n := range nodes {
		n.create(fmt.Sprint("of ", i), "x")
	}
	waitForSameContents(t, 3, nodes...)
	if s := guest.driver.Status().Peers[0]; s.Pulled == 0 || s.Pushed == 0 {
		t.Errorf("status %+v", s)
	}
}

// TestKnownNonceProvesPeer opens a connection as the peer to which a node is just opening one. The peer does not confirm connections, so
// only the nonce that it got can prove who it is.
func TestKnownNonceProvesPeer(t *testing.T) {
	t.Parallel()
	const nonceHeader = "Ai-Memory-Nonce"
	n := newNodes(t, 1, 1)[0]
	statuses := make(chan string, 2)
	var asked atomic.Bool // the node dials again, also while the test ends
	peer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet || asked.Swap(true) {
			w.WriteHeader(http.StatusNotFound)
			return
		}
		for _, known := range []string{strings.Repeat("0", 32), r.Header.Get(nonceHeader)} {
			request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, n.server.URL+"/api/v1/cluster/stream", nil)
			if err != nil {
				t.Error(err)
				return
			}
			request.Header.Set("Connection", "Upgrade")
			request.Header.Set("Upgrade", "ai-memory-cluster")
			request.Header.Set(nonceHeader, strings.Repeat("1", 32))
			request.Header.Set("Ai-Memory-Known-Nonce", known)
			response, err := new(http.Transport).RoundTrip(request)
			if err != nil {
				t.Error(err)
				return
			}
			response.Body.Close()
			statuses <- response.Status
		}
	}))
	t.Cleanup(peer.Close)
	n.options.Peers = []string{peer.URL}
	n.start(t)
	if wrong, right := <-statuses, <-statuses; !strings.HasPrefix(wrong, "403") || !strings.HasPrefix(right, "101") {
		t.Errorf("a wrong nonce gives %s, the right one %s", wrong, right)
	}
}
