package server_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/replication/transport/transporttest"
)

// The tests in this file run histories in which an earlier design of the replication lost data, on real nodes. Package
// simulation has them, too.

func (n *node) contentOf(t *testing.T, id string) any {
	t.Helper()
	a := n.get(t, "/api/v1/memories/"+id)
	if a.status != http.StatusOK {
		return nil
	}
	return a.decode(t)["memory"].(map[string]any)["content"]
}

// TestRefusedOperationsDestroyNothing creates and deletes a memory on a node without peers, while the others acknowledge one
// with the same title.
func TestRefusedOperationsDestroyNothing(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 3, 2, patientTimeout)
	nodes[0].start(t)
	nodes[1].start(t)
	acknowledged := nodes[0].create(t, "one")
	nodes[0].shutDown(t)
	nodes[1].shutDown(t)

	nodes[2].start(t)
	refused := nodes[2].post(t, "/api/v1/memories", map[string]any{"title": "one", "content": "refused", "namespace": "n"})
	refused.want(t, "create without peers", 503, nil)
	nodes[2].remove(t, refused.id(t)).want(t, "delete without peers", 503, nil)
	nodes[0].start(t)
	nodes[1].start(t)
	waitForMemories(t, convergenceTimeout, 1, nodes...)
	if got := nodes[2].contentOf(t, acknowledged.id(t)); got != "content of one" {
		t.Errorf("the acknowledged memory is %v", got)
	}
}

// TestInvalidRowBlocksNothing imports metadata that no node can decode.
func TestInvalidRowBlocksNothing(t *testing.T) {
	t.Parallel()
	nodes := startCluster(t)
	row, err := json.Marshal(memoryJSON("bad", "metadata", "HERE"))
	if err != nil {
		t.Fatal(err)
	}
	nodes[0].postText(t, "/api/v1/import", `{"memories":[`+strings.Replace(string(row), `"HERE"`, `{"x":1e400}`, 1)+`]}`)
	for _, n := range nodes {
		if a := n.create(t, "after "+n.base); a.status != http.StatusCreated {
			t.Errorf("create: %d %s", a.status, a.body)
		}
	}
}

// TestOlderDiskImage restarts a node with an older copy of its disk. It acknowledges a write before it reaches its peers.
func TestOlderDiskImage(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 3, 1, 2*time.Second)
	startAll(t, nodes)
	for i := range 5 {
		nodes[0].create(t, fmt.Sprint("early ", i))
	}
	waitForMemories(t, convergenceTimeout, 5, nodes...)
	nodes[0].shutDown(t)
	image, err := os.ReadFile(nodes[0].config.DB)
	if err != nil {
		t.Fatal(err)
	}
	nodes[0].start(t)
	for i := range 5 {
		nodes[0].create(t, fmt.Sprint("late ", i))
	}
	waitForMemories(t, convergenceTimeout, 10, nodes...)
	for _, n := range nodes {
		n.shutDown(t)
	}
	if err := os.WriteFile(nodes[0].config.DB, image, 0o600); err != nil {
		t.Fatal(err)
	}
	nodes[0].start(t)
	for i := range 3 {
		nodes[0].create(t, fmt.Sprint("after the restart ", i)).want(t, "create", 201, nil)
	}
	nodes[1].start(t)
	nodes[2].start(t)
	waitForMemories(t, convergenceTimeout, 13, nodes...)
}

// TestClientsCannotStopReplication sends what made a node believe that its peers had everything.
func TestClientsCannotStopReplication(t *testing.T) {
	t.Parallel()
	nodes := startCluster(t)
	register := nodes[0].post(t, "/api/v1/agents", map[string]any{"agent_id": "ann", "agent_type": "human"})
	register.want(t, "register", 201, nil)
	nodes[0].callAs(t, "ann", http.MethodPost, "/api/v1/subscriptions", map[string]any{"url": "https://a.example", "secret": "a secret"}).
		want(t, "subscribe", 201, nil)
	lie := map[string]any{"sender_agent_id": "liar", "memories": []any{}}
	for _, name := range []string{"node", "have", "span", "events", "epochs", "cursors"} {
		lie[name] = map[string]any{"x": 1<<63 - 1}
	}
	for _, n := range nodes {
		n.post(t, "/api/v1/sync/push", lie).want(t, "push", 200, nil)
		if a := n.post(t, "/api/v1/sync/pull", map[string]any{"node": "liar", "limit": 100}); a.status != http.StatusNotFound {
			t.Errorf("pull: %d %s", a.status, a.body)
		}
		for _, path := range []string{"sync/since", "subscriptions", "export", "cluster", "memories"} {
			if a := n.get(t, "/api/v1/"+path); strings.Contains(string(a.body), memory.HashSecret("a secret")) {
				t.Errorf("%s has the signing key", path)
			}
		}
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, n.base+"/api/v1/cluster/stream", nil)
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Connection", "Upgrade")
		request.Header.Set("Upgrade", "ai-memory-cluster")
		request.Header.Set("Ai-Memory-Nonce", strings.Repeat("0", 32))
		answer, err := client.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		text, _ := io.ReadAll(answer.Body)
		answer.Body.Close()
		if answer.StatusCode != http.StatusForbidden {
			t.Errorf("a client gets a stream: %s %s", answer.Status, text)
		}
	}
	nodes[0].create(t, "one").want(t, "create", 201, nil)
	waitForMemories(t, convergenceTimeout, 1, nodes...)
}

// TestClockAhead has a node whose clock is days ahead. It must not expire memories, nor win over later changes of others.
func TestClockAhead(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 3, 2, patientTimeout)
	nodes[0].interceptors.Clock = func() time.Time { return time.Now().Add(30 * 24 * time.Hour) }
	for _, n := range nodes {
		n.config.GCInterval = 10 * time.Millisecond
	}
	startAll(t, nodes)
	id := nodes[1].create(t, "one").id(t) // expires after 7 days
	waitForMemories(t, convergenceTimeout, 1, nodes...)
	nodes[0].put(t, id, map[string]any{"content": "by the node ahead"}).want(t, "update", 200, nil)
	nodes[1].put(t, id, map[string]any{"content": "later"}).want(t, "update", 200, nil)
	time.Sleep(100 * time.Millisecond) // ten times the interval of garbage collection
	waitFor(t, convergenceTimeout, "all nodes have the last content", func() bool {
		for _, n := range nodes {
			if n.contentOf(t, id) != "later" {
				return false
			}
		}
		return true
	})
	if a := nodes[0].get(t, "/api/v1/archive").decode(t); a["count"] != 0.0 {
		t.Errorf("the archive has %v", a)
	}
}

// TestDistantNodes has nodes with round trips of 150 ms and default settings.
func TestDistantNodes(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 3, 2, patientTimeout)
	for i, n := range nodes {
		var peers []string
		for j, other := range nodes {
			if i != j {
				peers = append(peers, "http://"+transporttest.SlowLink(t, strings.TrimPrefix(other.base, "http://"), 75*time.Millisecond))
			}
		}
		n.setPeers(2, patientTimeout, peers...)
	}
	startAll(t, nodes)
	for i := range 10 {
		nodes[i%3].create(t, fmt.Sprint("t", i)).want(t, "create", 201, nil)
	}
	waitForMemories(t, convergenceTimeout, 10, nodes...)
}

// TestUnknownKindIsQuarantined has a node that sends a kind of record that the others do not know, as during an upgrade.
func TestUnknownKindIsQuarantined(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 3, 2, patientTimeout)
	nodes[0].interceptors.Send = func(_ int, m replication.Message) replication.Message {
		changes, ok := m.(*replication.Changes)
		if !ok {
			return m
		}
		sent := *changes
		sent.Items = nil
		for _, item := range changes.Items {
			if item.Name == "future" {
				item = merge.Item{Key: merge.Key{Kind: "hologram", Name: "future"}, Life: item.Life, Origin: item.Origin, Record: &memory.Record{
					Kind: "hologram", Key: "future", Timestamp: item.Life, Value: []byte("{}"),
				}}
			}
			sent.Items = append(sent.Items, item)
		}
		return &sent
	}
	startAll(t, nodes)
	nodes[0].create(t, "future")
	nodes[0].create(t, "one").want(t, "create after it", 201, nil)
	waitFor(t, convergenceTimeout, "the other nodes report the unknown kind", func() bool {
		for _, n := range nodes[1:] {
			a := n.get(t, "/api/v1/cluster")
			if !strings.Contains(string(a.body), `"kind":"hologram"`) || !strings.Contains(string(a.body), "unknown") || len(n.memories(t)) != 1 {
				return false
			}
		}
		return true
	})
}

// TestConcurrentUpdates changes two fields of a memory on two nodes at once. Both changes must survive.
func TestConcurrentUpdates(t *testing.T) {
	t.Parallel()
	nodes := startCluster(t)
	id := nodes[0].create(t, "one").id(t)
	waitForMemories(t, convergenceTimeout, 1, nodes...)
	for round := range 20 {
		content, tag := fmt.Sprint("content ", round), fmt.Sprint("tag", round)
		var both sync.WaitGroup
		both.Go(func() {
			if a := nodes[0].put(t, id, map[string]any{"content": content}); a.status != http.StatusOK {
				t.Errorf("content: %d %s", a.status, a.body)
			}
		})
		both.Go(func() {
			if a := nodes[1].put(t, id, map[string]any{"tags": []string{tag}}); a.status != http.StatusOK {
				t.Errorf("tags: %d %s", a.status, a.body)
			}
		})
		both.Wait()
		waitFor(t, convergenceTimeout, "all nodes have both changes", func() bool {
			for _, n := range nodes {
				m := n.get(t, "/api/v1/memories/"+id).decode(t)["memory"].(map[string]any)
				if m["content"] != content || fmt.Sprint(m["tags"]) != fmt.Sprint([]string{tag}) {
					return false
				}
			}
			return true
		})
	}
}

// TestRestoreAndForget restores a memory on a node whose clock is ahead, and forgets it on another one.
func TestRestoreAndForget(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 3, 2, patientTimeout)
	nodes[0].interceptors.Clock = func() time.Time { return time.Now().Add(time.Hour) }
	startAll(t, nodes)
	id := nodes[1].create(t, "one").id(t)
	for range 3 {
		nodes[1].postText(t, "/api/v1/forget", `{"namespace":"n"}`).want(t, "forget", 200, nil)
		waitForArchivedCopy(t, nodes)
		nodes[0].post(t, "/api/v1/archive/"+id+"/restore", nil).want(t, "restore", 200, nil)
		waitForMemories(t, convergenceTimeout, 1, nodes...)
	}
	nodes[1].postText(t, "/api/v1/forget", `{"namespace":"n"}`).want(t, "forget", 200, nil)
	waitForArchivedCopy(t, nodes)
}

// waitForArchivedCopy waits until the only memory of the cluster is in the archive of each node.
func waitForArchivedCopy(t *testing.T, nodes []*node) {
	t.Helper()
	waitFor(t, convergenceTimeout, "all nodes have the archived copy", func() bool {
		for _, n := range nodes {
			if a := n.get(t, "/api/v1/archive").decode(t); a["count"] != 1.0 || len(n.memories(t)) != 0 {
				return false
			}
		}
		return true
	})
}
