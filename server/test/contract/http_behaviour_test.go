//go:build integration

package contract

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestListLimits(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	var rows []any
	for i := range 230 {
		rows = append(rows, map[string]any{"title": fmt.Sprint("t", i), "content": "c", "namespace": "n"})
	}
	n.postJSON(t, "/api/v1/memories/bulk", rows)
	for query, want := range map[string]int{
		"": 20, "?limit=500": 200, "?limit=0": 0, "?limit=7": 7, "?limit=200&offset=220": 10, "?namespace=": 0, "?namespace=n&limit=201": 200,
	} {
		v := n.get(t, "/api/v1/memories"+query).object(t)
		if got := len(rowsOf(v)); got != want || v["count"] != float64(want) || len(v) != 2 {
			t.Errorf("%q: %d rows, count %v, keys %v, want %d", query, got, v["count"], sortedKeys(v), want)
		}
	}
}

// TestUpsert creates a title again: content changes, but tier and priority only rise, and the author stays.
func TestUpsert(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	first := n.sendJSON(t, http.MethodPost, "/api/v1/memories", "ann", map[string]any{"title": "t", "content": "c", "tier": "long", "priority": 8}).object(t)
	second := n.sendJSON(t, http.MethodPost, "/api/v1/memories", "bob", map[string]any{"title": "t", "content": "d", "tier": "short", "priority": 3})
	body := second.object(t)
	if second.status != http.StatusCreated || body["id"] != first["id"] || body["agent_id"] != "bob" || body["tier"] != "short" {
		t.Errorf("second create: %d %s, want the first id and the values of the request", second.status, second.body)
	}
	m := n.getMemory(t, first["id"].(string))
	want := []any{"d", "long", 8.0, map[string]any{"agent_id": "ann"}, nil}
	if diff := cmp.Diff(want, []any{m["content"], m["tier"], m["priority"], m["metadata"], m["expires_at"]}); diff != "" {
		t.Errorf("stored memory (-want +got):\n%s", diff)
	}
}

func TestTitleConflict(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.createMemory(t, map[string]any{"title": "a"})
	id := n.createMemory(t, map[string]any{"title": "b"})
	r := n.sendJSON(t, http.MethodPut, "/api/v1/memories/"+id, "", map[string]any{"title": "a"})
	if r.status != http.StatusConflict || !strings.Contains(string(r.body), "already exists in namespace") {
		t.Errorf("%d %s, want 409", r.status, r.body)
	}
}

func TestIDPrefixes(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.postJSON(t, "/api/v1/import", map[string]any{"memories": []any{importedMemory("ab-1", "one"), importedMemory("ab-2", "two"), importedMemory("c%_d", "three")}})
	for prefix, want := range map[string]string{"ab-1": "ab-1", "AB-2": "ab-2", "c": "c%_d", "c%25": "c%_d"} {
		if got := n.getMemory(t, prefix)["id"]; got != want {
			t.Errorf("prefix %s finds %v, want %s", prefix, got, want)
		}
	}
	wantError(t, "ambiguous prefix", n.get(t, "/api/v1/memories/ab"), 400, false, "ambiguous ID prefix 'ab': 2 matches\nab-1\nab-2")
	wantError(t, "unknown prefix", n.get(t, "/api/v1/memories/_"), 404, false, "not found")
	for _, method := range []string{http.MethodDelete, http.MethodPut} {
		r := n.sendJSON(t, method, "/api/v1/memories/a", "", map[string]any{"content": "x"})
		wantError(t, method, r, 400, false, "ambiguous ID prefix")
	}
}

// importedMemory returns a memory with all fields that import and sync/push require.
func importedMemory(id, title string) map[string]any {
	return map[string]any{
		"id": id, "title": title, "content": "content of " + title, "namespace": "n", "tier": "mid", "tags": []any{}, "priority": 5,
		"confidence": 1.0, "source": "api", "access_count": 0, "metadata": map[string]any{},
		"created_at": "2026-01-01T00:00:00+00:00", "updated_at": "2026-01-01T00:00:00+00:00",
	}
}

// TestRecallTouch checks how recalls extend a memory: 5 make it long, 10 raise its priority.
func TestRecallTouch(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	recalled := n.createMemory(t, map[string]any{"title": "zebra crossing", "priority": 5})
	similar := n.createMemory(t, map[string]any{"title": "zebra", "priority": 1, "content": "stripes of a zebra in a long text that says a lot of other things"})
	recall := func(times int) {
		for range times {
			n.postJSON(t, "/api/v1/recall", map[string]any{"context": "crossing", "limit": 1})
		}
	}
	recall(4)
	if m := n.getMemory(t, recalled); m["access_count"] != 4.0 || m["tier"] != "mid" || m["expires_at"] == nil {
		t.Errorf("after four recalls: %v", m)
	}
	recall(1)
	if m := n.getMemory(t, recalled); m["access_count"] != 5.0 || m["tier"] != "long" || m["expires_at"] != nil || m["priority"] != 5.0 {
		t.Errorf("after five recalls: %v", m)
	}
	recall(5)
	if m := n.getMemory(t, recalled); m["access_count"] != 10.0 || m["priority"] != 6.0 {
		t.Errorf("after ten recalls: %v", m)
	}
	n.get(t, "/api/v1/search?q=zebra")
	n.get(t, "/api/v1/memories")
	if m := n.getMemory(t, similar); m["access_count"] != 0.0 || m["last_accessed_at"] != nil {
		t.Errorf("memory that was searched and listed, but not recalled: %v", m)
	}
}

// TestRecallTokenBudget checks that a budget returns the first rows of the recall without one.
func TestRecallTokenBudget(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	for i := range 8 {
		n.createMemory(t, map[string]any{"title": fmt.Sprint("plan ", i), "content": strings.Repeat("plan ", 1+i*3%7), "priority": 1 + i})
	}
	all := column(n.postJSON(t, "/api/v1/recall", map[string]any{"context": "plan"}), "title")
	if len(all) != 8 {
		t.Fatalf("%d rows without a budget, want 8", len(all))
	}
	for budget := range 60 {
		body := n.postJSON(t, "/api/v1/recall", map[string]any{"context": "plan", "budget_tokens": budget})
		got := column(body, "title")
		if !slices.Equal(got, all[:len(got)]) {
			t.Fatalf("budget %d: %v, want the first rows of %v", budget, got, all)
		}
		if used := body["tokens_used"].(float64); used > float64(budget) || body["budget_tokens"] != float64(budget) {
			t.Errorf("budget %d: tokens_used %v, budget_tokens %v", budget, used, body["budget_tokens"])
		}
	}
}

func TestRecallIncludesAncestors(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	for _, namespace := range []string{"org", "org/team", "org/team/me", "org/other", "org/team/me/deep", "organ"} {
		n.createMemory(t, map[string]any{"title": "goal", "content": "same", "namespace": namespace})
	}
	got := column(n.postJSON(t, "/api/v1/recall", map[string]any{"context": "goal", "namespace": "org/team/me"}), "namespace")
	if diff := cmp.Diff([]any{"org/team/me", "org/team", "org"}, got); diff != "" {
		t.Errorf("namespaces (-want +got):\n%s", diff)
	}
	if got := column(n.postJSON(t, "/api/v1/recall", map[string]any{"context": "goal", "namespace": "org"}), "namespace"); len(got) != 1 {
		t.Errorf("recall in a top-level namespace finds %v, want only its own memory", got)
	}
}

// TestRecallScopes checks some agents; the recorded scenario "scopes" covers all.
func TestRecallScopes(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	createScopedMemories(t, n)
	for agent, want := range map[string][]string{
		"zeta": {"zeta None", "zeta private"},
		"acme": {"acme None", "acme private"}, // a top-level agent has no team, unit or org
		"acme/eng": {
			"acme team", "acme/eng None", "acme/eng private", "acme/eng team", "acme/eng/db team", "acme/eng/db/amy team", "acme/eng/db/bob team", "acme/ops team",
		},
	} {
		body := n.postJSON(t, "/api/v1/recall", map[string]any{"context": "shared", "limit": 50, "as_agent": agent})
		var got []string
		for _, title := range column(body, "title") {
			if !strings.HasSuffix(title.(string), " collective") {
				got = append(got, title.(string))
			}
		}
		slices.Sort(got)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("titles visible to %s (-want +got):\n%s", agent, diff)
		}
	}
}

// TestForgetAndGC checks that both archive memories, and that a restore keeps tier and expiry.
func TestForgetAndGC(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	wantError(t, "no filter", n.sendJSON(t, http.MethodPost, "/api/v1/forget", "", map[string]any{}), 400, false, "at least one of namespace, pattern, or tier is required")
	later := time.Now().Add(time.Hour).UTC().Format(time.RFC3339)
	id := n.createMemory(t, map[string]any{"title": "f", "namespace": "f", "tier": "short", "expires_at": later, "metadata": map[string]any{"k": 1}})
	if got := n.postJSON(t, "/api/v1/forget", map[string]any{"namespace": "f"})["deleted"]; got != 1.0 {
		t.Errorf("forget deleted %v memories, want 1", got)
	}
	expired := importedMemory("old", "old")
	expired["expires_at"] = "2026-02-01T00:00:00+00:00"
	n.postJSON(t, "/api/v1/import", map[string]any{"memories": []any{expired}})
	if got := n.postJSON(t, "/api/v1/gc", nil)["expired_deleted"]; got != 1.0 {
		t.Errorf("gc deleted %v memories, want 1", got)
	}
	reasons := map[any]any{}
	for _, row := range rowsOf(n.get(t, "/api/v1/archive").object(t)) {
		reasons[row.(map[string]any)["id"]] = row.(map[string]any)["archive_reason"]
	}
	if diff := cmp.Diff(map[any]any{id: "forget", "old": "ttl_expired"}, reasons); diff != "" {
		t.Errorf("archive reasons (-want +got):\n%s", diff)
	}
	n.postJSON(t, "/api/v1/archive/"+id+"/restore", nil)
	m := n.getMemory(t, id)
	if m["tier"] != "short" || m["expires_at"] != later || m["metadata"].(map[string]any)["k"] != 1.0 {
		t.Errorf("restored memory: %v", m)
	}
	wantError(t, "second restore", n.sendJSON(t, http.MethodPost, "/api/v1/archive/"+id+"/restore", "", nil), 404, false, "not found in archive")
}

func TestConsolidate(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	a := n.createMemory(t, map[string]any{"title": "a", "agent_id": "ann", "metadata": map[string]any{"k": 1}})
	b := n.createMemory(t, map[string]any{"title": "b", "agent_id": "bob", "metadata": map[string]any{"k": 2}})
	v := n.sendJSON(t, http.MethodPost, "/api/v1/consolidate", "carl", map[string]any{"ids": []any{a, b}, "title": "both", "summary": "s"}).object(t)
	m := n.getMemory(t, v["id"].(string))
	want := map[string]any{"k": 2.0, "agent_id": "carl", "derived_from": []any{a, b}, "consolidated_from_agents": []any{"ann", "bob"}}
	if diff := cmp.Diff(want, m["metadata"]); diff != "" || m["source"] != "consolidation" {
		t.Errorf("source %v, metadata (-want +got):\n%s", m["source"], diff)
	}
	for _, id := range []string{a, b} {
		wantError(t, "consolidated memory", n.get(t, "/api/v1/memories/"+id), 404, false, "not found")
	}
}

func TestLinkTwice(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	a, b := n.createMemory(t, map[string]any{"title": "a"}), n.createMemory(t, map[string]any{"title": "b"})
	link := map[string]any{"source_id": a, "target_id": b}
	for range 2 {
		if got := n.sendJSON(t, http.MethodPost, "/api/v1/links", "", link); got.status != http.StatusCreated || got.object(t)["linked"] != true {
			t.Errorf("link: %d %s, want 201", got.status, got.body)
		}
	}
	if got := n.get(t, "/api/v1/links/"+b).object(t)["links"].([]any); len(got) != 1 {
		t.Errorf("%d links, want 1", len(got))
	}
	link["source_id"] = "unknown"
	wantError(t, "unknown source", n.sendJSON(t, http.MethodPost, "/api/v1/links", "", link), 404, false, "source memory not found: unknown")
}

// TestConsensusApproval approves a create with 2 votes. Repeated votes of one agent count once.
func TestConsensusApproval(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	standard := n.createMemory(t, map[string]any{"title": "rules", "namespace": "gov", "tier": "long", "agent_id": "owner"})
	n.postJSON(t, "/api/v1/namespaces/gov/standard", map[string]any{"id": standard, "governance": map[string]any{
		"write": "approve", "promote": "any", "delete": "any", "approver": map[string]any{"consensus": 2},
	}})
	for _, agent := range []string{"ann", "Bob"} {
		n.postJSON(t, "/api/v1/agents", map[string]any{"agent_id": agent, "agent_type": "human"})
	}
	queued := n.sendJSON(t, http.MethodPost, "/api/v1/memories", "eve", map[string]any{"title": "t", "content": "c", "namespace": "gov"})
	if queued.status != http.StatusAccepted {
		t.Fatalf("create: %d %s", queued.status, queued.body)
	}
	approve := "/api/v1/pending/" + queued.object(t)["pending_id"].(string) + "/approve"
	wantError(t, "unregistered voter", n.sendJSON(t, http.MethodPost, approve, "eve", nil), 403, false, "approve rejected: consensus voter 'eve' is not a registered agent")
	for range 2 {
		got := n.sendJSON(t, http.MethodPost, approve, "ann", nil)
		if v := got.object(t); got.status != http.StatusAccepted || v["votes"] != 1.0 || v["quorum"] != 2.0 || v["approved"] != false {
			t.Errorf("first vote: %d %s", got.status, got.body)
		}
	}
	got := n.sendJSON(t, http.MethodPost, approve, "Bob", nil)
	v := got.object(t)
	if got.status != http.StatusOK || v["approved"] != true || v["executed"] != true || v["decided_by"] != "Bob" {
		t.Fatalf("last vote: %d %s", got.status, got.body)
	}
	if m := n.getMemory(t, v["memory_id"].(string)); m["title"] != "t" || m["metadata"].(map[string]any)["agent_id"] != "eve" {
		t.Errorf("stored memory: %v", m)
	}
}

func TestRecallScore(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.createMemory(t, map[string]any{"title": "rotate keys", "content": "every 90 days", "tier": "long", "namespace": "ops/sec"})
	v := n.postJSON(t, "/api/v1/recall", map[string]any{"context": "rotate keys", "namespace": "ops/sec", "budget_tokens": 200})
	if v["budget_tokens"] != 200.0 || v["count"] != 1.0 || v["tokens_used"] != 6.0 {
		t.Errorf("recall: %v, want 1 memory with 6 tokens", v)
	}
	if score, _ := column(v, "score")[0].(float64); score < 8.4 || score > 9.5 {
		t.Errorf("score %v, want 8.4 to 9.5", column(v, "score"))
	}
}
