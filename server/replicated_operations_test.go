package server_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// state returns everything a node shows: memories with their links, and the archive.
func (n *node) state(t *testing.T) map[string]string {
	t.Helper()
	state := map[string]string{}
	var archive struct{ Archived []map[string]any }
	if err := json.Unmarshal(n.get(t, "/api/v1/archive?limit=1000").body, &archive); err != nil {
		t.Fatal(err)
	}
	for _, row := range archive.Archived {
		state["archived "+row["id"].(string)] = fmt.Sprint(row)
	}
	var page struct{ Memories []struct{ ID string } }
	if err := json.Unmarshal(n.get(t, "/api/v1/memories?limit=200").body, &page); err != nil {
		t.Fatal(err)
	}
	for _, m := range page.Memories {
		state[m.ID] = string(n.get(t, "/api/v1/memories/"+m.ID).body)
	}
	return state
}

// waitForSameState waits until all nodes show the same state and returns it.
func waitForSameState(t *testing.T, nodes ...*node) map[string]string {
	t.Helper()
	var first map[string]string
	var diff string
	began := time.Now()
	for {
		diff = ""
		first = nodes[0].state(t)
		for _, n := range nodes[1:] {
			diff += cmp.Diff(first, n.state(t))
		}
		if diff == "" {
			return first
		}
		if time.Since(began) > convergenceTimeout {
			t.Fatalf("the nodes do not agree:\n%s", diff)
		}
		select {
		case <-time.After(5 * time.Millisecond):
		case <-t.Context().Done():
		}
	}
}

// runOperations runs every kind of write except create, update and delete. Each must be acknowledged by two nodes.
func runOperations(t *testing.T, nodes ...*node) {
	t.Helper()
	on := func(i int) *node { return nodes[i%len(nodes)] }
	acked := func(what string, status int, a response) response {
		t.Helper()
		if a.status != status || a.decode(t)["quorum_acks"] != 2.0 {
			t.Errorf("%s: %d %s", what, a.status, a.body)
		}
		return a
	}
	acked("bulk", 200, on(0).postText(t, "/api/v1/memories/bulk", `[{"title":"bulk","content":"c","namespace":"n"},{"title":"p","content":"c","namespace":"n"}]`))
	acked("promote", 200, on(1).post(t, "/api/v1/memories/m-promoted/promote", nil))
	acked("forget", 200, on(0).postText(t, "/api/v1/forget", `{"namespace":"forgotten"}`))
	waitFor(t, convergenceTimeout, "the other node has the archived memories", func() bool { // it may merge them later
		return on(1).get(t, "/api/v1/archive").decode(t)["count"] == on(0).get(t, "/api/v1/archive").decode(t)["count"]
	})
	acked("restore", 200, on(1).post(t, "/api/v1/archive/m-restored/restore", nil))
	acked("consolidate", 201, on(0).postText(t, "/api/v1/consolidate", `{"ids":["m-one","m-two"],"title":"sum","summary":"s","namespace":"n"}`))
	acked("link", 201, on(1).postText(t, "/api/v1/links", `{"source_id":"m-promoted","target_id":"m-imported"}`))
	acked("import", 200, on(0).importMemories(t, memoryJSON("m-imported", "content", "older", "updated_at", "2020-01-01T00:00:00+00:00"), memoryJSON("m-new")))
	acked("gc", 200, on(1).post(t, "/api/v1/gc", nil))
}

// operationSeeds returns the memories that runOperations needs.
func operationSeeds() []map[string]any {
	past := "2026-02-01T00:00:00+00:00"
	return []map[string]any{
		memoryJSON("m-promoted", "expires_at", "2099-01-01T00:00:00+00:00"), memoryJSON("m-imported"), memoryJSON("m-one"), memoryJSON("m-two"),
		memoryJSON("m-forgotten", "namespace", "forgotten"), memoryJSON("m-restored", "namespace", "forgotten"), memoryJSON("m-expired", "expires_at", past),
	}
}

// checkOperations checks the state after runOperations.
func checkOperations(t *testing.T, state map[string]string) {
	t.Helper()
	for id, want := range map[string]string{
		"m-promoted": `"tier":"long"`, "m-imported": `"content":"older"`, "m-new": `"title m-new"`, "m-restored": `"namespace":"forgotten"`,
		"archived m-forgotten": "archive_reason:forget", "archived m-expired": "archive_reason:ttl_expired",
	} {
		if !strings.Contains(state[id], want) {
			t.Errorf("%s is %q, want %s", id, state[id], want)
		}
	}
	for _, id := range []string{"m-one", "m-two", "m-expired", "m-forgotten", "archived m-restored", "archived m-one"} {
		if state[id] != "" {
			t.Errorf("%s still exists: %s", id, state[id])
		}
	}
	if !strings.Contains(state["m-promoted"], `"links":[{"created_at"`) || len(state) != 10 { // one is the version that the import has archived
		t.Errorf("links of m-promoted: %s; in all %v", state["m-promoted"], slices.Sorted(maps.Keys(state)))
	}
}

func TestOperationsReachEveryNode(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 3, 2, patientTimeout)
	startAll(t, nodes)
	nodes[2].importMemories(t, operationSeeds()...)
	waitForSameState(t, nodes...)
	runOperations(t, nodes[0], nodes[1])
	checkOperations(t, waitForSameState(t, nodes...))

	purged := nodes[2].call(t, http.MethodDelete, "/api/v1/archive", "", nil, nil)
	purged.want(t, "purge", 200, map[string]any{"purged": 3.0, "quorum_acks": 2.0})
	waitFor(t, convergenceTimeout, "the archives are empty", func() bool {
		return !slices.ContainsFunc(nodes, func(n *node) bool { return n.get(t, "/api/v1/archive").decode(t)["count"] != 0.0 })
	})
}

// seedAndStopMajority returns three nodes that have operationSeeds. Only the last one runs.
func seedAndStopMajority(t *testing.T) []*node {
	t.Helper()
	nodes := newCluster(t, 3, 2, patientTimeout)
	startAll(t, nodes)
	nodes[0].importMemories(t, operationSeeds()...)
	waitForSameState(t, nodes...)
	nodes[0].shutDown(t)
	nodes[1].shutDown(t)
	return nodes
}

// TestMissedOperations runs the operations while a node is down. That node has changed the same memories on its own
// before. All nodes must end in the same state.
func TestMissedOperations(t *testing.T) {
	t.Parallel()
	nodes := seedAndStopMajority(t)
	for _, id := range []string{"m-forgotten", "m-one", "m-imported"} { // changes that no other node receives
		nodes[2].put(t, id, map[string]any{"content": "written apart"}).want(t, "write without peers", 503, nil)
	}
	nodes[2].post(t, "/api/v1/gc", nil).want(t, "gc without peers", 503, nil)
	nodes[2].shutDown(t)
	nodes[0].start(t)
	nodes[1].start(t)
	runOperations(t, nodes[0], nodes[1])
	nodes[2].start(t)
	checkOperations(t, waitForSameState(t, nodes...))
}

// TestOperationsWithoutQuorum checks the 503 responses of all operations, and that those are undone.
func TestOperationsWithoutQuorum(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.start(t)
	n.importMemories(t, operationSeeds()...)
	n.postText(t, "/api/v1/forget", `{"namespace":"forgotten"}`).want(t, "forget", 200, nil)
	before := n.state(t)
	n.shutDown(t)
	n.setPeers(2, patientTimeout, refusingURL(t))
	n.start(t)
	for _, test := range []struct {
		what string
		response
		keys []string
	}{
		{"bulk", n.postText(t, "/api/v1/memories/bulk", `[{"title":"bulk","content":"c","namespace":"n"},{"title":"","content":"c"}]`), []string{"errors", "ids"}},
		{"promote", n.post(t, "/api/v1/memories/m-promoted/promote", nil), []string{"id"}},
		{"restore", n.post(t, "/api/v1/archive/m-restored/restore", nil), []string{"id"}},
		{"consolidate", n.postText(t, "/api/v1/consolidate", `{"ids":["m-one","m-two"],"title":"sum","summary":"s"}`), []string{"id"}},
		{"link", n.postText(t, "/api/v1/links", `{"source_id":"m-promoted","target_id":"m-imported"}`), []string{"created_at", "relation", "source_id", "target_id"}},
		{"the same link", n.postText(t, "/api/v1/links", `{"source_id":"m-promoted","target_id":"m-imported"}`), []string{"created_at", "relation", "source_id", "target_id"}},
		{"import", n.post(t, "/api/v1/import", map[string]any{"memories": []any{memoryJSON("m-imported")}}), []string{"errors", "imported"}},
		{"forget", n.postText(t, "/api/v1/forget", `{"namespace":"n"}`), []string{"deleted"}},
		{"purge", n.call(t, http.MethodDelete, "/api/v1/archive", "", nil, nil), []string{"purged"}},
	} {
		got := test.decode(t)
		if test.status != http.StatusServiceUnavailable || test.header.Get("Retry-After") != "2" {
			t.Errorf("%s: %d, Retry-After %q", test.what, test.status, test.header.Get("Retry-After"))
		}
		want := append([]string{"cause", "error", "got", "needed", "reason"}, test.keys...)
		slices.Sort(want)
		if diff := cmp.Diff(want, slices.Sorted(maps.Keys(got))); diff != "" || got["error"] != "quorum_not_met" || got["got"] != 1.0 {
			t.Errorf("%s: %s (-want +got keys):\n%s", test.what, test.body, diff)
		}
	}
	n.post(t, "/api/v1/gc", nil).want(t, "gc while the time of the cluster is unknown", 200, map[string]any{"expired_deleted": 0.0})
	after := n.state(t)
	maps.DeleteFunc(after, func(_, text string) bool { return strings.Contains(text, `"title":"bulk"`) }) // new memories stay
	if diff := cmp.Diff(before, after); diff != "" {
		t.Errorf("refused operations changed something (-before +after):\n%s", diff)
	}
}

// TestMaintenance checks that a node collects garbage and checkpoints by itself, and that its peers follow.
func TestMaintenance(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 2, 1, time.Second)
	nodes[0].config.GCInterval, nodes[0].config.CheckpointInterval = 20*time.Millisecond, 20*time.Millisecond
	startAll(t, nodes)
	nodes[1].importMemories(t, memoryJSON("old", "expires_at", "2026-02-01T00:00:00+00:00"), memoryJSON("new"))
	waitFor(t, convergenceTimeout, "both nodes archived the expired memory", func() bool {
		return !slices.ContainsFunc(nodes, func(n *node) bool {
			return n.get(t, "/api/v1/archive").decode(t)["count"] != 1.0 || n.get(t, "/api/v1/memories/old").status != http.StatusNotFound
		})
	})
	waitFor(t, convergenceTimeout, "the WAL is empty", func() bool { return size(t, nodes[0].config.DB+"-wal") == 0 })
	if nodes[0].get(t, "/api/v1/memories/new").status != http.StatusOK {
		t.Error("an unexpired memory is gone")
	}
}

func size(t *testing.T, path string) int64 {
	t.Helper()
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	return info.Size()
}

// TestExpiredMemoryArrivesAfterItsArchiving has a node send a memory that the others have archived meanwhile. It must not hide their copy.
func TestExpiredMemoryArrivesAfterItsArchiving(t *testing.T) {
	t.Parallel()
	nodes := seedAndStopMajority(t)
	nodes[2].put(t, "m-expired", map[string]any{"content": "refused"}).want(t, "write without peers", 503, nil)
	nodes[2].shutDown(t)
	startAll(t, nodes[:2])
	nodes[0].create(t, "connected").want(t, "create", 201, nil)
	nodes[0].post(t, "/api/v1/gc", nil).want(t, "gc", 200, nil)
	waitForSameState(t, nodes[:2]...)
	nodes[2].start(t)
	if state := waitForSameState(t, nodes...); state["archived m-expired"] == "" {
		t.Errorf("the archive lacks the memory: %v", slices.Sorted(maps.Keys(state)))
	}
}
