package cli_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"chaosctl/server"
	"chaosctl/test/support/freeport"
)

// testDir runs commands in a new directory, which is also their home and holds the database.
type testDir struct {
	path string
	env  []string // additional environment variables
}

func newTestDir(t *testing.T) *testDir {
	t.Helper()
	return &testDir{path: t.TempDir()}
}

type result struct {
	exit     int
	out, err string // stdout and stderr
}

func (d *testDir) run(t *testing.T, args ...string) result { return d.runWithInput(t, "", args...) }

func (d *testDir) runWithInput(t *testing.T, stdin string, args ...string) result {
	t.Helper()
	cmd := command(t, d.path, args...)
	cmd.Env = append(cmd.Env, d.env...)
	var stdout, stderr bytes.Buffer
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(stdin), &stdout, &stderr
	err := cmd.Run()
	return result{exitStatus(t, err), stdout.String(), stderr.String()}
}

// runJSON runs a command with --json and returns the object that it prints.
func (d *testDir) runJSON(t *testing.T, args ...string) map[string]any {
	t.Helper()
	got := d.run(t, append([]string{"--json"}, args...)...)
	var object map[string]any
	if err := json.Unmarshal([]byte(got.out), &object); err != nil || got.exit != 0 {
		t.Fatalf("%q: exit %d, %v\n%s%s", args, got.exit, err, got.out, got.err)
	}
	return object
}

// store stores a memory in namespace n and returns its id.
func (d *testDir) store(t *testing.T, title string, args ...string) string {
	t.Helper()
	return d.runJSON(t, append([]string{"store", "-T", title, "-c", "content of " + title, "-n", "n"}, args...)...)["id"].(string)
}

// expectOutput runs commands and compares stdout with patterns, in which * matches any text.
func (d *testDir) expectOutput(t *testing.T, steps ...[2]string) {
	t.Helper()
	for _, step := range steps {
		got := d.run(t, strings.Fields(step[0])...)
		if got.exit != 0 || got.err != "" || !matches(step[1], got.out) {
			t.Errorf("%s: %+v, want %q", step[0], got, step[1])
		}
	}
}

// expectError checks the exit status and the first line on stderr of a command. It must print nothing on stdout.
func (d *testDir) expectError(t *testing.T, exit int, firstLine string, args ...string) {
	t.Helper()
	got := d.run(t, args...)
	line, _, _ := strings.Cut(got.err, "\n")
	if got.exit != exit || got.out != "" || line != firstLine {
		t.Errorf("%q: exit %d, stdout %q, stderr %q, want exit %d and %q on stderr", args, got.exit, got.out, line, exit, firstLine)
	}
}

// count returns the number of memories.
func (d *testDir) count(t *testing.T) float64 {
	t.Helper()
	return d.runJSON(t, "stats")["total"].(float64)
}

// titles returns the titles of the memories under a key of a JSON result.
func titles(t *testing.T, result map[string]any, key string) []string {
	t.Helper()
	titles := []string{}
	for _, m := range result[key].([]any) {
		titles = append(titles, m.(map[string]any)["title"].(string))
	}
	if int(result["count"].(float64)) != len(titles) {
		t.Errorf("count is %v, but there are %d memories", result["count"], len(titles))
	}
	return titles
}

// matches reports whether a text matches a pattern, in which * matches any text.
func matches(pattern, text string) bool {
	parts := strings.Split(pattern, "*")
	if len(parts) == 1 {
		return pattern == text
	}
	text, ok := strings.CutPrefix(text, parts[0])
	for _, part := range parts[1 : len(parts)-1] {
		i := strings.Index(text, part)
		if ok = ok && i >= 0; !ok {
			return false
		}
		text = text[i+len(part):]
	}
	return ok && strings.HasSuffix(text, parts[len(parts)-1])
}

// waitFor waits until a condition holds.
func waitFor(t *testing.T, condition func() bool) {
	t.Helper()
	limit := time.After(time.Minute)
	for !condition() {
		select {
		case <-limit:
			t.Fatal("the condition does not hold after 10 s")
		case <-time.After(5 * time.Millisecond):
		}
	}
}

// importMemories imports memories with some fields. The others get defaults.
func (d *testDir) importMemories(t *testing.T, memories ...map[string]any) {
	t.Helper()
	var all []map[string]any
	for i, fields := range memories {
		full := map[string]any{
			"id": fmt.Sprint("row-", i), "tier": "long", "namespace": "n", "title": fmt.Sprint("title ", i), "content": "c", "tags": []any{},
			"priority": 5, "confidence": 1, "source": "cli", "access_count": 0, "metadata": map[string]any{},
			"created_at": "2026-01-01T00:00:00+00:00", "updated_at": "2026-01-01T00:00:00+00:00",
		}
		maps.Copy(full, fields)
		all = append(all, full)
	}
	text, err := json.Marshal(map[string]any{"memories": all, "links": []any{}})
	if err != nil {
		t.Fatal(err)
	}
	if got := d.runWithInput(t, string(text), "import", "--trust-source", "--json"); !strings.Contains(got.out, fmt.Sprintf(`"imported":%d`, len(memories))) {
		t.Fatalf("%+v", got)
	}
}

// setPolicy sets the policy of namespace gov, in the memory "rules".
func (d *testDir) setPolicy(t *testing.T, policy string) {
	t.Helper()
	p := startServer(t, freeport.New(t), filepath.Join(d.path, server.DefaultDB))
	body := fmt.Sprintf(`{"id":"rules","governance":%s}`, policy)
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPut, p.base+"/api/v1/namespaces/gov/standard", strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("X-Agent-Id", "boss")
	resp, err := client.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	if resp.StatusCode != http.StatusOK && resp.StatusCode != http.StatusCreated {
		t.Fatal(resp.Status)
	}
	p.stop(t, syscall.SIGTERM)
}
