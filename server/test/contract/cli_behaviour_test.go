//go:build integration

package contract

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// operatorScript uses the commands of a typical script for operators.
const operatorScript = `set -eu
ai-memory store -T 'deploy checklist' -c 'run the migrations, then restart the workers' -n ops --json >stored
ai-memory recall 'deploy migrations' -n ops --json >recalled
ai-memory stats --json >stats
ai-memory backup --to "$PWD/backups" --json >manifest
ls backups/*.db | wc -l >snapshots
ls backups/*.manifest.json | wc -l >manifests
ai-memory curator --once --dry-run --json >report
printf '%s\n' \
	'{"jsonrpc":"2.0","id":1,"method":"initialize","params":{"protocolVersion":"2024-11-05","capabilities":{},"clientInfo":{"name":"sh","version":"1"}}}' \
	'{"jsonrpc":"2.0","method":"notifications/initialized"}' \
	'{"jsonrpc":"2.0","id":2,"method":"tools/list"}' | ai-memory mcp >answers
wc -l <answers >replies
grep -o '"inputSchema"' answers | wc -l >tools
`

func TestOperatorScript(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t)
	if out, err := w.command(t, "sh", "-c", operatorScript).CombinedOutput(); err != nil {
		t.Fatalf("script: %v\n%s", err, out)
	}
	stored, recalled := parseObject(t, w.readFile(t, "stored")), parseObject(t, w.readFile(t, "recalled"))
	if got := column(recalled, "id"); len(got) != 1 || got[0] != stored["id"] {
		t.Errorf("recalled %v, want %v", got, stored["id"])
	}
	if got := parseObject(t, w.readFile(t, "stats"))["total"]; got != 1.0 {
		t.Errorf("%v memories, want 1", got)
	}
	for name, want := range map[string]string{"snapshots": "1", "manifests": "1", "replies": "2", "tools": "36"} {
		if got := w.readFile(t, name); got != want {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
	}
	manifest := parseObject(t, w.readFile(t, "manifest"))
	if _, err := os.Stat(w.path(filepath.Join("backups", manifest["snapshot"].(string)))); err != nil {
		t.Error(err)
	}
	report := parseObject(t, w.readFile(t, "report"))
	if !cmp.Equal([]any{"no LLM client configured"}, report["errors"]) || report["dry_run"] != true {
		t.Errorf("curator report: %v", report)
	}
}

func TestBackupAndRestore(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t)
	w.runJSON(t, "store", "-T", "in backup", "-c", "in all snapshots", "-n", "n")
	var snapshots []string
	for range 4 {
		snapshots = append(snapshots, w.runJSON(t, "backup", "--to", "bk")["snapshot"].(string))
	}
	if files := listDir(t, w.path("bk")); len(files) != 8 || !slices.IsSorted(snapshots) || len(slices.Compact(slices.Clone(snapshots))) != 4 {
		t.Fatalf("4 backups created the snapshots %q and the files %q", snapshots, files)
	}
	namePattern := regexp.MustCompile(`^ai-memory-\d{4}-\d\d-\d\dT\d{6}Z(_\d{3})?\.db$`)
	for _, name := range snapshots {
		if !namePattern.MatchString(name) {
			t.Errorf("snapshot name %s, want %s", name, namePattern)
		}
	}

	w.runJSON(t, "store", "-T", "not in backup", "-c", "after the snapshots", "-n", "n")
	manifest := w.path(filepath.Join("bk", strings.TrimSuffix(snapshots[3], ".db")+".manifest.json"))
	text, err := os.ReadFile(manifest)
	if err != nil {
		t.Fatal(err)
	}
	hash := parseObject(t, string(text))["sha256"].(string)
	changed := strings.ReplaceAll(string(text), hash, strings.Repeat("0", len(hash)))
	if err := os.WriteFile(manifest, []byte(changed), 0o600); err != nil {
		t.Fatal(err)
	}
	if exitCode, stdout, stderr := w.run(t, "restore", "--from", "bk"); exitCode != 1 || stdout != "" || !strings.Contains(stderr, "sha256 mismatch") {
		t.Errorf("restore with a wrong hash in the manifest: exit code %d, stdout %q, stderr %q", exitCode, stdout, stderr)
	}
	if got := w.runJSON(t, "stats")["total"]; got != 2.0 {
		t.Errorf("%v memories after a refused restore, want 2", got)
	}
	if got := w.runJSON(t, "restore", "--from", "bk", "--skip-verify")["status"]; got != "restored" {
		t.Errorf("restore --skip-verify: %v", got)
	}
	if got := column(w.runJSON(t, "list"), "title"); len(got) != 1 || got[0] != "in backup" {
		t.Errorf("restored memories: %v", got)
	}

	w.runJSON(t, "backup", "--to", "bk", "--keep", "1")
	files := listDir(t, w.path("bk"))
	// Pruning may leave the snapshot with the changed manifest alone, because the manifest does not match it.
	files = slices.DeleteFunc(files, func(name string) bool { return name == snapshots[3] || name == filepath.Base(manifest) })
	if len(files) != 2 {
		t.Errorf("--keep 1 keeps %q, want one snapshot and its manifest", files)
	}
}

func TestCuratorWithoutModel(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t)
	long := strings.Repeat("long enough for the curator, ", 3)
	for title, args := range map[string][]string{
		"eligible": {"-n", "n", "-c", long}, "eligible too": {"-n", "n", "-c", long, "-t", "long"},
		"too short": {"-n", "n", "-c", "short"}, "hidden": {"-n", "_hidden", "-c", long}, "short tier": {"-n", "n", "-c", long, "-t", "short"},
	} {
		w.runJSON(t, append([]string{"store", "-T", title}, args...)...)
	}
	before := w.runJSON(t, "export")
	for _, dryRun := range []bool{true, false} {
		args := []string{"curator", "--once"}
		if dryRun {
			args = append(args, "--dry-run")
		}
		report := w.runJSON(t, args...)
		for _, key := range []string{"started_at", "completed_at"} {
			if text, ok := report[key].(string); !ok || diffTimestamp("ts", text) != "" {
				t.Errorf("%s is %v, want the current time", key, report[key])
			}
			delete(report, key)
		}
		if ms, ok := report["cycle_duration_ms"].(float64); !ok || ms < 0 {
			t.Errorf("cycle_duration_ms is %v", report["cycle_duration_ms"])
		}
		delete(report, "cycle_duration_ms")
		want := map[string]any{
			"memories_scanned": 4.0, "memories_eligible": 2.0, "auto_tagged": 0.0, "contradictions_found": 0.0, "operations_attempted": 0.0,
			"operations_skipped_cap": 0.0, "errors": []any{"no LLM client configured"}, "dry_run": dryRun,
			"autonomy": map[string]any{
				"clusters_formed": 0.0, "memories_consolidated": 0.0, "memories_forgotten": 0.0, "priority_adjustments": 0.0,
				"rollback_entries_written": 0.0, "errors": []any{},
			},
		}
		if diff := cmp.Diff(want, report); diff != "" {
			t.Errorf("report with dry run = %v (-want +got):\n%s", dryRun, diff)
		}
	}
	after := w.runJSON(t, "export")
	delete(before, "exported_at")
	delete(after, "exported_at")
	if diff := cmp.Diff(before, after); diff != "" {
		t.Errorf("the curator changed the memories (-before +after):\n%s", diff)
	}
}

func TestMCPErrorsAndFormats(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t)
	cmd := w.command(t, binary, "mcp")
	cmd.Stdin = strings.NewReader(strings.Join([]string{
		`{"jsonrpc":"2.0","id":1,"method":"tools/list"}`,
		`{"jsonrpc":"2.0","id":2,"method":"prompts/list"}`,
		`{"jsonrpc":"2.0","method":"notifications/initialized"}`,
		`{"jsonrpc":"2.0","method":"nothing/known"}`,
		`not JSON`,
		`{"jsonrpc":"1.0","id":3,"method":"ping"}`,
		`{"jsonrpc":"2.0","id":4,"method":"nothing/known"}`,
		`{"jsonrpc":"2.0","id":5,"method":"tools/call","params":{}}`,
		`{"jsonrpc":"2.0","id":6,"method":"tools/call","params":{"name":"memory_get","arguments":{"id":"missing"}}}`,
		`{"jsonrpc":"2.0","id":7,"method":"tools/call","params":{"name":"memory_list","arguments":{}}}`,
		`{"jsonrpc":"2.0","id":8,"method":"tools/call","params":{"name":"memory_list","arguments":{"format":"json"}}}`,
	}, "\n") + "\n")
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	var codes []any
	results := map[any]map[string]any{}
	for line := range strings.Lines(string(out)) {
		response := parseObject(t, line)
		if failure, ok := response["error"].(map[string]any); ok {
			codes = append(codes, failure["code"])
			continue
		}
		results[response["id"]], _ = response["result"].(map[string]any)
	}
	if diff := cmp.Diff([]any{-32700.0, -32600.0, -32601.0, -32602.0}, codes); diff != "" {
		t.Errorf("error codes (-want +got):\n%s", diff)
	}
	if len(results) != 5 {
		t.Fatalf("results %v, want 5", results)
	}
	if tools, prompts := len(results[1.0]["tools"].([]any)), len(results[2.0]["prompts"].([]any)); tools != 36 || prompts != 2 {
		t.Errorf("%d tools and %d prompts, want 36 and 2", tools, prompts)
	}
	text := func(id float64) string { return results[id]["content"].([]any)[0].(map[string]any)["text"].(string) }
	if results[6.0]["isError"] != true {
		t.Errorf("result for a missing memory: %v, want an error", results[6.0])
	}
	if toon := text(7); strings.HasPrefix(toon, "{") || results[7.0]["isError"] == true {
		t.Errorf("list in the default format: %s, want TOON", toon)
	}
	if parseObject(t, text(8))["count"] != 0.0 {
		t.Errorf("list in JSON: %s, want count 0", text(8))
	}
}

func TestExitCodes(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t)
	for _, test := range []struct {
		args           []string
		exitCode       int
		stdout, stderr string // prefixes; "" wants no output
	}{
		{[]string{"stats"}, 0, "total memories: 0\n", ""},
		{[]string{"list"}, 0, "", "no memories stored\n"},
		{[]string{"search", "nothing"}, 0, "", "no results for: nothing\n"},
		{[]string{"--version"}, 0, "ai-memory 0.6.0\n", ""},
		{[]string{"get", "missing"}, 1, "", "not found: missing\n"},
		{[]string{"get", "missing", "--json"}, 1, "", "not found: missing\n"},
		{[]string{"delete", "missing"}, 1, "", "not found: missing\n"},
		{[]string{"forget"}, 1, "", "error: at least one of namespace, pattern, or tier is required\n"},
		{[]string{"store", "-T", "t", "-c", "c", "-n", "a b"}, 1, "", "Error: namespace "},
		{[]string{"curator"}, 1, "", "Error: curator requires --once, --daemon, --rollback <id>, or --rollback-last N\n"},
		{[]string{"sync-daemon"}, 1, "", "Error: at least one --peers URL is required\n"},
		{[]string{"archive", "restore", "missing"}, 1, "", "not found in archive: missing\n"},
		{[]string{"archive", "restore", "missing", "--json"}, 0, `{"id":"missing","restored":false}` + "\n", ""},
		{[]string{}, 2, "", "error: "},
		{[]string{"nonsense"}, 2, "", "error: "},
		{[]string{"archive"}, 2, "", "error: "},
		{[]string{"pending"}, 2, "", "error: "},
		{[]string{"list", "--nonsense"}, 2, "", "error: "},
		{[]string{"list", "--limit", "-1"}, 2, "", "error: "},
		{[]string{"list", "--limit", "many"}, 2, "", "error: "},
		{[]string{"store", "-T", "t"}, 2, "", "error: "},
		{[]string{"get"}, 2, "", "error: "},
		{[]string{"get", "one", "another"}, 2, "", "error: "},
		{[]string{"agents", "register", "--agent-type", "human"}, 2, "", "error: "},
	} {
		exitCode, stdout, stderr := w.run(t, test.args...)
		if exitCode != test.exitCode || !hasPrefix(stdout, test.stdout) || !hasPrefix(stderr, test.stderr) {
			t.Errorf("%q: exit code %d, stdout %q, stderr %q; want %d, %q, %q", test.args, exitCode, stdout, stderr, test.exitCode, test.stdout, test.stderr)
		}
	}
}

// hasPrefix is strings.HasPrefix, except that only an empty text has an empty prefix.
func hasPrefix(text, prefix string) bool {
	return strings.HasPrefix(text, prefix) && (prefix != "" || text == "")
}
