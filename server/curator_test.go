package server_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"chaosctl/server"
	"chaosctl/server/internal/curator"
	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/service"
)

// curatorModel simulates a language model. It finds a contradiction between two texts that both contain "claim".
type curatorModel struct {
	mu           sync.Mutex
	asked        map[string]int // number of questions by first word
	fails        bool
	beforeAnswer func(question string) // called before each answer; nil for none
}

func (m *curatorModel) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodGet {
		return
	}
	var body struct {
		Messages []struct{ Content string } `json:"messages"`
	}
	text, _ := io.ReadAll(r.Body)
	json.Unmarshal(text, &body)
	question := body.Messages[len(body.Messages)-1].Content
	kind, _, _ := strings.Cut(question, " ")
	m.mu.Lock()
	m.asked[kind]++
	fails, then := m.fails, m.beforeAnswer
	m.mu.Unlock()
	if fails {
		w.WriteHeader(http.StatusInternalServerError)
		return
	}
	if then != nil {
		then(question)
	}
	answer := map[string]string{"Tags": "alpha\nbeta", "Sum": "the model's summary of all of it", "Do": "no"}[kind]
	if kind == "Do" && strings.Count(question, "claim") >= 2 {
		answer = "yes"
	}
	said, _ := json.Marshal(map[string]any{"choices": []any{map[string]any{"message": map[string]any{"content": answer}}}})
	w.Write(said)
}

func (m *curatorModel) count(kind string) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.asked[kind]
}

func newCuratorModel(t *testing.T) (*curatorModel, server.ModelConfig) {
	t.Helper()
	m := &curatorModel{asked: map[string]int{}}
	s := httptest.NewServer(m)
	t.Cleanup(s.Close)
	return m, server.ModelConfig{URL: s.URL, Name: "m"}
}

func openWithMemories(t *testing.T, rows ...memory.Memory) *server.Database {
	t.Helper()
	d := openDatabase(t, filepath.Join(t.TempDir(), "m.db"))
	importAll(t, d, rows...)
	return d
}

func importAll(t *testing.T, d *server.Database, rows ...memory.Memory) {
	t.Helper()
	done, err := d.Import(t.Context(), service.ImportRequest{Memories: rows})
	if err != nil || done.Count != len(rows) {
		t.Fatalf("imported %d of %d: %v %v", done.Count, len(rows), done.Errors, err)
	}
}

// newMemory returns a memory that the curator considers.
func newMemory(id, content string, change func(*memory.Memory)) memory.Memory {
	at := memory.FormatTime(time.Now().Add(-time.Hour).Truncate(time.Second))
	m := memory.Memory{
		ID: id, Tier: memory.TierMid, Namespace: "n", Title: "title of " + id, Content: content, Tags: []string{"of-" + id}, Priority: 5, Confidence: 1,
		Source: "api", CreatedAt: at, UpdatedAt: at, Metadata: json.RawMessage(`{"agent_id":"ann"}`),
	}
	if change != nil {
		change(&m)
	}
	return m
}

// longText returns a text of distinct words that is long enough for the curator.
func longText(word string) string {
	var all []string
	for i := range 8 {
		all = append(all, fmt.Sprint(word, i))
	}
	return strings.Join(all, " ") + strings.Repeat(" ", 50) + "."
}

// runCurator runs one cycle, by default without a language model.
func runCurator(t *testing.T, d *server.Database, c curator.Options, model ...server.ModelConfig) curator.Report {
	t.Helper()
	if c.MaxOps == 0 {
		c.MaxOps = 100
	}
	r, err := d.RunCurator(t.Context(), c, append(model, server.ModelConfig{})[0])
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// wantReport compares reports without their times.
func wantReport(t *testing.T, want, got curator.Report) {
	t.Helper()
	if diff := cmp.Diff(want, got, cmpopts.IgnoreFields(curator.Report{}, "StartedAt", "CompletedAt", "CycleDurationMS"),
		cmpopts.EquateEmpty()); diff != "" {
		t.Errorf("report (-want +got):\n%s", diff)
	}
}

// userMemories returns all memories outside the reserved namespaces, by id.
func userMemories(t *testing.T, d *server.Database) map[string]memory.Memory {
	t.Helper()
	e, err := d.Export(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	rows := map[string]memory.Memory{}
	if err := e.EachMemory(t.Context(), func(row memory.Memory) error {
		if !memory.IsReservedNamespace(row.Namespace) {
			rows[row.ID] = row
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return rows
}

// listNamespace returns the memories of a namespace, newest first.
func listNamespace(t *testing.T, d *server.Database, namespace string) []memory.Memory {
	t.Helper()
	rows, err := d.List(t.Context(), service.Query{Namespace: &namespace, Limit: 1000})
	if err != nil {
		t.Fatal(err)
	}
	slices.SortFunc(rows, func(a, b memory.Memory) int { return strings.Compare(b.CreatedAt, a.CreatedAt) })
	return rows
}

func metadataOf(t *testing.T, m memory.Memory) map[string]any {
	t.Helper()
	var out map[string]any
	if err := json.Unmarshal(m.Metadata, &out); err != nil {
		t.Fatal(err)
	}
	return out
}

func getMemory(t *testing.T, d *server.Database, id string) memory.Memory {
	t.Helper()
	row, err := d.Get(t.Context(), id)
	if err != nil {
		t.Fatal(err)
	}
	return row
}

// TestCuratorWithoutModel checks that a cycle only counts memories and reports the missing model once.
func TestCuratorWithoutModel(t *testing.T) {
	t.Parallel()
	d := openWithMemories(t,
		newMemory("a", longText("x"), nil),
		newMemory("twin", longText("x"), func(m *memory.Memory) { m.Tier = memory.TierLong }),
		newMemory("fleeting", longText("y"), func(m *memory.Memory) { m.Tier = memory.TierShort }),
		newMemory("small", "small", nil),
		newMemory("own", longText("z"), func(m *memory.Memory) { m.Namespace = "_own" }),
		newMemory("tagged", longText("w"), func(m *memory.Memory) { m.Metadata = json.RawMessage(`{"auto_tags":["x"]}`) }),
		newMemory("untagged", longText("v"), func(m *memory.Memory) { m.Namespace, m.Metadata = "other", json.RawMessage(`{"auto_tags":[]}`) }),
	)
	before := userMemories(t, d)
	want := curator.Report{MemoriesScanned: 6, MemoriesEligible: 3, Errors: []string{"no LLM client configured"}}
	wantReport(t, want, runCurator(t, d, curator.Options{}))
	want.DryRun = true
	wantReport(t, want, runCurator(t, d, curator.Options{DryRun: true}))
	for _, test := range []struct {
		include, exclude []string
		want             int
	}{{[]string{"other"}, nil, 1}, {nil, []string{"n"}, 1}, {[]string{"n", "other"}, []string{"other"}, 2}, {[]string{"none"}, nil, 0}} {
		if got := runCurator(t, d, curator.Options{Include: test.include, Exclude: test.exclude}).MemoriesEligible; got != test.want {
			t.Errorf("include %v, exclude %v: %d eligible, want %d", test.include, test.exclude, got, test.want)
		}
	}
	if got := runCurator(t, d, curator.Options{MaxOps: 1}); len(got.Errors) != 1 || got.MemoriesScanned != 5 {
		t.Errorf("with max_ops: %+v", got)
	}
	text, err := json.Marshal(runCurator(t, d, curator.Options{}))
	if err != nil || strings.Contains(string(text), "null") {
		t.Errorf("report %s, %v", text, err)
	}
	if diff := cmp.Diff(before, userMemories(t, d)); diff != "" {
		t.Errorf("memories changed (-before +after):\n%s", diff)
	}
	if own := append(listNamespace(t, d, memory.ReportsNamespace), listNamespace(t, d, memory.RollbackNamespace)...); len(own) != 0 {
		t.Errorf("the curator wrote %v", own)
	}
	unreachable := server.ModelConfig{URL: refusingURL(t), Name: "m"}
	wantReport(t, curator.Report{MemoriesScanned: 6, MemoriesEligible: 3, Errors: []string{"no LLM client configured"}},
		runCurator(t, d, curator.Options{}, unreachable))
}

// TestCuratorTags checks that a cycle writes tags and contradictions together and keeps other metadata.
func TestCuratorTags(t *testing.T) {
	t.Parallel()
	fake, model := newCuratorModel(t)
	d := openWithMemories(t,
		newMemory("a", longText("x")+" claim", func(m *memory.Memory) {
			m.Metadata = json.RawMessage(`{"agent_id":"ann","mine":1,"grants":{"bob":"write"}}`)
		}),
		newMemory("b", longText("y")+" claim", func(m *memory.Memory) { m.Confidence = 0.5 }),
		newMemory("c", longText("z"), func(m *memory.Memory) { m.Namespace = "alone" }),
	)
	want := curator.Report{MemoriesScanned: 3, MemoriesEligible: 3, AutoTagged: 3, ContradictionsFound: 2, OperationsAttempted: 3}
	dry := want
	dry.DryRun = true
	wantReport(t, dry, runCurator(t, d, curator.Options{DryRun: true}, model))
	if metadataOf(t, getMemory(t, d, "a"))["auto_tags"] != nil || len(listNamespace(t, d, memory.ReportsNamespace)) != 0 {
		t.Error("a dry run wrote something")
	}
	wantReport(t, want, runCurator(t, d, curator.Options{}, model))
	if n := fake.count("Do"); n != 2 { // one per run and pair
		t.Errorf("%d questions about contradictions, want 2", n)
	}
	got := metadataOf(t, getMemory(t, d, "a"))
	delete(got, "curated_at")
	if diff := cmp.Diff(map[string]any{
		"agent_id": "ann", "mine": 1.0, "grants": map[string]any{"bob": "write"},
		"auto_tags": []any{"alpha", "beta"}, "confirmed_contradictions": []any{"b"},
	}, got); diff != "" {
		t.Errorf("metadata (-want +got):\n%s", diff)
	}
	wantReport(t, curator.Report{MemoriesScanned: 4}, runCurator(t, d, curator.Options{}, model)) // including the curator's report

	reports := listNamespace(t, d, memory.ReportsNamespace)
	if len(reports) != 2 {
		t.Fatalf("%d reports", len(reports))
	}
	report := reports[1]
	if report.Tier != memory.TierMid || report.ExpiresAt != nil || report.Priority != 2 || report.Source != memory.SourceCurator ||
		!slices.Equal(report.Tags, []string{"_curator", "_report"}) || !strings.HasPrefix(report.Title, "curator cycle @ 20") || report.AgentID() != "ai:curator" {
		t.Errorf("report %+v", report)
	}
	var content map[string]any
	if err := json.Unmarshal([]byte(report.Content), &content); err != nil {
		t.Fatal(err)
	}
	for _, key := range []string{
		"cycle_ts", "cycle_duration_ms", "auto_tagged", "contradictions_found", "clusters_formed", "memories_consolidated",
		"memories_forgotten", "priority_adjustments", "rollback_entries_written", "errors_total", "operations_attempted",
	} {
		if content[key] == nil {
			t.Errorf("the report has no %s", key)
		}
	}
	if content["auto_tagged"] != 3.0 {
		t.Errorf("report %v", content)
	}
}

// similarMemories returns two memories with similar content in different tiers, and a third that differs.
func similarMemories() []memory.Memory {
	const common = "the deployment pipeline builds images pushes them and restarts every replica one after another"
	return []memory.Memory{
		newMemory("a", common+" slowly. First thing.", func(m *memory.Memory) { m.Priority = 7 }),
		newMemory("b", common+" gently. First thing.", func(m *memory.Memory) {
			m.Tier, m.AccessCount, m.Metadata = memory.TierLong, 3, json.RawMessage(`{"agent_id":"bob"}`)
		}),
		newMemory("c", longText("z"), nil),
	}
}

// TestCuratorConsolidates merges two memories, with and without a model, and rolls the merge back.
func TestCuratorConsolidates(t *testing.T) {
	t.Parallel()
	for _, with := range []string{"model", "passes"} {
		t.Run(with, func(t *testing.T) {
			t.Parallel()
			d := openWithMemories(t, similarMemories()...)
			if _, err := d.Link(t.Context(), "a", "b", memory.RelationRelatedTo, ""); err != nil {
				t.Fatal(err)
			}
			before := userMemories(t, d)
			c := curator.Options{Passes: []curator.Pass{curator.PassClusters}}
			var model server.ModelConfig
			summary := "the deployment pipeline builds images pushes them and restarts every replica one after another slowly. First thing.\n" +
				"the deployment pipeline builds images pushes them and restarts every replica one after another gently."
			want := curator.Report{MemoriesScanned: 3, MemoriesEligible: 3}
			if with == "model" {
				_, model = newCuratorModel(t)
				summary, want.AutoTagged, want.OperationsAttempted = "the model's summary of all of it", 3, 3
			}
			want.Autonomy.ClustersFormed, want.Autonomy.MemoriesConsolidated = 1, 2
			dry := want
			dry.DryRun, c.DryRun = true, true
			wantReport(t, dry, runCurator(t, d, c, model))
			if diff := cmp.Diff(before, userMemories(t, d)); diff != "" {
				t.Fatalf("a dry run changed memories (-before +after):\n%s", diff)
			}
			want.Autonomy.RollbackEntriesWritten, c.DryRun = 1, false
			wantReport(t, want, runCurator(t, d, c, model))
			rows := userMemories(t, d)
			delete(rows, "c")
			if len(rows) != 1 {
				t.Fatalf("remaining memories: %v", rows)
			}
			for _, made := range rows {
				if made.Title != "[consolidated] title of a" || made.Content != summary || made.Tier != memory.TierLong || made.ExpiresAt != nil ||
					made.AgentID() != "ai:curator" || made.Source != memory.SourceCurator || made.Priority != 7 || !slices.Equal(made.Tags, []string{"of-a", "of-b"}) {
					t.Errorf("consolidated %+v", made)
				}
				if diff := cmp.Diff([]any{"a", "b"}, metadataOf(t, made)["derived_from"]); diff != "" {
					t.Errorf("derived_from (-want +got):\n%s", diff)
				}
			}
			if kept, err := d.ListArchive(t.Context(), nil, 10, 0); err != nil || len(kept) != 0 {
				t.Errorf("archive %v, %v", kept, err)
			}
			entry := listNamespace(t, d, memory.RollbackNamespace)[0]
			if entry.Tier != memory.TierLong || entry.Priority != 3 || !slices.Equal(entry.Tags, []string{"_curator", "_rollback", "consolidate"}) ||
				!strings.HasPrefix(entry.Title, "curator consolidate @ 20") || entry.Source != memory.SourceCurator ||
				string(entry.Metadata) != `{"action":"consolidate","agent_id":"ai:curator"}` {
				t.Errorf("entry %+v", entry)
			}
			for _, applied := range []bool{true, false} { // a second rollback does nothing
				if done, err := d.RollBack(t.Context(), entry.ID); err != nil || done.Applied != applied {
					t.Errorf("rollback: %+v, %v", done, err)
				}
			}
			after := userMemories(t, d)
			if with == "model" { // the model also tagged them
				for id, row := range after {
					row.Metadata, row.UpdatedAt = before[id].Metadata, before[id].UpdatedAt
					after[id] = row
				}
			}
			if diff := cmp.Diff(before, after); diff != "" {
				t.Errorf("after the rollback (-before +after):\n%s", diff)
			}
			if links, err := d.Links(t.Context(), "a"); err != nil || len(links) != 1 {
				t.Errorf("links %v, %v", links, err)
			}
			if got := getMemory(t, d, entry.ID); !got.IsRolledBack() {
				t.Errorf("tags %v", got.Tags)
			}
		})
	}
}

// TestCuratorConsolidatesAgain merges a consolidated memory under a free title, and rolls both merges back.
func TestCuratorConsolidatesAgain(t *testing.T) {
	t.Parallel()
	d := openWithMemories(t, similarMemories()...)
	first := userMemories(t, d)
	c := curator.Options{Passes: []curator.Pass{curator.PassClusters}}
	runCurator(t, d, c)
	more := similarMemories()[0]
	more.ID, more.Title = "d", "[consolidated] title of a (2)"
	other := newMemory("e", longText("q"), nil)
	importAll(t, d, more, other)
	got := runCurator(t, d, c)
	if got.Autonomy.MemoriesConsolidated != 2 || len(got.Errors) != 0 {
		t.Fatalf("report %+v", got)
	}
	if done, err := d.RollBackLast(t.Context(), 2); err != nil || done != 2 {
		t.Fatalf("rolled back %d entries, %v", done, err)
	}
	rows := userMemories(t, d)
	delete(rows, "d")
	delete(rows, "e")
	if diff := cmp.Diff(first, rows); diff != "" {
		t.Errorf("after the rollback (-before +after):\n%s", diff)
	}
}

// TestCuratorKeepsDistinctMemories has two memories with equal content that must not be merged.
func TestCuratorKeepsDistinctMemories(t *testing.T) {
	t.Parallel()
	same := longText("word")
	for name, change := range map[string]func(*memory.Memory){
		"namespace": func(m *memory.Memory) { m.Namespace = "elsewhere" },
		"scope":     func(m *memory.Memory) { m.Metadata = json.RawMessage(`{"scope":"collective"}`) },
		"grants":    func(m *memory.Memory) { m.Metadata = json.RawMessage(`{"agent_id":"ann","grants":{"bob":"admin"}}`) },
		"policy": func(m *memory.Memory) {
			m.Metadata = json.RawMessage(`{"governance":{"write":"owner","promote":"any","delete":"any","approver":"human"}}`)
		},
		"contradiction": func(m *memory.Memory) { m.Metadata = json.RawMessage(`{"confirmed_contradictions":["a"]}`) },
		"tier":          func(m *memory.Memory) { m.Tier = memory.TierShort },
		"metadata": func(m *memory.Memory) {
			m.Metadata, _ = json.Marshal(map[string]string{"x": strings.Repeat("x", 65_000)})
		},
	} {
		d := openWithMemories(t, newMemory("a", same, nil), newMemory("b", same, change))
		if got := runCurator(t, d, curator.Options{Passes: []curator.Pass{curator.PassDedupe, curator.PassClusters}}); got.Autonomy.ClustersFormed != 0 {
			t.Errorf("%s: %+v", name, got)
		}
	}
	d := openWithMemories(t, newMemory("a", same, nil), newMemory("b", same, nil), newMemory("rules", same, nil))
	if _, err := d.SetStandard(t.Context(), service.StandardDraft{Namespace: "any", MemoryID: "rules", Caller: "ann"}); err != nil {
		t.Fatal(err)
	}
	got := runCurator(t, d, curator.Options{Passes: []curator.Pass{curator.PassDedupe}})
	if got.Autonomy.MemoriesConsolidated != 0 || len(got.Autonomy.Errors) != 1 || !strings.Contains(got.Autonomy.Errors[0], "standard of a namespace") ||
		!slices.Equal(got.Errors, got.Autonomy.Errors) || len(userMemories(t, d)) != 3 {
		t.Errorf("namespace standard: %+v", got)
	}
}

// TestCuratorForgetsContradicted removes the older of two contradicting memories, and rolls that back.
func TestCuratorForgetsContradicted(t *testing.T) {
	t.Parallel()
	_, model := newCuratorModel(t)
	at := memory.FormatTime(time.Now().Add(-2 * time.Hour))
	d := openWithMemories(t,
		newMemory("old", longText("x")+" claim", func(m *memory.Memory) { m.CreatedAt, m.UpdatedAt = at, at }),
		newMemory("new", longText("y")+" claim", nil),
	)
	got := runCurator(t, d, curator.Options{}, model)
	if got.ContradictionsFound != 2 || got.Autonomy.MemoriesForgotten != 1 || got.Autonomy.RollbackEntriesWritten != 1 || len(got.Errors) != 0 {
		t.Fatalf("report %+v", got)
	}
	rows := userMemories(t, d)
	if _, is := rows["new"]; len(rows) != 1 || !is {
		t.Fatalf("remaining memories: %v", rows)
	}
	if left := metadataOf(t, rows["new"])["confirmed_contradictions"]; left != nil { // no longer lists removed memories
		t.Errorf("the memory still lists contradictions: %v", left)
	}
	entry := listNamespace(t, d, memory.RollbackNamespace)[0]
	if done, err := d.RollBack(t.Context(), entry.ID); err != nil || !done.Applied {
		t.Errorf("rollback: %+v, %v", done, err)
	}
	if back := getMemory(t, d, "old"); back.CreatedAt != at || back.AgentID() != "ann" {
		t.Errorf("restored %+v", back)
	}
}

// TestCuratorForgetConditions checks that a contradicting memory wins only if it is newer and not less certain.
func TestCuratorForgetConditions(t *testing.T) {
	t.Parallel()
	names := func(m *memory.Memory) { m.Metadata = json.RawMessage(`{"confirmed_contradictions":["b"]}`) }
	for name, change := range map[string]func(*memory.Memory){
		"older": func(m *memory.Memory) {
			m.CreatedAt, m.UpdatedAt = "2020-01-01T00:00:00+00:00", "2020-01-01T00:00:00+00:00"
		},
		"less certain": func(m *memory.Memory) { m.UpdatedAt, m.Confidence = memory.FormatTime(time.Now()), 0.5 },
		"curated": func(m *memory.Memory) {
			m.UpdatedAt, m.Metadata = memory.FormatTime(time.Now()), json.RawMessage(`{"curated_at":"`+memory.FormatTime(time.Now())+`"}`)
		},
	} {
		d := openWithMemories(t, newMemory("a", longText("x"), names), newMemory("b", longText("y"), change))
		if got := runCurator(t, d, curator.Options{Passes: []curator.Pass{curator.PassForget}}); got.Autonomy.MemoriesForgotten != 0 || len(got.Errors) != 0 {
			t.Errorf("%s: %+v", name, got)
		}
	}
	d := openWithMemories(t, newMemory("a", longText("x"), names), newMemory("b", longText("y"), func(m *memory.Memory) { m.UpdatedAt = memory.FormatTime(time.Now()) }))
	if got := runCurator(t, d, curator.Options{Passes: []curator.Pass{curator.PassForget}}); got.Autonomy.MemoriesForgotten != 1 {
		t.Errorf("superseded: %+v", got)
	}
}

// TestCuratorPriority raises the priority of used memories and lowers that of unused ones, by one step and not in
// each cycle.
func TestCuratorPriority(t *testing.T) {
	t.Parallel()
	ago := func(days float64) string {
		return memory.FormatTime(time.Now().Add(-time.Duration(days * 24 * float64(time.Hour))))
	}
	used := func(count int64, last string, priority int32) func(*memory.Memory) {
		return func(m *memory.Memory) { m.AccessCount, m.LastAccessedAt, m.Priority = count, &last, priority }
	}
	unused := func(created string, priority int32) func(*memory.Memory) {
		return func(m *memory.Memory) { m.CreatedAt, m.Priority = created, priority }
	}
	want := map[string]int32{}
	var rows []memory.Memory
	for i, test := range []struct {
		change func(*memory.Memory)
		want   int32
	}{
		{used(10, ago(6.9), 5), 6},
		{used(10, ago(7.1), 5), 5},
		{used(9, ago(1), 5), 5},
		{used(99, ago(1), 10), 10},
		{unused(ago(30.1), 5), 4},
		{unused(ago(29.9), 5), 5},
		{unused(ago(99), 1), 1},
	} {
		id := fmt.Sprint("row", i)
		rows, want[id] = append(rows, newMemory(id, longText(fmt.Sprint("w", i, "w")), test.change)), test.want
	}
	d := openWithMemories(t, rows...)
	c := curator.Options{Passes: []curator.Pass{curator.PassPriority}}
	got := runCurator(t, d, c)
	if got.Autonomy.PriorityAdjustments != 2 || got.Autonomy.RollbackEntriesWritten != 2 || len(got.Errors) != 0 {
		t.Errorf("report %+v", got)
	}
	again := runCurator(t, d, c)
	if again.Autonomy.PriorityAdjustments != 0 {
		t.Errorf("second cycle: %+v", again)
	}
	priorities := map[string]int32{}
	for id, row := range userMemories(t, d) {
		priorities[id] = row.Priority
	}
	if diff := cmp.Diff(want, priorities); diff != "" {
		t.Errorf("priorities (-want +got):\n%s", diff)
	}
	// Each call rolls back the newest entry that is left.
	for _, left := range []int{1, 1, 0} {
		if done, err := d.RollBackLast(t.Context(), 1); err != nil || done != left {
			t.Errorf("rolled back %d entries, %v, want %d", done, err, left)
		}
	}
	if a, b := getMemory(t, d, "row0"), getMemory(t, d, "row4"); a.Priority != 5 || b.Priority != 5 {
		t.Errorf("priorities %d and %d, want 5", a.Priority, b.Priority)
	}
}

// TestCuratorMaxOps limits all operations of a cycle together. The next cycle does the rest.
func TestCuratorMaxOps(t *testing.T) {
	t.Parallel()
	_, model := newCuratorModel(t)
	d := openWithMemories(t, newMemory("a", longText("x"), nil), newMemory("b", longText("x"), nil), newMemory("c", longText("y"), nil), newMemory("d", longText("y"), nil))
	want := curator.Report{MemoriesScanned: 4, MemoriesEligible: 4, AutoTagged: 3, OperationsAttempted: 3, OperationsSkipped: 1}
	want.Autonomy.Errors = []string{"max_ops=3 reached: 2 operations of the passes were skipped"}
	want.Errors = want.Autonomy.Errors
	wantReport(t, want, runCurator(t, d, curator.Options{MaxOps: 3}, model))
	next := runCurator(t, d, curator.Options{MaxOps: 3}, model)
	if next.OperationsAttempted != 1 || next.Autonomy.MemoriesConsolidated != 4 {
		t.Errorf("next cycle: %+v", next)
	}
	small := runCurator(t, d, curator.Options{Passes: []curator.Pass{curator.PassDedupe}, MaxOps: 1})
	if len(small.Errors) != 1 || small.Errors[0] != "collect_candidates truncated at cap=4 per tier; consider raising max_ops_per_cycle or paginating across cycles" {
		t.Errorf("truncated: %q", small.Errors)
	}
}

// TestCuratorConcurrentUpdate updates a memory while the model summarizes it. The curator must not merge it.
func TestCuratorConcurrentUpdate(t *testing.T) {
	t.Parallel()
	fake, model := newCuratorModel(t)
	d := openWithMemories(t, similarMemories()...)
	changed := "this content differs from before and must survive the cycle of the curator"
	fake.beforeAnswer = func(question string) {
		if strings.HasPrefix(question, "Sum") {
			if _, err := d.Update(context.WithoutCancel(t.Context()), "a", memory.Patch{Content: &changed}, "ann"); err != nil {
				t.Error(err)
			}
		}
	}
	got := runCurator(t, d, curator.Options{}, model)
	if got.Autonomy.MemoriesConsolidated != 0 || len(got.Errors) != 1 || !strings.Contains(got.Errors[0], "it changed during the cycle") {
		t.Errorf("report %+v", got)
	}
	if rows := userMemories(t, d); len(rows) != 3 || rows["a"].Content != changed {
		t.Errorf("rows %v", rows)
	}
}

func TestCuratorObeysPolicies(t *testing.T) {
	t.Parallel()
	d := openWithMemories(t, append(similarMemories(), newMemory("rules", "rules", func(m *memory.Memory) { m.Namespace = "policies" }))...)
	_, err := d.SetStandard(t.Context(), service.StandardDraft{
		Namespace: "n", MemoryID: "rules", Caller: "ann",
		Governance: json.RawMessage(`{"write":"any","promote":"any","delete":"approve","approver":"human"}`),
	})
	if err != nil {
		t.Fatal(err)
	}
	got := runCurator(t, d, curator.Options{Passes: curator.Passes()})
	if len(got.Errors) != 1 || !strings.Contains(got.Errors[0], "cannot wait for approval") || len(userMemories(t, d)) != 4 {
		t.Errorf("report %+v", got)
	}
}

// TestCuratorWithFailingModel stops asking the model after a few failures. Passes without a model still run.
func TestCuratorWithFailingModel(t *testing.T) {
	t.Parallel()
	fake, model := newCuratorModel(t)
	fake.fails = true
	d := openWithMemories(t, newMemory("a", longText("x"), nil), newMemory("b", longText("x"), nil), newMemory("c", longText("y"), nil), newMemory("d", longText("z"), nil))
	got := runCurator(t, d, curator.Options{}, model)
	if n := fake.count("Tags") + fake.count("Do") + fake.count("Sum"); n > 4 || got.AutoTagged != 0 || got.Autonomy.MemoriesConsolidated != 2 {
		t.Errorf("%d questions, %+v", n, got)
	}
	if last := got.Errors[len(got.Errors)-1]; !strings.Contains(last, "this cycle stops using it") {
		t.Errorf("errors %q", got.Errors)
	}
}

// TestCuratorWithLongContents merges memories that are too long for the model. The curator must combine them itself.
func TestCuratorWithLongContents(t *testing.T) {
	t.Parallel()
	fake, model := newCuratorModel(t)
	content := longText("word") + " " + strings.Repeat("and so on, ", 2000)
	d := openWithMemories(t, newMemory("a", content+"first.", nil), newMemory("b", content+"last.", nil))
	if got := runCurator(t, d, curator.Options{}, model); got.Autonomy.MemoriesConsolidated != 2 || fake.count("Sum") != 0 {
		t.Errorf("%d questions, %+v", fake.count("Sum"), got)
	}
	for _, made := range userMemories(t, d) {
		if !strings.Contains(made.Content, "first.") || !strings.Contains(made.Content, "last.") {
			t.Errorf("consolidated %.40q of %d bytes", made.Content, len(made.Content))
		}
	}
}

// TestCuratorIsReplicated runs the curator on the database of one of two nodes. The other node receives the merge and
// its rollback.
func TestCuratorIsReplicated(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 2, 2, patientTimeout)
	a, b := nodes[0], nodes[1]
	a.start(t)
	b.start(t)
	d := openDatabase(t, a.config.DB)
	importAll(t, d, similarMemories()...)
	waitForMemories(t, convergenceTimeout, 3, a, b)
	runCurator(t, d, curator.Options{Passes: []curator.Pass{curator.PassClusters}})
	waitForMemories(t, convergenceTimeout, 2, a, b) // the merged one and the one that differs
	if done, err := d.RollBackLast(t.Context(), 1); err != nil || done != 1 {
		t.Fatalf("rolled back %d entries, %v", done, err)
	}
	waitForMemories(t, convergenceTimeout, 3, a, b)
	rows := b.memories(t)
	for _, id := range []string{"a", "b", "c"} {
		if rows[id] == "" {
			t.Errorf("the other node lacks %s: %v", id, rows)
		}
	}
}
