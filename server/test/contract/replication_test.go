//go:build integration

package contract

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"
)

// TestCommandsReplicate runs commands on the database of a running server, which must replicate their writes.
func TestCommandsReplicate(t *testing.T) {
	t.Parallel()
	nodes := startCluster(t, 3, "--quorum-writes", "2", "--quorum-timeout-ms", "20000")
	first := nodes[0]
	waitForAll := func(description, path string, condition func(response) bool) {
		t.Helper()
		for _, n := range nodes {
			waitFor(t, time.Minute, description+" on every node", func() bool {
				r, err := n.do(t.Context(), http.MethodGet, path, nil, nil)
				return err == nil && condition(r)
			})
		}
	}
	hasField := func(key string, want any) func(response) bool {
		return func(r response) bool {
			return r.status == http.StatusOK && r.object(t)["memory"].(map[string]any)[key] == want
		}
	}
	isMissing := func(r response) bool { return r.status == http.StatusNotFound }
	id := first.runJSON(t, "store", "-T", "by command", "-c", "original", "-n", "ops")["id"].(string)
	waitForAll("the memory", "/api/v1/memories/"+id, hasField("title", "by command"))
	first.runJSON(t, "update", id, "-c", "changed")
	waitForAll("the change", "/api/v1/memories/"+id, hasField("content", "changed"))
	first.runJSON(t, "promote", id)
	waitForAll("the promotion", "/api/v1/memories/"+id, hasField("tier", "long"))
	other := first.createMemory(t, map[string]any{"title": "by HTTP", "namespace": "ops"})
	first.runJSON(t, "link", id, other)
	waitForAll("the link", "/api/v1/links/"+id, func(r response) bool { return bytes.Contains(r.body, []byte(other)) })
	first.runJSON(t, "delete", id)
	waitForAll("the deletion", "/api/v1/memories/"+id, isMissing)
	if n := first.runJSON(t, "forget", "-n", "ops")["deleted"]; n != 1.0 {
		t.Errorf("forget deleted %v memories, want 1", n)
	}
	waitForAll("the forgotten memory", "/api/v1/memories/"+other, isMissing)
	waitForAll("the archived copy", "/api/v1/archive", func(r response) bool { return bytes.Contains(r.body, []byte(other)) })
}

// TestSyncPush also checks that of two memories with one title, the id of the older one wins.
func TestSyncPush(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	push := func(rows ...any) response {
		return n.sendJSON(t, http.MethodPost, "/api/v1/sync/push", "", map[string]any{"sender_agent_id": "peer", "memories": rows})
	}
	many := make([]any, 1001)
	for i := range many {
		many[i] = importedMemory(fmt.Sprint("m", i), fmt.Sprint("t", i))
	}
	wantError(t, "1001 rows", push(many...), 400, false, "sync_push limited to 1000 memories per request")
	local := importedMemory("local", "t")
	local["metadata"] = map[string]any{"agent_id": "ann"}
	push(local)
	version := func(updated, content string) map[string]any {
		m := importedMemory("other", "t")
		m["created_at"], m["updated_at"], m["content"] = "2026-01-02T00:00:00Z", updated, content
		m["metadata"] = map[string]any{"agent_id": "eve"}
		return m
	}
	for _, test := range []struct{ updated, content, want string }{
		{"2025-12-31T00:00:00Z", "stale", "content of t"},
		{"2026-02-01T00:00:00Z", "newer", "newer"},
	} {
		push(version(test.updated, test.content))
		m := n.getMemory(t, "local")
		if m["content"] != test.want || m["metadata"].(map[string]any)["agent_id"] != "ann" {
			t.Errorf("after a push of the %s row: %v", test.content, m)
		}
	}
	invalid := importedMemory("invalid", "invalid")
	invalid["source"] = "robot"
	if v := push(invalid, importedMemory("valid", "valid")).object(t); v["skipped"] != 1.0 || v["applied"] != 1.0 {
		t.Errorf("push of an invalid and a valid row: %v, want 1 skipped and 1 applied", v)
	}
}

func TestSyncSince(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	wantError(t, "invalid timestamp", n.get(t, "/api/v1/sync/since?since=soon"), 400, false, "invalid `since` parameter — expected RFC 3339 timestamp")
	var rows []any
	for i := range 600 {
		m := importedMemory(fmt.Sprint("m", i), fmt.Sprint("t", i))
		m["updated_at"] = time.Date(2026, 1, 1, 0, 0, i, 0, time.UTC).Format(time.RFC3339)
		rows = append(rows, m)
	}
	n.postJSON(t, "/api/v1/import", map[string]any{"memories": rows})
	for query, want := range map[string][2]float64{
		"": {500, 500}, "?limit=20000": {600, 10_000}, "?since=2026-01-01T00:09:58Z": {1, 500}, "?since=2026-01-01T00:09:59%2B00:00": {0, 500},
	} {
		v := n.get(t, "/api/v1/sync/since"+query).object(t)
		if v["count"] != want[0] || v["limit"] != want[1] {
			t.Errorf("%q: count %v, limit %v, want %v", query, v["count"], v["limit"], want)
		}
		times := column(v, "updated_at")
		if !slices.IsSortedFunc(times, func(a, b any) int { return strings.Compare(a.(string), b.(string)) }) {
			t.Errorf("%q: rows are not ordered by time", query)
		}
	}
}

// TestQuorumTimeout checks that a write fails at its deadline if no peer responds.
func TestQuorumTimeout(t *testing.T) {
	t.Parallel()
	peer := newStubPeer(t)
	peer.setHandler(peer.hang)
	n := startNode(t, "--quorum-writes", "2", "--quorum-timeout-ms", "600", "--quorum-peers", peer.URL)
	r, err := n.do(context.WithoutCancel(t.Context()), http.MethodPost, "/api/v1/memories", []byte(`{"title":"t","content":"c"}`), nil)
	if err != nil {
		t.Fatal(err)
	}
	body := r.object(t)
	if r.status != http.StatusServiceUnavailable || body["reason"] != "unreachable" || body["got"] != 1.0 || r.header.Get("Retry-After") != "2" {
		t.Errorf("%d %s, want 503 and the reason unreachable", r.status, r.body)
	}
	if r.elapsed < 500*time.Millisecond || r.elapsed > 5*time.Second {
		t.Errorf("the request took %v, want 0.6 s", r.elapsed)
	}
	if m := n.getMemory(t, body["id"].(string)); m["title"] != "t" {
		t.Errorf("stored memory: %v, want title t", m)
	}
}
