//go:build e2e

package compat_test

import (
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/test/support/needs"
)

// describeOwnTests returns a folder with the release's redis.yaml, and the tests that use it.
func describeOwnTests(t *testing.T, old programs) string {
	t.Helper()
	needs.Namespaces(t)
	dir := t.TempDir()
	runTool(t, ".", "cp", "-r", "testdata/up/.", filepath.Join(old.source, "examples/own-tests/redis.yaml"), dir)
	return dir
}

// up returns the output of a command, which must succeed beside a Redis that does not sync.
func (p programs) up(t *testing.T, dir string, command ...string) string {
	t.Helper()
	return p.output(t, dir, 0, "chaosctl", append(strings.Fields("up --system redis.yaml --set sync=no --"), command...)...)
}

// checkUpFromPython also runs the tests with the release. That prevents edits that would hide a breaking change.
func checkUpFromPython(t *testing.T, old, current programs) {
	dir := describeOwnTests(t, old)
	for _, p := range []programs{old, current} {
		p.up(t, dir, "python3", "-m", "pytest", "-q", "test_fixture.py")
	}
}

func checkUpFromHTTP(t *testing.T, old, current programs) {
	dir := describeOwnTests(t, old)
	want := decode(t, old.up(t, dir, "python3", "api.py"))
	got := decode(t, current.up(t, dir, "python3", "api.py"))
	requireAll(t, "the API of up", fields(want), fields(got))
	varying := []string{"id", "log", "loopback", "duration_ms", "facts", "requests"}
	requireValues(t, "the API of up", want, got, append(varying, "error", "reason", "fault")...)
}

// checkUpFromGo builds the tests with this tree, and connects them to both versions of chaosctl.
func checkUpFromGo(t *testing.T, old, current programs) {
	dir := describeOwnTests(t, old)
	runTool(t, old.source, "go", "list", "-test", "-export", filepath.Join(dir, "up_test.go"))
	createModule(t, dir)
	runTool(t, dir, "go", "test", "-c", "-vet=off", "-ldflags=-w", "-o", "user")
	outputs := []string{
		programs{bin: dir}.output(t, dir, 0, "user", "-test.v", "-test.run=TestUp"),
		old.up(t, dir, "./user", "-test.v", "-test.run=TestConnect"),
		current.up(t, dir, "./user", "-test.v", "-test.run=TestConnect"),
	}
	for _, out := range outputs {
		if !strings.Contains(out, "--- PASS") {
			t.Errorf("no test has passed:\n%s", out)
		}
	}
}
