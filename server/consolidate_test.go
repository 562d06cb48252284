package server_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"chaosctl/server"
	"chaosctl/server/internal/curator"
)

// newFullModel returns a model whose context is full: it responds with status 200 and a fragment.
func newFullModel(t *testing.T, isOllama bool) server.ModelConfig {
	t.Helper()
	answer := `{"choices":[{"message":{"content":"The first note says"},"finish_reason":"length"}]}`
	if isOllama {
		answer = `{"message":{"content":"The first note says"},"done":true,"done_reason":"length"}`
	}
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, answer) }))
	t.Cleanup(s.Close)
	return server.ModelConfig{URL: s.URL, Name: "m", Ollama: isOllama}
}

func TestCutOffSummaryReplacesNothing(t *testing.T) {
	t.Parallel()
	for _, isOllama := range []bool{false, true} {
		model := newFullModel(t, isOllama)
		client := newMCPClient(t, server.Config{}, server.MCPConfig{Tier: "smart", Model: model}, "probe")
		ids := []string{client.store(t, "a", nil), client.store(t, "b", nil)}
		if text, failed := client.callTool(t, "memory_consolidate", object{"ids": ids, "title": "all"}); !failed || !strings.Contains(text, "is cut off") {
			t.Errorf("Ollama = %v: %s", isOllama, text)
		}
		for _, id := range ids {
			client.call(t, "memory_get", object{"id": id})
		}

		similar := similarMemories()[:2]
		for i := range similar { // with tags, the summary is the first question to the model
			similar[i].Metadata = []byte(`{"auto_tags":["x"]}`)
		}
		d := openWithMemories(t, similar...)
		report := runCurator(t, d, curator.Options{}, model)
		if len(userMemories(t, d)) != 2 || !strings.Contains(strings.Join(report.Autonomy.Errors, "\n"), "is cut off") {
			t.Errorf("curator, Ollama = %v: %+v", isOllama, report)
		}
	}
}

// TestMCPLongPrompts checks that a consolidation refuses what does not fit, while a session is summarized from excerpts.
func TestMCPLongPrompts(t *testing.T) {
	t.Parallel()
	client := newMCPClient(t, server.Config{}, server.MCPConfig{Tier: "smart", Model: newStubModel(t).model()}, "probe")
	var ids []string
	for _, title := range strings.Fields("a b c d e") {
		ids = append(ids, client.store(t, title, object{"content": strings.Repeat("x", 15_000)}))
	}
	client.wantError(t, "the memories are too long for the language model (75015 bytes, limit: 65536): choose fewer, or pass a summary",
		"memory_consolidate", object{"ids": ids, "title": "all"})
	if got := client.call(t, "memory_session_start", object{"format": "json"}); got["count"] != 5.0 || got["summary"] == nil {
		t.Errorf("session: %v memories, summary %v", got["count"], got["summary"])
	}
}

// TestMCPConsolidationKeepsSources turns the archive off, which must not affect the sources of a summary.
func TestMCPConsolidationKeepsSources(t *testing.T) {
	t.Parallel()
	for summary, listed := range map[string]float64{"": 2, "by the client": 0} {
		client := newMCPClient(t, server.Config{DiscardExpired: true}, server.MCPConfig{Tier: "smart", Model: newStubModel(t).model()}, "probe")
		ids := []string{client.store(t, "a", object{"content": "every fact"}), client.store(t, "b", object{"content": "every fact"})}
		client.call(t, "memory_consolidate", object{"ids": ids, "title": "all", "summary": summary})
		if got := client.call(t, "memory_archive_stats", nil); got["archived_total"] != listed {
			t.Errorf("summary %q: archive %v, want %v memories", summary, got, listed)
		}
		for _, id := range ids {
			client.call(t, "memory_archive_restore", object{"id": id})
			if got := client.call(t, "memory_get", object{"id": id}); got["content"] != "every fact" {
				t.Errorf("summary %q: restored %v", summary, got)
			}
		}
	}
}

// TestConsolidatedSourcesAreRestoredOnPeer consolidates over HTTP on one node, and restores and purges on the other.
func TestConsolidatedSourcesAreRestoredOnPeer(t *testing.T) {
	t.Parallel()
	nodes := startAll(t, newCluster(t, 2, 2, patientTimeout))
	nodes[0].importMemories(t, memoryJSON("m-one", "content", "every fact"), memoryJSON("m-two"))
	nodes[0].postText(t, "/api/v1/consolidate", `{"ids":["m-one","m-two"],"title":"sum","summary":"s"}`).want(t, "consolidate", 201, nil)
	waitFor(t, convergenceTimeout, "the other node restores a source", func() bool {
		return nodes[1].post(t, "/api/v1/archive/m-one/restore", nil).status == http.StatusOK
	})
	if got := waitForSameState(t, nodes...)["m-one"]; !strings.Contains(got, "every fact") {
		t.Errorf("restored %q", got)
	}
	nodes[0].call(t, http.MethodDelete, "/api/v1/archive", "", nil, nil).want(t, "purge", 200, nil)
	nodes[0].post(t, "/api/v1/archive/m-two/restore", nil).want(t, "restore after the purge", 404, nil)
}
