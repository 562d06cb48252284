package server_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func (n *node) put(t *testing.T, id string, body any) response {
	t.Helper()
	text, err := json.Marshal(body)
	if err != nil {
		t.Fatal(err)
	}
	return n.call(t, http.MethodPut, "/api/v1/memories/"+id, "application/json", text, nil)
}

func (n *node) remove(t *testing.T, id string) response {
	t.Helper()
	return n.call(t, http.MethodDelete, "/api/v1/memories/"+id, "", nil, nil)
}

func (a response) id(t *testing.T) string {
	t.Helper()
	id, _ := a.decode(t)["id"].(string)
	if id == "" {
		t.Fatalf("response %d %s has no id", a.status, a.body)
	}
	return id
}

// titles returns the sorted titles of namespace n.
func (n *node) titles(t *testing.T) []string {
	t.Helper()
	titles := []string{}
	for _, row := range n.memories(t) {
		title, _, _ := strings.Cut(row, "|")
		titles = append(titles, title)
	}
	slices.Sort(titles)
	return titles
}

// want checks the status, and the body unless it is nil.
func (a response) want(t *testing.T, what string, status int, body map[string]any) {
	t.Helper()
	if a.status != status {
		t.Errorf("%s: %d %s, want %d", what, a.status, a.body, status)
		return
	}
	if body == nil {
		return
	}
	if diff := cmp.Diff(body, a.decode(t)); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

// wantRefusal checks a 503: a part of its cause, and its other fields unless body is nil.
func (a response) wantRefusal(t *testing.T, what, cause string, body map[string]any) {
	t.Helper()
	got, _ := a.decode(t)["cause"].(string)
	if !strings.Contains(got, cause) {
		t.Errorf("%s: the cause is %q, want %q", what, got, cause)
	}
	if body = maps.Clone(body); body != nil {
		body["cause"] = got
	}
	a.want(t, what, http.StatusServiceUnavailable, body)
}

func errorBody(text string) map[string]any { return map[string]any{"error": text} }

func TestDelete(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	id := n.create(t, "one").id(t)
	deleteAs := func(agent string) response {
		return n.call(t, http.MethodDelete, "/api/v1/memories/"+id, "text/html", []byte("<p>"), map[string]string{"X-Agent-Id": agent})
	}
	deleteAs("a b").want(t, "invalid agent", 400, errorBody("invalid agent_id: agent_id contains invalid character ' ' (allowed: alphanumeric, _-:@./)"))
	n.remove(t, "%20").want(t, "a blank id", 400, errorBody("id cannot be empty"))
	n.remove(t, strings.Repeat("x", 129)).want(t, "a long id", 400, errorBody("id exceeds max length of 128 bytes"))
	n.remove(t, "zzz").want(t, "an unknown id", 404, errorBody("not found"))
	n.remove(t, id[:1]).want(t, "id prefix", 200, map[string]any{"deleted": true})
	deleteAs("ann").want(t, "second deletion", 404, errorBody("not found"))
	n.get(t, "/api/v1/memories/"+id).want(t, "get", 404, errorBody("not found"))
	again := n.create(t, "one")
	if again.status != http.StatusCreated || again.id(t) == id {
		t.Errorf("second create: %d %s", again.status, again.body)
	}
}

func TestUpdate(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	id := n.create(t, "one").id(t)
	other := n.create(t, "two").id(t)
	for name, test := range map[string]struct {
		id      string
		body    any
		status  int
		message string
	}{
		"a taken title":               {id, map[string]any{"title": "two"}, 409, "title 'two' already exists in namespace 'n' (memory " + other + ")"},
		"invalid body and unknown id": {"zzz", map[string]any{"priority": 0}, 400, "priority must be between 1 and 10 (got 0)"},
		"invalid id and invalid body": {"%20", map[string]any{"priority": 0}, 400, "id cannot be empty"},
		"several invalid fields":      {id, map[string]any{"confidence": 2, "title": " "}, 400, "title cannot be empty"},
		"an empty expiry":             {id, map[string]any{"expires_at": ""}, 400, "expires_at is not valid RFC3339: ''"},
		"metadata of a list":          {id, map[string]any{"metadata": []int{1}}, 400, "metadata must be a JSON object"},
		"unknown":                     {"zzz", map[string]any{}, 404, "not found"},
	} {
		n.put(t, test.id, test.body).want(t, name, test.status, errorBody(test.message))
	}
	for name, body := range map[string]string{
		"unknown tier": `{"tier":"epic"}`, "numeric title": `{"title":1}`, "tags as text": `{"tags":"a"}`,
		"null within tags": `{"tags":[null]}`, "a fraction": `{"priority":1.5}`, "a list": `[]`, "a field twice": `{"title":"a","title":"b"}`,
	} {
		n.call(t, http.MethodPut, "/api/v1/memories/"+id, "application/json", []byte(body), nil).want(t, name, 422, nil)
	}
	n.call(t, http.MethodPut, "/api/v1/memories/"+id, "text/plain", []byte("{}"), nil).want(t, "another content type", 415, nil)
	n.call(t, http.MethodPut, "/api/v1/memories/"+id, "application/json", nil, nil).want(t, "no body", 400, nil)

	nulls := map[string]any{"source": "robot", "id": "x"} // not fields of an update, hence ignored
	for _, field := range []string{"title", "content", "tier", "namespace", "tags", "priority", "confidence", "expires_at", "metadata"} {
		nulls[field] = nil
	}
	before := n.get(t, "/api/v1/memories/"+id).decode(t)["memory"].(map[string]any)
	same := n.put(t, id, nulls)
	got := same.decode(t)
	if got["updated_at"].(string) <= before["updated_at"].(string) {
		t.Errorf("updated_at %v after %v", got["updated_at"], before["updated_at"])
	}
	before["updated_at"] = got["updated_at"]
	same.want(t, "only nulls", 200, before)

	long := n.put(t, id[:len(id)-1], map[string]any{"tier": "long", "title": "three", "tags": []string{"a"}, "confidence": 0.5})
	maps.Copy(before, map[string]any{"tier": "long", "title": "three", "tags": []any{"a"}, "confidence": 0.5})
	delete(before, "expires_at") // a long-lived memory does not expire
	before["updated_at"] = long.decode(t)["updated_at"]
	long.want(t, "long", 200, before)
	n.put(t, id, map[string]any{"tier": "short"}).want(t, "a lower tier", 200, nil)
	if tier := n.get(t, "/api/v1/memories/"+id).decode(t)["memory"].(map[string]any)["tier"]; tier != "long" {
		t.Errorf("the tier is %v, want long", tier)
	}
}

// TestUpdateAndDeleteWithoutQuorum checks that refused changes are undone.
func TestUpdateAndDeleteWithoutQuorum(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.setPeers(2, patientTimeout, refusingURL(t))
	n.start(t)
	id := n.create(t, "one").id(t)
	want := map[string]any{"error": "quorum_not_met", "got": 1.0, "needed": 2.0, "reason": "unreachable", "id": id}
	for name, a := range map[string]response{"update": n.put(t, id, map[string]any{"content": "d"}), "delete": n.remove(t, id[:30])} {
		a.wantRefusal(t, name, "connection refused", want)
		if got := a.header.Get("Retry-After"); got != "2" {
			t.Errorf("%s: Retry-After %q, want 2", name, got)
		}
	}
	if m := n.get(t, "/api/v1/memories/"+id).decode(t)["memory"].(map[string]any); m["content"] != "content of one" {
		t.Errorf("the memory is %v", m)
	}
}

// TestLegacyPeerIgnoresDeletions deletes a memory. A peer of version 0.6.0 does not understand deletions, so the
// quorum is not met. The peer must not get the id: version 0.6.1 would delete the memory.
func TestLegacyPeerIgnoresDeletions(t *testing.T) {
	t.Parallel()
	peer := newStubPeer(t, acknowledge)
	n := newNode(t)
	n.setPeers(2, patientTimeout, peer.URL)
	n.start(t)
	id := n.create(t, "one").id(t)
	n.put(t, id, map[string]any{"content": "d"}).want(t, "update", 200, nil)
	want := map[string]any{"error": "quorum_not_met", "got": 1.0, "needed": 2.0, "reason": "timeout", "id": id}
	n.remove(t, id).wantRefusal(t, "delete", "runs an older version", want)
	n.create(t, "two").want(t, "create after the deletion", 201, nil)
	if peer.hasDeleted(id) {
		t.Error("the peer received the refused deletion")
	}
	if content := n.contentOf(t, id); content != "d" {
		t.Errorf("after the refused deletion, the content is %v", content)
	}
}

// TestPushOfDeletedIDs sends deletions in the format of ai-memory 0.6.1.
func TestPushOfDeletedIDs(t *testing.T) {
	t.Parallel()
	nodes := startCluster(t)
	id := nodes[0].create(t, "one").id(t)
	waitForMemories(t, convergenceTimeout, 1, nodes...)
	push := map[string]any{"sender_agent_id": "a", "memories": []any{}, "deletions": []string{id, "unknown", " "}}
	a := nodes[1].post(t, "/api/v1/sync/push", push).decode(t)
	if diff := cmp.Diff([]any{id, "unknown"}, a["ids"]); diff != "" || a["applied"] != 2.0 || a["skipped"] != 1.0 {
		t.Errorf("response %v (-want +got):\n%s", a, diff)
	}
	waitForMemories(t, convergenceTimeout, 0, nodes...)
	push["deletions"] = []any{map[string]any{"some": "thing"}}
	nodes[1].post(t, "/api/v1/sync/push", push).want(t, "malformed deletions", 200, nil)
}

// startCluster returns three running nodes with W=2.
func startCluster(t *testing.T) []*node {
	t.Helper()
	return startAll(t, newCluster(t, 3, 2, patientTimeout))
}

// TestUpdatesReachEveryNode updates, renames and deletes a memory through different nodes.
func TestUpdatesReachEveryNode(t *testing.T) {
	t.Parallel()
	nodes := startCluster(t)
	id := nodes[0].create(t, "one").id(t)
	waitForMemories(t, convergenceTimeout, 1, nodes...)
	nodes[1].put(t, id, map[string]any{"priority": 1, "confidence": 0.25}).want(t, "lower values", 200, nil)
	waitFor(t, convergenceTimeout, "all nodes have the lower values", func() bool {
		return !slices.ContainsFunc(nodes, func(n *node) bool {
			m := n.get(t, "/api/v1/memories/"+id).decode(t)["memory"].(map[string]any)
			return m["priority"] != 1.0 || m["confidence"] != 0.25
		})
	})
	nodes[2].put(t, id, map[string]any{"title": "two", "content": "changed"}).want(t, "rename", 200, nil)
	waitForMemories(t, convergenceTimeout, 1, nodes...)
	for _, n := range nodes {
		if row := n.memories(t)[id]; !strings.HasPrefix(row, "two|changed|") {
			t.Errorf("the memory is %q", row)
		}
	}
	nodes[0].remove(t, id).want(t, "delete", 200, map[string]any{"deleted": true, "quorum_acks": 2.0})
	waitForMemories(t, convergenceTimeout, 0, nodes...)
}

// TestMissedDeletions deletes, recreates and renames memories while a node is down. The node has the old memories
// when it returns, and none of them comes back.
func TestMissedDeletions(t *testing.T) {
	t.Parallel()
	nodes := startCluster(t)
	ids := map[string]string{}
	for _, title := range []string{"deleted", "recreated", "renamed", "reused title", "kept"} {
		ids[title] = nodes[0].create(t, title).id(t)
	}
	waitForMemories(t, convergenceTimeout, 5, nodes...)
	nodes[2].shutDown(t)
	nodes[0].remove(t, ids["deleted"]).want(t, "delete", 200, nil)
	nodes[1].remove(t, ids["recreated"]).want(t, "delete", 200, nil)
	nodes[0].put(t, ids["renamed"], map[string]any{"title": "new title"}).want(t, "rename", 200, nil)
	nodes[0].put(t, ids["reused title"], map[string]any{"namespace": "elsewhere"}).want(t, "move", 200, nil)
	recreated := nodes[0].create(t, "recreated").id(t)
	reused := nodes[1].create(t, "reused title").id(t)
	nodes[2].start(t)
	waitForMemories(t, convergenceTimeout, 4, nodes...)
	if diff := cmp.Diff([]string{"kept", "new title", "recreated", "reused title"}, nodes[2].titles(t)); diff != "" {
		t.Errorf("titles (-want +got):\n%s", diff)
	}
	rows := nodes[2].memories(t)
	for title, id := range map[string]string{"recreated": recreated, "new title": ids["renamed"], "reused title": reused, "kept": ids["kept"]} {
		if !strings.HasPrefix(rows[id], title+"|") {
			t.Errorf("%s is %q", id, rows[id])
		}
	}
	nodes[2].get(t, "/api/v1/memories/"+ids["deleted"]).want(t, "deleted", 404, nil)
	nodes[2].get(t, "/api/v1/memories/"+ids["reused title"]).want(t, "moved", 200, nil)
}

// TestSurvivorsDelete stops a node for good after a deletion that only one of its two peers has received.
func TestSurvivorsDelete(t *testing.T) {
	t.Parallel()
	nodes := startCluster(t)
	id := nodes[0].create(t, "one").id(t)
	waitForMemories(t, convergenceTimeout, 1, nodes...)
	nodes[2].shutDown(t)
	nodes[0].remove(t, id).want(t, "delete", 200, nil)
	nodes[0].shutDown(t)
	nodes[2].start(t)
	waitForMemories(t, convergenceTimeout, 0, nodes[1], nodes[2])
}

// TestCoordinatorKilledMidDelete kills a node with SIGKILL while clients delete memories through it. The survivors
// must have every acknowledged deletion. After a restart all three nodes are equal.
func TestCoordinatorKilledMidDelete(t *testing.T) {
	t.Parallel()
	const count = 60
	nodes := newCluster(t, 3, 2, patientTimeout)
	kill := nodes[0].startProcess(t)
	nodes[1].start(t)
	nodes[2].start(t)
	var ids []string
	for i := range count {
		ids = append(ids, nodes[0].create(t, fmt.Sprint("t", i)).id(t))
	}
	waitForMemories(t, convergenceTimeout, count, nodes...)

	var (
		mu           sync.Mutex
		acknowledged []string
		writers      sync.WaitGroup
	)
	for w := range 4 {
		writers.Go(func() {
			for i := w; i < count; i += 4 {
				req, err := http.NewRequestWithContext(t.Context(), http.MethodDelete, nodes[0].base+"/api/v1/memories/"+ids[i], nil)
				if err != nil {
					t.Error(err)
					return
				}
				resp, err := client.Do(req)
				if err != nil {
					return // killed
				}
				resp.Body.Close()
				mu.Lock()
				if resp.StatusCode == http.StatusOK {
					acknowledged = append(acknowledged, ids[i])
				}
				enough := len(acknowledged) == count/3
				mu.Unlock()
				if enough {
					kill()
				}
			}
		})
	}
	writers.Wait()
	if n := len(acknowledged); n < count/3 || n == count {
		t.Fatalf("%d of %d deletions were acknowledged before the kill", n, count)
	}
	wantDeleted := func(nodes ...*node) {
		t.Helper()
		waitFor(t, convergenceTimeout, "all nodes hold the same memories", func() bool {
			return maps.Equal(nodes[0].memories(t), nodes[len(nodes)-1].memories(t)) && maps.Equal(nodes[0].memories(t), nodes[1].memories(t))
		})
		for _, n := range nodes {
			left := n.memories(t)
			for _, id := range acknowledged {
				if left[id] != "" {
					t.Errorf("%s was deleted but exists: %s", id, left[id])
				}
			}
		}
	}
	wantDeleted(nodes[1], nodes[2])
	nodes[0].start(t)
	wantDeleted(nodes...)
}

// startProcess runs the node in its own process and returns a function that kills it.
func (n *node) startProcess(t *testing.T) (kill func()) {
	t.Helper()
	config := n.config
	config.Logger = nil
	text, err := json.Marshal(config)
	if err != nil {
		t.Fatal(err)
	}
	process := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^$") //nolint:gosec // this test binary
	process.Env = append(os.Environ(), nodeEnv+"="+string(text))
	process.Stderr = t.Output()
	out, err := process.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := process.Start(); err != nil {
		t.Fatal(err)
	}
	kill = sync.OnceFunc(func() {
		process.Process.Kill() //nolint:errcheck // may have exited already
		process.Wait()         //nolint:errcheck // fails because the process was killed
	})
	t.Cleanup(kill)
	if _, err := fmt.Fscanln(out, new(string)); err != nil {
		t.Fatalf("the node does not start: %v", err)
	}
	return kill
}
