package transfer_test

import (
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/service"
	"chaosctl/server/internal/store/sqlite"
	"chaosctl/server/internal/transfer"
)

// openDatabase opens a new database until the end of the test.
func openDatabase(t *testing.T) *service.Service {
	t.Helper()
	database, err := sqlite.Open(t.Context(), filepath.Join(t.TempDir(), "m.db"), sqlite.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := database.Close(); err != nil {
			t.Error(err)
		}
	})
	clock := memory.NewClock(time.Now)
	return service.New(database, clock, nil, service.DefaultOptions(), slog.New(slog.DiscardHandler))
}

// exportFile is a parsed export.
type exportFile struct {
	Memories []memory.Memory
	Links    []memory.Link
	Count    int
}

func exportAll(t *testing.T, from *service.Service) (parsed exportFile, text string) {
	t.Helper()
	var b strings.Builder
	if err := transfer.WriteExport(t.Context(), from, &b); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal([]byte(b.String()), &parsed); err != nil {
		t.Fatalf("%v in %s", err, b.String())
	}
	return parsed, b.String()
}

// exportText returns memories and links in the format of an export.
func exportText(t *testing.T, memories []memory.Memory, links ...memory.Link) string {
	t.Helper()
	text, err := json.Marshal(map[string]any{"memories": memories, "links": links})
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// newMemory returns a memory of agent ann in namespace n.
func newMemory(id, content, updatedAt string) memory.Memory {
	return memory.Memory{
		ID: id, Tier: memory.TierLong, Namespace: "n", Title: "title of " + id, Content: content, Tags: []string{}, Priority: 5, Confidence: 1,
		Source: "import", CreatedAt: "2024-01-01T00:00:00+00:00", UpdatedAt: updatedAt, Metadata: json.RawMessage(`{"agent_id":"ann"}`),
	}
}

func newMemories(n int) []memory.Memory {
	memories := make([]memory.Memory, n)
	for i := range memories {
		memories[i] = newMemory(fmt.Sprintf("row-%06d", i), "content", "2024-01-01T00:00:00+00:00")
	}
	return memories
}

// importText imports an export and keeps its agent ids.
func importText(t *testing.T, to *service.Service, text string) transfer.ImportResult {
	t.Helper()
	result, err := transfer.Import(t.Context(), to, strings.NewReader(text), transfer.ImportOptions{AgentID: "bob", TrustSource: true})
	if err != nil {
		t.Fatal(err)
	}
	return result
}

// TestImportInBatches imports several batches, links between memories of different batches, and links of a memory whose
// id was deleted.
func TestImportInBatches(t *testing.T) {
	t.Parallel()
	database := openDatabase(t)
	memories := newMemories(2500)
	if result := importText(t, database, exportText(t, memories[:1])); result.Imported != 1 {
		t.Fatal(result)
	}
	if _, err := database.Delete(t.Context(), memories[0].ID, "bob"); err != nil {
		t.Fatal(err)
	}
	links := []memory.Link{
		{SourceID: memories[2499].ID, TargetID: memories[0].ID, Relation: "supersedes", CreatedAt: "x"},
		{SourceID: memories[1].ID, TargetID: memories[1500].ID, Relation: "related_to", CreatedAt: "x"},
		{SourceID: memories[1].ID, TargetID: "missing", Relation: "related_to", CreatedAt: "x"},
	}
	result := importText(t, database, exportText(t, memories, links...))
	if want := []string{"link from row-000001 to missing: there is no memory missing"}; result.Imported != 2500 || !slices.Equal(result.Errors(), want) {
		t.Fatalf("imported %d, errors %q", result.Imported, result.Errors())
	}
	exported, text := exportAll(t, database)
	if len(exported.Memories) != 2500 || exported.Count != 2500 || len(exported.Links) != 2 {
		t.Fatalf("%d memories, count %d, %d links", len(exported.Memories), exported.Count, len(exported.Links))
	}
	if exported.Links[0].SourceID != memories[2499].ID {
		slices.Reverse(exported.Links)
	}
	if id := exported.Links[0].TargetID; id != memories[0].ID {
		t.Errorf("the link leads to %q", id)
	}

	// An import into another database and a second export give the same memories.
	other := openDatabase(t)
	importText(t, other, text)
	again, _ := exportAll(t, other)
	byID := func(a, b memory.Memory) int { return strings.Compare(a.ID, b.ID) }
	slices.SortFunc(exported.Memories, byID)
	slices.SortFunc(again.Memories, byID)
	if diff := cmp.Diff(exported.Memories, again.Memories); diff != "" || len(again.Links) != 2 {
		t.Errorf("%d links; memories (-want +got):\n%s", len(again.Links), diff)
	}
}

// TestMalformedExportImportsNothing has a malformed memory at the end of the second batch.
func TestMalformedExportImportsNothing(t *testing.T) {
	t.Parallel()
	database := openDatabase(t)
	text := exportText(t, newMemories(1500))
	last := strings.LastIndex(text, `"title"`)
	text = text[:last] + `"no":` + text[last+len(`"title":`):]
	_, err := transfer.Import(t.Context(), database, strings.NewReader(text), transfer.ImportOptions{AgentID: "bob"})
	if err == nil || err.Error() != "memory 1500 of the export: missing field `title`" {
		t.Errorf("got %v", err)
	}
	if exported, _ := exportAll(t, database); exported.Count != 0 {
		t.Errorf("%d memories were imported", exported.Count)
	}
}

// TestImportHugeNumber imports a number that most programs cannot read.
func TestImportHugeNumber(t *testing.T) {
	t.Parallel()
	database := openDatabase(t)
	m := newMemory("huge", "content", "2024-01-01T00:00:00+00:00")
	m.Metadata = json.RawMessage(`{"agent_id":"ann","x":"HERE"}`)
	text := strings.Replace(exportText(t, []memory.Memory{m}), `"HERE"`, "1e400", 1)
	if result := importText(t, database, text); result.Imported != 1 {
		t.Fatalf("imported %+v", result)
	}
	if got, err := database.Get(t.Context(), "huge"); err != nil || string(got.Metadata) != `{"agent_id":"ann","x":"1e400"}` {
		t.Errorf("metadata %s, %v", got.Metadata, err)
	}
}

// TestImportInputs reads a pipe that exceeds the memory buffer, a file from its current offset, and a broken pipe.
func TestImportInputs(t *testing.T) {
	t.Parallel()
	database := openDatabase(t)
	options := transfer.ImportOptions{AgentID: "bob", TrustSource: true}
	memories := newMemories(3)
	text := exportText(t, memories[:2])
	large := text[:len(text)-1] + `,"more":"` + strings.Repeat("x", 17<<20) + `"}`
	in, out := io.Pipe()
	go func() {
		_, err := io.WriteString(out, large)
		out.CloseWithError(err)
	}()
	if result, err := transfer.Import(t.Context(), database, in, options); err != nil || result.Imported != 2 {
		t.Errorf("pipe: %+v, %v", result, err)
	}
	path := filepath.Join(t.TempDir(), "export")
	if err := os.WriteFile(path, []byte("a first line\n"+exportText(t, memories[2:])), 0o600); err != nil {
		t.Fatal(err)
	}
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if _, err := file.Seek(int64(len("a first line\n")), io.SeekStart); err != nil {
		t.Fatal(err)
	}
	if result, err := transfer.Import(t.Context(), database, file, options); err != nil || result.Imported != 1 {
		t.Errorf("file: %+v, %v", result, err)
	}
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		t.Errorf("the import closed the caller's file: %v", err)
	}
	in, out = io.Pipe()
	out.CloseWithError(io.ErrClosedPipe)
	if _, err := transfer.Import(t.Context(), database, in, options); err == nil || !strings.HasPrefix(err.Error(), "reading the export: ") {
		t.Errorf("broken pipe: %v", err)
	}
}

// TestImportReplacesAgents imports an untrusted export. The original agent ids stay in the metadata.
func TestImportReplacesAgents(t *testing.T) {
	t.Parallel()
	database := openDatabase(t)
	withMetadata := func(id, content, metadata string) memory.Memory {
		m := newMemory(id, content, "2024-01-01T00:00:00Z")
		m.Metadata = json.RawMessage(metadata)
		return m
	}
	text := exportText(t, []memory.Memory{
		withMetadata("1", "c", `{"agent_id":"ann","imported_from_agent_id":"eve","k":1}`),
		withMetadata("2", "c", `{"k":2}`),
		withMetadata("3", "c", `{"agent_id":"bob"}`),
		withMetadata("4", "", `{"agent_id":"bob"}`),
	})
	result, err := transfer.Import(t.Context(), database, strings.NewReader(text), transfer.ImportOptions{AgentID: "bob"})
	if result.Imported != 3 || result.Restamped != 1 || !slices.Equal(result.Errors(), []string{"4: content cannot be empty"}) || err != nil {
		t.Errorf("%+v, %v", result, err)
	}
	exported, _ := exportAll(t, database)
	got := map[string]string{}
	for _, m := range exported.Memories {
		got[m.ID] = strings.Join(strings.Fields(string(m.Metadata)), "")
	}
	if diff := cmp.Diff(map[string]string{
		"1": `{"agent_id":"bob","imported_from_agent_id":"ann","k":1}`, "2": `{"agent_id":"bob","k":2}`, "3": `{"agent_id":"bob"}`,
	}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// TestImportConversations previews an import, and then runs it twice: the second run updates the same memories.
func TestImportConversations(t *testing.T) {
	t.Parallel()
	database := openDatabase(t)
	path := filepath.Join(t.TempDir(), "export.jsonl")
	var lines strings.Builder
	const many = 1100 // more than one batch
	for i := range many {
		fmt.Fprintf(&lines, `{"name":"talk %d","created_at":"2024-03-01T10:00:00Z","chat_messages":[{"sender":"human","text":"a"},{"sender":"assistant","text":"b"}]}`+"\n", i)
	}
	lines.WriteString(`{"name":"short","chat_messages":[{"sender":"human","text":"a"}]}` + "\n" + `{"name":"empty"}`)
	if err := os.WriteFile(path, []byte(lines.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	options := transfer.ConversationOptions{
		Format: "Claude", Path: path, Tier: memory.TierShort, Lifetimes: memory.DefaultLifetimes(), MinMessages: 2, AgentID: "bob",
	}
	result, err := transfer.PreviewConversations(t.Context(), database, options)
	if err != nil || len(result.Selected) != many || result.Found != many+1 || result.Namespace != "claude-export" || result.Imported != 0 {
		t.Fatalf("%d of %d, %d imported, %q, %v", len(result.Selected), result.Found, result.Imported, result.Namespace, err)
	}
	if exported, _ := exportAll(t, database); exported.Count != 0 {
		t.Errorf("the preview stored %d memories", exported.Count)
	}
	for range 2 {
		result, err = transfer.ImportConversations(t.Context(), database, options)
		if err != nil || result.Imported != many || result.Failed != 0 || result.Skipped != 0 {
			t.Fatalf("%d imported, %d failed, %d skipped, %v", result.Imported, result.Failed, result.Skipped, err)
		}
	}
	exported, _ := exportAll(t, database)
	if exported.Count != many {
		t.Fatalf("%d memories, want %d", exported.Count, many)
	}
	got := exported.Memories[0]
	if got.Content != "[user]: a\n[assistant]: b\n" || got.Tier != memory.TierShort || got.ExpiresAt == nil || got.Confidence != 0.8 ||
		got.Source != "mine-claude" || !slices.Equal(got.Tags, []string{"mine-claude"}) || got.CreatedAt != "2024-03-01T10:00:00Z" || got.AgentID() != "bob" {
		t.Errorf("%+v", got)
	}
	for _, invalid := range []transfer.ConversationOptions{
		{Format: "mbox", Path: path}, {Format: "claude", Path: path + "x"}, {Format: "chatgpt", Path: path}, {Format: "slack", Path: path},
	} {
		if _, err := transfer.ImportConversations(t.Context(), database, invalid); err == nil {
			t.Errorf("%+v is accepted", invalid)
		}
	}
}
