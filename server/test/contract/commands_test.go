//go:build integration

package contract

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

func runCommand(t *testing.T, cmd *exec.Cmd) (exitCode int, stdout, stderr string) {
	t.Helper()
	var out, errOut strings.Builder
	cmd.Stdout, cmd.Stderr = &out, &errOut
	if err := cmd.Run(); err != nil && cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), out.String(), errOut.String()
}

// runJSONCommand runs a command that must succeed and returns the object that it prints.
func runJSONCommand(t *testing.T, cmd *exec.Cmd) map[string]any {
	t.Helper()
	exitCode, stdout, stderr := runCommand(t, cmd)
	if exitCode != 0 {
		t.Fatalf("%q: exit code %d\n%s", cmd.Args[1:], exitCode, stderr)
	}
	return parseObject(t, stdout)
}

func parseObject(t *testing.T, text string) map[string]any {
	t.Helper()
	var object map[string]any
	if err := json.Unmarshal([]byte(text), &object); err != nil {
		t.Fatalf("%q is not a JSON object: %v", text, err)
	}
	return object
}

// workspace is a folder in which commands and scripts run. Its database is m.db.
type workspace struct{ dir string }

func newWorkspace(t *testing.T) workspace {
	t.Helper()
	return workspace{t.TempDir()}
}

func (w workspace) path(name string) string { return filepath.Join(w.dir, name) }

// command returns a command with ai-memory in its PATH.
func (w workspace) command(t *testing.T, name string, args ...string) *exec.Cmd {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Dir = w.dir
	cmd.Env = []string{
		"PATH=" + filepath.Dir(binary) + ":" + os.Getenv("PATH"), "HOME=" + w.dir, "AI_MEMORY_NO_CONFIG=1", "AI_MEMORY_DB=" + w.path("m.db"),
	}
	return cmd
}

func (w workspace) run(t *testing.T, args ...string) (exitCode int, stdout, stderr string) {
	t.Helper()
	return runCommand(t, w.command(t, binary, args...))
}

func (w workspace) runJSON(t *testing.T, args ...string) map[string]any {
	t.Helper()
	return runJSONCommand(t, w.command(t, binary, append([]string{"--json"}, args...)...))
}

func (w workspace) readFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(w.path(name))
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(text))
}

// listDir returns the names of all files in a folder. A missing folder has none.
func listDir(t *testing.T, dir string) []string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	var names []string
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	return names
}

// countFromEnv returns how many repetitions a test runs. The environment variable allows for longer runs.
func countFromEnv(t *testing.T, variable string, defaultCount int) int {
	t.Helper()
	text := os.Getenv(variable)
	if text == "" {
		return defaultCount
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		t.Fatalf("%s=%q: want a positive number", variable, text)
	}
	return n
}
