package faults_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"chaosctl/faults"
	"chaosctl/faults/fault"
)

func parse(t *testing.T, text string) fault.Fault {
	t.Helper()
	f, err := fault.Parse(faults.Builtin(), text)
	if err != nil {
		t.Fatalf("parse %q: %v", text, err)
	}
	return f
}

func inject(t *testing.T, text string, target fault.Target) fault.Injection {
	t.Helper()
	injection, err := parse(t, text).Inject(t.Context(), target)
	if err != nil {
		t.Fatalf("inject %s: %v", text, err)
	}
	return injection
}

// dataDirs returns the data directories of nodes. Each holds a file and a folder.
func dataDirs(tb testing.TB, nodes int) []string {
	tb.Helper()
	root := tb.TempDir()
	var dirs []string
	for i := range nodes {
		dir := filepath.Join(root, fmt.Sprint("node", i))
		if err := os.MkdirAll(filepath.Join(dir, "folder"), 0o700); err != nil {
			tb.Fatal(err)
		}
		writeFile(tb, filepath.Join(dir, "file"), "old")
		dirs = append(dirs, dir)
	}
	return dirs
}

func writeFile(tb testing.TB, path, content string) {
	tb.Helper()
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		tb.Fatal(err)
	}
}

func heal(t *testing.T, injection fault.Injection) {
	t.Helper()
	if err := injection.Heal(t.Context()); err != nil {
		t.Fatalf("heal: %v", err)
	}
}

func diff[T any](t *testing.T, want, got T) {
	t.Helper()
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
}

// builtinNames returns the names and aliases of the built-in faults, sorted.
func builtinNames() []string {
	var names []string
	for _, k := range faults.Builtin() {
		names = append(append(names, k.Spec.Name), k.Spec.Aliases...)
	}
	slices.Sort(names)
	return names
}
