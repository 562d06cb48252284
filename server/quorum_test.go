package server_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/server/internal/memory"
	"chaosctl/test/support/freeport"
)

// stubPeer answers pushes as scripted. Like ai-memory 0.6.0, it does not support pulls.
type stubPeer struct {
	*httptest.Server
	mu     sync.Mutex
	pushes []pushRequest
}

type pushRequest struct {
	Header    http.Header `json:"-"`
	Memories  []map[string]any
	Sender    string `json:"sender_agent_id"`
	DryRun    *bool  `json:"dry_run"`
	Deletions []string

	// Of the release b1b88a4:
	Node    string
	Events  []any
	Records []struct {
		Origin string
		Seq    int64
		memory.Record
	} `json:"record_events"`
}

func (p pushRequest) ids() []string {
	ids := []string{}
	for _, m := range p.Memories {
		ids = append(ids, m["id"].(string))
	}
	return ids
}

func newStubPeer(t *testing.T, script func(w http.ResponseWriter, p pushRequest)) *stubPeer {
	t.Helper()
	s := &stubPeer{}
	s.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/api/v1/sync/push" {
			http.NotFound(w, r)
			return
		}
		p := pushRequest{Header: r.Header}
		text, err := io.ReadAll(r.Body)
		if err != nil || json.Unmarshal(text, &p) != nil {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		s.mu.Lock()
		s.pushes = append(s.pushes, p)
		s.mu.Unlock()
		script(w, p)
	}))
	t.Cleanup(func() {
		s.CloseClientConnections()
		s.Close()
	})
	return s
}

func (s *stubPeer) received() []pushRequest {
	s.mu.Lock()
	defer s.mu.Unlock()
	return append([]pushRequest(nil), s.pushes...)
}

// acknowledge answers like version 0.6.0 after it stored all memories.
func acknowledge(w http.ResponseWriter, p pushRequest) {
	fmt.Fprintf(w, `{"applied":%d,"skipped":0,"noop":0,"dry_run":false}`, len(p.Memories))
}

func respondWith(status int, body string) func(http.ResponseWriter, pushRequest) {
	return func(w http.ResponseWriter, _ pushRequest) {
		w.WriteHeader(status)
		io.WriteString(w, body)
	}
}

// refusingURL returns the URL of a port that refuses connections.
func refusingURL(t *testing.T) string {
	t.Helper()
	return fmt.Sprintf("http://127.0.0.1:%d", freeport.New(t))
}

// hangingURL returns the URL of a listener that never responds.
func hangingURL(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return "http://" + l.Addr().String()
}

// TestAcknowledgement checks which responses of a peer count as acknowledgements.
func TestAcknowledgement(t *testing.T) {
	t.Parallel()
	const timeout = patientTimeout
	elsewhere := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, `{"applied":1,"skipped":0}`)
	}))
	t.Cleanup(elsewhere.Close)
	for _, test := range []struct {
		name   string
		script func(http.ResponseWriter, pushRequest)
		want   string // reason of the failure; empty for an acknowledgement
	}{
		{"ids contain it", func(w http.ResponseWriter, p pushRequest) {
			json.NewEncoder(w).Encode(map[string]any{"applied": 0, "skipped": 0, "ids": p.ids()})
		}, ""},
		{"ids lack it", respondWith(200, `{"applied":1,"skipped":0,"ids":["another"]}`), "timeout"},
		{"ids are empty", respondWith(200, `{"applied":1,"skipped":0,"ids":[]}`), "timeout"},
		{"applied", acknowledge, ""},
		{"applied nothing", respondWith(200, `{"applied":0,"skipped":0}`), "timeout"},
		{"skipped", respondWith(200, `{"applied":0,"skipped":1}`), "timeout"},
		{"applied and skipped", respondWith(200, `{"applied":1,"skipped":1}`), "timeout"},
		{"JSON of another shape", respondWith(200, `{"ok":true}`), "timeout"},
		{"JSON that is no object", respondWith(200, `[]`), "timeout"},
		{"HTML", respondWith(200, `<html>ok</html>`), "timeout"},
		{"nothing", respondWith(204, ""), "timeout"},
		{"server error", respondWith(500, `{"applied":1,"skipped":0}`), "timeout"},
		{"unauthorized", respondWith(401, `{"error":"missing or invalid API key"}`), "timeout"},
		{"redirect", func(w http.ResponseWriter, _ pushRequest) {
			w.Header().Set("Location", elsewhere.URL)
			w.WriteHeader(http.StatusTemporaryRedirect)
		}, "timeout"},
		{"slow", func(w http.ResponseWriter, p pushRequest) {
			time.Sleep(100 * time.Millisecond) // simulates a slow peer
			acknowledge(w, p)
		}, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			peer := newStubPeer(t, test.script)
			n := newNode(t)
			n.setPeers(2, timeout, peer.URL)
			n.start(t)
			began := time.Now()
			a := n.create(t, "one")
			took := time.Since(began)
			if test.want == "" {
				if a.status != http.StatusCreated || a.decode(t)["quorum_acks"] != 2.0 {
					t.Fatalf("response %d %s, want 201 with 2 acks", a.status, a.body)
				}
				return
			}
			wantQuorumNotMet(t, n, a, map[string]any{"got": 1.0, "needed": 2.0, "reason": test.want})
			if took > timeout {
				t.Errorf("the write took %v although the peer had responded", took)
			}
		})
	}
}

// wantQuorumNotMet checks a 503 response. The node must still store the memory.
func wantQuorumNotMet(t *testing.T, n *node, a response, want map[string]any) {
	t.Helper()
	if a.status != http.StatusServiceUnavailable || a.header.Get("Retry-After") != "2" {
		t.Fatalf("response %d %s with Retry-After %q, want 503 and 2", a.status, a.body, a.header.Get("Retry-After"))
	}
	got := a.decode(t)
	id, _ := got["id"].(string)
	if cause, _ := got["cause"].(string); !strings.Contains(cause, "http://") {
		t.Errorf("the cause %q names no peer", cause)
	}
	delete(got, "id")
	delete(got, "cause")
	want["error"] = "quorum_not_met"
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("response (-want +got):\n%s", diff)
	}
	if found := n.get(t, "/api/v1/memories/"+id); found.status != http.StatusOK {
		t.Errorf("the memory %q is missing: %d %s", id, found.status, found.body)
	}
}

// TestQuorum combines peers that acknowledge, refuse, fail and hang.
func TestQuorum(t *testing.T) {
	t.Parallel()
	// The timeout is short if the write waits for it, and otherwise long enough for a busy machine.
	deadlines := map[bool]time.Duration{true: 2 * time.Second, false: patientTimeout}
	acking := func(t *testing.T) string { return newStubPeer(t, acknowledge).URL }
	failing := func(t *testing.T) string { return newStubPeer(t, respondWith(500, "")).URL }
	for _, test := range []struct {
		name     string
		writes   int
		peers    []func(*testing.T) string
		want     map[string]any // nil if the quorum is met
		acks     float64
		deadline bool // the write waits for the timeout
	}{
		{"both refuse", 2, []func(*testing.T) string{refusingURL, refusingURL}, map[string]any{"got": 1.0, "needed": 2.0, "reason": "unreachable"}, 0, false},
		{"one refuses, one hangs", 2, []func(*testing.T) string{refusingURL, hangingURL}, map[string]any{"got": 1.0, "needed": 2.0, "reason": "unreachable"}, 0, true},
		{"both hang", 2, []func(*testing.T) string{hangingURL, hangingURL}, map[string]any{"got": 1.0, "needed": 2.0, "reason": "unreachable"}, 0, true},
		{"one acks, one refuses, all needed", 3, []func(*testing.T) string{acking, refusingURL}, map[string]any{"got": 2.0, "needed": 3.0, "reason": "timeout"}, 0, false},
		{"one acks, one hangs, all needed", 3, []func(*testing.T) string{acking, hangingURL}, map[string]any{"got": 2.0, "needed": 3.0, "reason": "timeout"}, 0, true},
		{"one fails, one refuses", 2, []func(*testing.T) string{failing, refusingURL}, map[string]any{"got": 1.0, "needed": 2.0, "reason": "timeout"}, 0, false},
		{"one acks, one hangs", 2, []func(*testing.T) string{acking, hangingURL}, nil, 2, false},
		{"more needed than there are", 9, []func(*testing.T) string{acking, acking}, nil, 3, false},
		{"only the local copy is needed", 1, []func(*testing.T) string{hangingURL, hangingURL}, nil, 1, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			n, timeout := newNode(t), deadlines[test.deadline]
			var bases []string
			for _, peer := range test.peers {
				bases = append(bases, peer(t))
			}
			n.setPeers(test.writes, timeout, bases...)
			n.start(t)
			began := time.Now()
			a := n.create(t, "one")
			took := time.Since(began)
			if test.want != nil {
				wantQuorumNotMet(t, n, a, test.want)
			} else if a.status != http.StatusCreated || a.decode(t)["quorum_acks"] != test.acks {
				t.Errorf("response %d %s, want 201 with %v acks", a.status, a.body, test.acks)
			}
			if waited := took >= timeout; waited != test.deadline {
				t.Errorf("it took %v; waiting for the deadline of %v was %v, want %v", took, timeout, waited, test.deadline)
			}
		})
	}
}

// TestDuplicatePeersCountOnce lists one node under two names, and a node as its own peer.
func TestDuplicatePeersCountOnce(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 2, 2, patientTimeout)
	alias := strings.Replace(nodes[1].base, "127.0.0.1", "localhost", 1)
	nodes[0].setPeers(3, patientTimeout, nodes[1].base, alias)
	self := newNode(t)
	self.setPeers(2, patientTimeout, self.base)
	for _, n := range []*node{nodes[0], nodes[1], self} {
		n.start(t)
	}
	wantQuorumNotMet(t, nodes[0], nodes[0].create(t, "one"), map[string]any{"got": 2.0, "needed": 3.0, "reason": "timeout"})
	wantQuorumNotMet(t, self, self.create(t, "one"), map[string]any{"got": 1.0, "needed": 2.0, "reason": "unreachable"})
}

// TestPushFormat checks the requests that a peer of another implementation receives.
func TestPushFormat(t *testing.T) {
	t.Parallel()
	peer := newStubPeer(t, acknowledge)
	n := newNode(t)
	n.setPeers(2, patientTimeout, peer.URL)
	n.start(t)
	id := n.create(t, "one").decode(t)["id"]
	got := peer.received()
	if len(got) != 1 || len(got[0].Memories) != 1 {
		t.Fatalf("the peer received %+v, want one push of one memory", got)
	}
	row := got[0].Memories[0]
	for _, key := range []string{"created_at", "updated_at", "expires_at"} {
		if _, err := time.Parse(time.RFC3339Nano, row[key].(string)); err != nil {
			t.Errorf("%s: %v", key, err)
		}
		delete(row, key)
	}
	want := map[string]any{
		"id": id, "title": "one", "content": "content of one", "namespace": "n", "source": "chaos", "tier": "mid",
		"tags": []any{}, "priority": 5.0, "confidence": 1.0, "access_count": 0.0, "metadata": map[string]any{"agent_id": "x"},
	}
	if diff := cmp.Diff(want, row); diff != "" {
		t.Errorf("row (-want +got):\n%s", diff)
	}
	if got[0].DryRun == nil || *got[0].DryRun || !strings.HasPrefix(got[0].Sender, "host:") {
		t.Errorf("dry_run %v, sender %q", got[0].DryRun, got[0].Sender)
	}
	if key := got[0].Header.Get("X-Api-Key"); key != "" {
		t.Errorf("the peer received the client's key %q", key)
	}
}

// TestClientDisconnects closes the connection while a write waits for its quorum. The memory still reaches the
// peer.
func TestClientDisconnects(t *testing.T) {
	t.Parallel()
	release := make(chan struct{})
	peer := newStubPeer(t, func(w http.ResponseWriter, p pushRequest) {
		<-release
		acknowledge(w, p)
	})
	n := newNode(t)
	n.setPeers(2, patientTimeout, peer.URL)
	n.start(t)
	for _, title := range []string{"one", "two"} {
		ctx, cancel := context.WithCancel(t.Context())
		req, err := http.NewRequestWithContext(ctx, http.MethodPost, n.base+"/api/v1/memories",
			strings.NewReader(`{"title":"`+title+`","content":"c","namespace":"n"}`))
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Content-Type", "application/json")
		gone := make(chan struct{})
		go func() {
			defer close(gone)
			if resp, err := client.Do(req); err == nil {
				resp.Body.Close()
				t.Error("the write was acknowledged before the peer responded")
			}
		}()
		waitFor(t, convergenceTimeout, title+" is stored", func() bool { return strings.Contains(fmt.Sprint(n.memories(t)), title) })
		cancel()
		<-gone
	}
	close(release)
	waitFor(t, convergenceTimeout, "both memories reach the peer", func() bool {
		got := fmt.Sprint(peer.received())
		return strings.Contains(got, "title:one") && strings.Contains(got, "title:two")
	})
}

// TestPartialAcknowledgement has a peer that skips one memory of a batch and reports only counts. The node must
// find out which one.
func TestPartialAcknowledgement(t *testing.T) {
	t.Parallel()
	first := make(chan struct{})
	var once sync.Once
	peer := newStubPeer(t, func(w http.ResponseWriter, p pushRequest) {
		once.Do(func() { <-first }) // wait until the other memories form a batch
		skipped := 0
		for _, m := range p.Memories {
			if m["title"] == "bad" {
				skipped++
			}
		}
		fmt.Fprintf(w, `{"applied":%d,"skipped":%d}`, len(p.Memories)-skipped, skipped)
	})
	n := newNode(t)
	n.setPeers(2, patientTimeout, peer.URL)
	n.start(t)
	titles := []string{"first", "good", "bad", "fine"}
	answers := make([]response, len(titles))
	var writers sync.WaitGroup
	for i, title := range titles {
		writers.Go(func() { answers[i] = n.create(t, title) })
		waitFor(t, convergenceTimeout, title+" is stored", func() bool { return len(n.memories(t)) == i+1 })
	}
	close(first)
	writers.Wait()
	for i, title := range titles {
		want := http.StatusCreated
		if title == "bad" {
			want = http.StatusServiceUnavailable
		}
		if answers[i].status != want {
			t.Errorf("%s: %d %s, want %d", title, answers[i].status, answers[i].body, want)
		}
	}
}
