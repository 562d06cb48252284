package cli_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// writeFile creates a file and returns its path.
func (d *testDir) writeFile(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(d.path, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// TestExportImport pipes an export to another database.
func TestExportImport(t *testing.T) {
	t.Parallel()
	d := newTestDir(t)
	a, b := d.store(t, "one", "--agent-id", "ann", "--tags", "x,y"), d.store(t, "two <&> é", "--agent-id", "ann")
	d.runJSON(t, "link", a, b)
	exported := d.run(t, "export")
	if exported.exit != 0 || !strings.HasPrefix(exported.out, "{\n  \"memories\": [\n    {\n      \"") || !strings.HasSuffix(exported.out, "\n}\n") {
		t.Fatalf("%+v", exported)
	}
	if !strings.Contains(exported.out, "two <&> é") {
		t.Errorf("a title is escaped in %s", exported.out)
	}
	d.expectError(t, 2, "error: unexpected argument 'x' found", "export", "x")
	d.expectError(t, 2, "error: unexpected argument 'x' found", "import", "x")
	got := d.runWithInput(t, exported.out, "--db", "other.db", "import", "--agent-id", "bob")
	if diff := cmp.Diff(result{out: "imported: 2 (restamped agent_id on 2)\n"}, got, cmp.AllowUnexported(result{})); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	read := d.runJSON(t, "--db", "other.db", "get", a)
	if m := read["memory"].(map[string]any)["metadata"]; !cmp.Equal(m, map[string]any{"agent_id": "bob", "imported_from_agent_id": "ann"}) || len(read["links"].([]any)) != 1 {
		t.Errorf("%v", read)
	}
	if got := d.runWithInput(t, exported.out[:len(exported.out)/2], "--db", "other.db", "import"); got.exit != 1 || got.out != "" || !strings.HasPrefix(got.err, "Error: ") {
		t.Errorf("truncated export: %+v", got)
	}
}

const oneDropped = "Error: 1 of the memories and links could not be stored; all others are stored\n"

// TestImportInvalidMemory checks that an invalid memory is reported and does not stop the others.
func TestImportInvalidMemory(t *testing.T) {
	t.Parallel()
	const text = `{"memories":[{"id":"bad","tier":"long","namespace":"n","title":"","content":"c","tags":[],"priority":5,"confidence":1,"source":"cli",` +
		`"access_count":0,"created_at":"2024-01-01T00:00:00Z","updated_at":"2024-01-01T00:00:00Z"},{"id":"good","tier":"long","namespace":"n","title":"t","content":"c",` +
		`"tags":[],"priority":5,"confidence":1,"source":"cli","access_count":0,"created_at":"2024-01-01T00:00:00Z","updated_at":"2024-01-01T00:00:00Z"}]}`
	d := newTestDir(t)
	got := d.runWithInput(t, text, "import", "--trust-source")
	want := result{
		exit: 1,
		out:  "imported: 1 (restamped agent_id on 0)\n",
		err:  "warning: --trust-source: agent_id from imported JSON was preserved as-is\n  bad: title cannot be empty\n" + oneDropped,
	}
	if diff := cmp.Diff(want, got, cmp.AllowUnexported(result{})); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	const line = `{"errors":["bad: title cannot be empty"],"imported":1,"restamped":0,"trusted_source":false}` + "\n"
	if got := d.runWithInput(t, text, "import", "--json"); got.exit != 1 || got.out != line || got.err != oneDropped {
		t.Errorf("%+v", got)
	}
}

// TestMineErrors checks that an invalid export stores nothing.
func TestMineErrors(t *testing.T) {
	t.Parallel()
	d := newTestDir(t)
	const good = `{"name":"n","chat_messages":[{"text":"a"},{"text":"b"},{"text":"c"}]}` + "\n"
	path := d.writeFile(t, "export.jsonl", good+"{nope\n")
	missing := filepath.Join(d.path, "missing")
	for _, test := range []struct {
		exit  int
		first string
		args  []string
	}{
		{1, "Error: invalid JSON on line 2", []string{path, "-f", "claude"}},
		{1, "Error: invalid JSON on line 2", []string{path, "-f", "claude", "--dry-run"}},
		{1, "Error: expected JSON array at top level", []string{path, "-f", "chatgpt"}},
		{1, "Error: Slack export path must be a directory: " + path, []string{path, "-f", "slack"}},
		{1, "Error: failed to read Claude export: " + missing, []string{missing, "-f", "claude"}},
		{1, "Error: invalid format: mbox (use claude, chatgpt, slack)", []string{path, "-f", "mbox"}},
		{1, "Error: invalid tier: eternal (use short, mid, long)", []string{path, "-f", "claude", "-t", "eternal"}},
		{2, "error: the following required arguments were not provided:", []string{path}},
		{2, "error: the following required arguments were not provided:", []string{"-f", "claude"}},
		{2, "error: unexpected argument 'more' found", []string{path, "more", "-f", "claude"}},
	} {
		d.expectError(t, test.exit, test.first, append([]string{"mine"}, test.args...)...)
	}
	if n := d.count(t); n != 0 {
		t.Errorf("%v memories were stored, want none", n)
	}
	if got := d.run(t, "mine", d.writeFile(t, "empty.jsonl", ""), "-f", "claude"); got.exit != 0 ||
		got.out != "Imported 0 memories from 0 conversations (skipped: 0, errors: 0)\nNamespace: claude-export, Tier: mid\n" {
		t.Errorf("%+v", got)
	}
	if got := d.run(t, "mine", d.writeFile(t, "bad.jsonl", good), "-f", "claude", "-n", "a namespace"); got.exit != 1 ||
		!strings.HasPrefix(got.out, "Imported 0 memories from 1 conversations (skipped: 0, errors: 1)") {
		t.Errorf("invalid namespace: %v", got)
	}
}

// TestSync checks that a dry run creates no file, and that a memory deleted on one side is reported.
func TestSync(t *testing.T) {
	t.Parallel()
	d := newTestDir(t)
	id := d.store(t, "one")
	d.store(t, "two")
	if got := d.runJSON(t, "sync", "r.db", "--dry-run"); got["push"].(map[string]any)["new"] != 2.0 {
		t.Errorf("%v", got)
	}
	if _, err := os.Stat(filepath.Join(d.path, "r.db")); err == nil {
		t.Error("the dry run created a file")
	}
	if got := d.runJSON(t, "sync", "r.db"); got["pulled"] != 0.0 || got["pushed"] != 2.0 {
		t.Errorf("%v", got)
	}
	d.runJSON(t, "delete", id)
	got := d.run(t, "sync", "r.db")
	want := result{
		out: "merged: pulled 2, pushed 1\n",
		err: fmt.Sprintf("  not taken: %s: the memory was deleted\n", id),
	}
	if diff := cmp.Diff(want, got, cmp.AllowUnexported(result{})); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if n := d.count(t); n != 1 {
		t.Errorf("%v memories, want the 1 that was not deleted", n)
	}
	for first, args := range map[string][]string{
		"Error: cannot sync ai-memory.db with itself: name another database": {"ai-memory.db"},
		"Error: invalid direction: sideways (use pull, push, merge)":         {"r.db", "-d", "sideways", "--dry-run"},
		"Error: failed to open database":                                     {filepath.Join("nowhere", "r.db")},
	} {
		d.expectError(t, 1, first, append([]string{"sync"}, args...)...)
	}
	d.expectError(t, 2, "error: the following required arguments were not provided:", "sync")
}

// TestMineGovernedNamespace checks that memories are skipped, not failed, if a policy denies or queues them.
func TestMineGovernedNamespace(t *testing.T) {
	t.Parallel()
	d := newTestDir(t)
	d.importMemories(t, map[string]any{"id": "rules", "namespace": "gov", "metadata": map[string]any{"agent_id": "boss"}})
	path := d.writeFile(t, "export.jsonl", `{"name":"one","chat_messages":[{"text":"a"},{"text":"b"},{"text":"c"}]}`+"\n")
	for level, exit := range map[string]int{"owner": 1, "approve": 0} {
		d.setPolicy(t, `{"write":"`+level+`","delete":"owner","promote":"owner","approver":"human"}`)
		got := d.run(t, "mine", path, "-f", "claude", "-n", "gov", "--agent-id", "bob")
		if got.exit != exit || !strings.HasPrefix(got.out, "Imported 0 memories from 1 conversations (skipped: 1, errors: 0)") {
			t.Errorf("write policy %s: %v, want one skipped", level, got)
		}
	}
}

func TestImportFailsAfterDrops(t *testing.T) {
	t.Parallel()
	for name, bad := range map[string]string{
		"malformed":        `{"source_id":7}`,
		"invalid relation": `{"source_id":"row-0","target_id":"row-1","relation":"likes"}`,
		"missing memory":   `{"source_id":"row-0","target_id":"nowhere","relation":"related_to"}`,
	} {
		d := newTestDir(t)
		d.importMemories(t, nil, nil)
		got := d.runWithInput(t, `{"memories":[],"links":[`+bad+`,{"source_id":"row-0","target_id":"row-1","relation":"supersedes"}]}`, "import")
		if got.exit != 1 || !strings.HasPrefix(got.err, "  link ") || !strings.HasSuffix(got.err, oneDropped) {
			t.Errorf("%s: %+v", name, got)
		}
		if links := d.runJSON(t, "get", "row-0")["links"].([]any); len(links) != 1 {
			t.Errorf("%s: links %v, want the valid one", name, links)
		}
	}
}

func TestLongConversation(t *testing.T) {
	t.Parallel()
	d := newTestDir(t)
	messages := strings.Repeat(`{"text":"`+strings.Repeat("word ", 5000)+`"},`, 5)
	path := d.writeFile(t, "export.jsonl", `{"name":"long","chat_messages":[`+messages+`{"text":"farewell"}]}`)
	for range 2 {
		d.runJSON(t, "mine", path, "-f", "claude")
		if found := titles(t, d.runJSON(t, "search", "farewell"), "results"); d.count(t) != 3 || !cmp.Equal(found, []string{"long [part 3]"}) {
			t.Errorf("%v memories, and the last message is in %q", d.count(t), found)
		}
	}
}

func TestSyncRefusesMissingSource(t *testing.T) {
	t.Parallel()
	d := newTestDir(t)
	const pull = "Error: there is no database typo.db to pull from: check its name"
	d.expectError(t, 1, pull, "sync", "typo.db", "-d", "pull")
	d.expectError(t, 1, pull, "sync", "typo.db", "-d", "pull", "--dry-run")
	d.expectError(t, 1, "Error: there is no database typo.db to push from: check its name", "--db", "typo.db", "sync", "r.db", "-d", "push")
	if files, err := filepath.Glob(filepath.Join(d.path, "*.db")); len(files) > 0 || err != nil {
		t.Errorf("created %q, %v", files, err)
	}
}
