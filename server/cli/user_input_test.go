package cli_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"

	"chaosctl/test/support/freeport"
)

func (d *testDir) write(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(d.path, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

const (
	claudeChat = "\n[{\"name\":\"claude\",\n\"chat_messages\":[{\"sender\":\"human\",\"text\":\"café\"}]}]\n"
	openAIChat = "[{\"title\":\"chatgpt\",\n\"mapping\":{\"a\":{\"message\":{\"role\":\"user\",\"text\":\"café\"}}}}]\n"
	slackDay   = "[\n{\"user\":\"ann\",\"text\":\"café\"}]\n"
)

func TestFilesFromWindows(t *testing.T) {
	t.Parallel()
	source := newTestDir(t)
	source.store(t, "café")
	export := source.run(t, "export").out
	for name, e := range map[string]encoding.Encoding{"UTF-8": unicode.UTF8BOM, "UTF-16": unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)} {
		save := func(text string) string {
			saved, err := e.NewEncoder().String(strings.ReplaceAll(text, "\n", "\r\n"))
			if err != nil {
				t.Fatal(err)
			}
			return saved
		}
		d := newTestDir(t)
		d.write(t, "slack/general/2025-03-04.json", save(slackDay))
		for _, got := range []result{
			d.runWithInput(t, save(export), "import"),
			d.runWithInput(t, save("a\ncafé"), "store", "-T", "stdin", "-c", "-"),
			d.run(t, "mine", d.write(t, "claude.json", save(claudeChat)), "-f", "claude", "--min-messages", "1"),
			d.run(t, "mine", d.write(t, "chatgpt.json", save(openAIChat)), "-f", "chatgpt", "--min-messages", "1"),
			d.run(t, "mine", "slack", "-f", "slack", "--min-messages", "1"),
		} {
			if got.exit != 0 {
				t.Errorf("%s: %+v", name, got)
			}
		}
		if got := d.runWithInput(t, save("search café\n"), "shell"); !strings.Contains(got.out, "5 result(s)") {
			t.Errorf("%s: the shell does not find five memories: %+v", name, got)
		}
		p := startOnFreePort(t, command(t, d.path, "serve", "--api-key-file", d.write(t, "keys", save("s3cret\n# café\n")),
			"--cluster-secret-file", d.write(t, "secret", save("0123456789abcdef\n"))))
		if got, _ := p.request(t, http.MethodGet, "/api/v1/stats", "s3cret", ""); got != http.StatusOK {
			t.Errorf("%s: status %d with the key from the file", name, got)
		}
	}
}

func TestOtherEncodingsAreRefused(t *testing.T) {
	t.Parallel()
	d := newTestDir(t)
	latin1 := strings.NewReplacer("é", "\xe9").Replace
	d.write(t, "slack/general/2025-03-04.json", latin1(slackDay))
	for i, got := range []result{
		d.runWithInput(t, latin1("{\"memories\":[\n{\"title\":\"café\"}]}"), "import"),
		d.runWithInput(t, latin1("a\ncafé"), "store", "-T", "stdin", "-c", "-"),
		d.run(t, "mine", d.write(t, "claude.jsonl", latin1("{}\n{\"name\":\"café\"}\n")), "-f", "claude"),
		d.run(t, "mine", d.write(t, "chatgpt.json", latin1(openAIChat)), "-f", "chatgpt", "--min-messages", "1"),
		d.run(t, "mine", "slack", "-f", "slack", "--min-messages", "1"),
		d.run(t, "serve", "--port", "0", "--api-key-file", d.write(t, "keys", latin1("a\ncafé\n"))),
	} {
		if got.exit != 1 || !strings.Contains(got.err, "line 2: the byte 0xE9 is not valid UTF-8") {
			t.Errorf("command %d: %+v", i, got)
		}
	}
	if n := d.count(t); n != 0 {
		t.Errorf("%v memories were stored", n)
	}
}

func TestHomeFolder(t *testing.T) {
	t.Parallel()
	d := newTestDir(t)
	d.env = []string{"AI_MEMORY_DB=~/m.db"}
	d.store(t, "~/title")
	d.runJSON(t, "backup", "--to=~/saved")
	d.runJSON(t, "--db=~/restored.db", "restore", "--from", "~/saved")
	d.runJSON(t, "sync", "~/synced.db")
	d.runJSON(t, "migrate", "--from", "sqlite://~/m.db", "--to", "sqlite://~/migrated.db")
	for _, name := range []string{"m.db", "restored.db", "synced.db", "migrated.db"} {
		if got := titles(t, d.runJSON(t, "--db", filepath.Join(d.path, name), "list"), "memories"); !slices.Equal(got, []string{"~/title"}) {
			t.Errorf("%s has %q", name, got)
		}
	}
}

// TestWrongConfigValue checks that the other values stay in effect.
func TestWrongConfigValue(t *testing.T) {
	t.Parallel()
	cmd := commandWithConfig(t, "archive_on_gc = 'no'\ndb = '~/mine.db'\nidentity = true\n[ttl]\nmid_ttl_secs = 1.5\n", "stats")
	out, err := cmd.CombinedOutput()
	for _, want := range []string{
		"line 1: archive_on_gc must be true or false", "line 3: identity must be a [table]", "line 5: ttl.mid_ttl_secs must be a whole number",
	} {
		if err != nil || !strings.Contains(string(out), want) {
			t.Errorf("%v, want %q in\n%s", err, want, out)
		}
	}
	if _, err := os.Stat(filepath.Join(cmd.Dir, "mine.db")); err != nil {
		t.Error(err)
	}
}

func TestValuesAreRefused(t *testing.T) {
	t.Parallel()
	d := newTestDir(t)
	id := d.store(t, "one")
	const tier = "error: invalid value 'lnog' for '--tier': use short, mid or long"
	d.expectError(t, 2, tier, "list", "-t", "lnog")
	d.expectError(t, 2, tier, "search", "one", "-t", "lnog")
	d.expectError(t, 2, tier, "update", id, "--tier", "lnog")
	d.expectError(t, 2, "error: invalid value '0x1p-1' for '--confidence': use a number", "update", id, "--confidence", "0x1p-1")
	port := fmt.Sprintf("%#x", freeport.New(t))
	d.expectError(t, 2, "error: invalid value '"+port+"' for '--port': use a whole decimal number", "serve", "--port", port)
	d.env = []string{"AI_MEMORY_ANONYMIZE=ture"}
	d.expectError(t, 2, "error: invalid value 'ture' for AI_MEMORY_ANONYMIZE: use true or false", "list")
}

func TestTimeFilters(t *testing.T) {
	t.Parallel()
	d := newTestDir(t)
	d.importMemories(t, map[string]any{"title": "early", "created_at": "2025-03-04T09:00:00Z"},
		map[string]any{"title": "late", "created_at": "2025-03-04T08:00:00-08:00"})
	for filter, want := range map[string]string{
		"--since=2025": "early late", "--until=2025-03-04": "", "--until=2025-04": "early late", "--until=": "early late",
		"--since=2025-03-04 12:00": "late", "--until=2025-03-04T09:00:00": "early", "--since=2025-03-04T17:00:00 01:00": "late",
		"--until=2025-03-04 10:00:00 +0100": "early",
	} {
		got := titles(t, d.runJSON(t, "list", filter), "memories")
		if slices.Sort(got); strings.Join(got, " ") != want {
			t.Errorf("%s: got %q, want %q", filter, got, want)
		}
	}
	for _, args := range [][]string{
		{"list", "--since", "yesterday"}, {"search", "early", "--until", "04/03/2025"}, {"recall", "early", "--since", "1741078800"},
		{"list", "--since", "2025-02-30"},
	} {
		if got := d.run(t, args...); got.exit != 1 || !strings.Contains(got.err, args[len(args)-1]+`": use a time such as`) {
			t.Errorf("%q: %+v", args, got)
		}
	}
}

func TestControlCharactersAreEscaped(t *testing.T) {
	t.Parallel()
	d := newTestDir(t)
	d.importMemories(t, map[string]any{"id": "one", "title": "one", "metadata": map[string]any{"note": "\u009b2J"}})
	export := strings.Replace(d.run(t, "export").out, `"one"`, `"\u001b[2J"`, 1)
	for want, got := range map[string]result{
		`\u009b2J`:        d.run(t, "get", "one"),
		`\u001b[2J`:       d.runWithInput(t, export, "import"),
		`\u001b]0;\u0007`: d.run(t, "search", "\x1b]0;\a"),
	} {
		if all := got.out + got.err; !strings.Contains(all, want) || strings.ContainsAny(all, "\x1b\a\u009b") {
			t.Errorf("got %q, want %s in it", all, want)
		}
	}
}
