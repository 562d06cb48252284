package cli_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// TestStoreValidationOrder makes more and more flags invalid. The error is about the first in the order of ai-memory
// 0.6.0.
func TestStoreValidationOrder(t *testing.T) {
	t.Parallel()
	d := newTestDir(t)
	values := map[string]string{
		"tier": "mid", "title": "t", "content": "c", "namespace": "n", "source": "cli", "tags": "a", "priority": "5",
		"confidence": "1", "expires-at": "2199-01-01T00:00:00Z", "ttl-secs": "60", "agent-id": "ann", "scope": "team",
	}
	for _, broken := range []struct{ flag, value, want string }{ // in reverse order of validation
		{"scope", "x", "Error: invalid scope 'x' — must be one of: private, team, unit, org, collective"},
		{"agent-id", "a b", "Error: agent_id contains invalid character ' ' (allowed: alphanumeric, _-:@./)"},
		{"ttl-secs", "-5", "Error: ttl_secs must be positive (got -5)"},
		{"expires-at", "2020-01-01T00:00:00Z", "Error: expires_at is in the past"},
		{"confidence", "NaN", "Error: confidence must be a finite number"},
		{"confidence", "-0.1", "Error: confidence must be between 0.0 and 1.0 (got -0.1)"},
		{"priority", "-1", "Error: priority must be between 1 and 10 (got -1)"},
		{"priority", "11", "Error: priority must be between 1 and 10 (got 11)"},
		{"tags", strings.Repeat("x", 129), "Error: tag '" + strings.Repeat("x", 20) + "...' exceeds max length of 128 bytes"},
		{"source", "robot", "Error: invalid source 'robot' — must be one of: user, claude, hook, api, cli, import, consolidation, system, chaos"},
		{"namespace", "a b", "Error: namespace cannot contain spaces (use hyphens or underscores)"},
		{"content", " ", "Error: content cannot be empty"},
		{"title", "", "Error: title cannot be empty"},
		{"tier", "typo", "Error: invalid tier: typo (use short, mid, long)"},
	} {
		values[broken.flag] = broken.value
		args := []string{"store"}
		for flag, value := range values {
			args = append(args, "--"+flag, value)
		}
		d.expectError(t, 1, broken.want, args...)
	}
	if n := d.count(t); n != 0 {
		t.Errorf("%v memories were stored, want none", n)
	}
}

func TestStoreFromStdin(t *testing.T) {
	t.Parallel()
	d := newTestDir(t)
	for name, test := range map[string]struct {
		stdin string
		exit  int
		want  string // first line on stderr
	}{
		"two lines":         {"one\ntwo\n", 0, ""},
		"maximum length":    {strings.Repeat("é", 32768), 0, ""},
		"empty":             {"", 1, "Error: content cannot be empty"},
		"too long":          {strings.Repeat("é", 32769), 1, "Error: content exceeds max size of 65536 bytes"},
		"longer than read":  {"x" + strings.Repeat("é", 1<<20), 1, "Error: content exceeds max size of 65536 bytes"},
		"invalid UTF-8":     {"caf\xe9", 1, "Error: standard input: line 1: the byte 0xE9 is not valid UTF-8; save the file as UTF-8"},
		"incomplete letter": {"caf\xc3", 1, "Error: standard input: line 1: the byte 0xC3 is not valid UTF-8; save the file as UTF-8"},
		"NUL": {"a\x00b", 1, "Error: standard input: line 1: the byte 0x00 (NUL) is not text: " +
			"this may be UTF-16 without a byte-order mark, or UTF-32; save the file as UTF-8"},
		"carriage return": {"a\rb", 1, "Error: content contains invalid characters"},
		"CRLF":            {"a\r\nb", 0, ""},
	} {
		got := d.runWithInput(t, test.stdin, "store", "-n", "n", "-T", name, "-c", "-", "--json")
		line, _, _ := strings.Cut(got.err, "\n")
		if got.exit != test.exit || line != test.want || (got.out == "") != (test.exit != 0) {
			t.Errorf("%s: exit %d, stderr %q, want %d, %q", name, got.exit, line, test.exit, test.want)
		}
	}
	found := d.runJSON(t, "search", "two")["results"].([]any)
	if len(found) != 1 || found[0].(map[string]any)["content"] != "one\ntwo\n" {
		t.Errorf("stored %v", found)
	}
	// Only the content can be read from standard input.
	if m := d.runJSON(t, "store", "-n", "n", "-T", "-", "-c", "dash"); m["title"] != "-" {
		t.Errorf("title %v", m["title"])
	}
}

// fakeGit replaces git with a shell script.
func (d *testDir) fakeGit(t *testing.T, script string) {
	t.Helper()
	bin := filepath.Join(d.path, "bin")
	if err := os.MkdirAll(bin, 0o700); err != nil {
		t.Fatal(err)
	}
	script = "#!/bin/sh\n[ \"$*\" = 'remote get-url origin' ] || exit 3\n" + script + "\n"
	if err := os.WriteFile(filepath.Join(bin, "git"), []byte(script), 0o700); err != nil { //nolint:gosec // a program
		t.Fatal(err)
	}
	d.env = []string{"PATH=" + bin + ":/usr/bin:/bin"}
}

// TestDefaultNamespace checks that the default namespace is the name of the repository, or else of the directory.
func TestDefaultNamespace(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct{ script, want string }{
		"https":          {"echo https://example.org/team/project.git", "project"},
		"no .git suffix": {"echo https://example.org/team/project", "project"},
		"no slash":       {"echo git@example.org:repo.git", "git@example.org:repo"},
		"trailing slash": {"echo https://example.org/team/", "project-dir"},
		"no origin":      {"echo 'error: No such remote' >&2; exit 2", "project-dir"},
		"empty":          {"true", "project-dir"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := &testDir{path: filepath.Join(t.TempDir(), "project-dir")}
			d.fakeGit(t, test.script)
			if m := d.runJSON(t, "store", "-T", "t", "-c", "c"); m["namespace"] != test.want {
				t.Errorf("namespace %v, want %s", m["namespace"], test.want)
			}
			if m := d.runJSON(t, "store", "-T", "t", "-c", "c", "-n", "given"); m["namespace"] != "given" {
				t.Errorf("namespace %v, want given", m["namespace"])
			}
		})
	}
}

func TestInvalidDefaultNamespace(t *testing.T) {
	t.Parallel()
	d := &testDir{path: filepath.Join(t.TempDir(), "two words")}
	if err := os.Mkdir(d.path, 0o700); err != nil {
		t.Fatal(err)
	}
	d.expectError(t, 1, "Error: namespace cannot contain spaces (use hyphens or underscores)", "store", "-T", "t", "-c", "c")
}

// TestGitTimeout uses a git that hangs and leaves a child process behind.
func TestGitTimeout(t *testing.T) {
	t.Parallel()
	d := &testDir{path: filepath.Join(t.TempDir(), "project-dir")}
	d.fakeGit(t, "sleep 5 & echo https://example.org/late.git; wait")
	start := time.Now()
	if m := d.runJSON(t, "store", "-T", "t", "-c", "c"); m["namespace"] != "project-dir" {
		t.Errorf("namespace %v", m["namespace"])
	}
	if took := time.Since(start); took > 10*time.Second {
		t.Errorf("it took %v", took)
	}
}
