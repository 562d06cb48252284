//go:build e2e

package compat_test

import (
	"path/filepath"
	"strings"
	"testing"
)

// useThisTree upgrades a module's dependency on chaosctl to this tree.
func useThisTree(t *testing.T, module string) {
	t.Helper()
	tree, err := filepath.Abs(root)
	if err != nil {
		t.Fatal(err)
	}
	runTool(t, module, "cp", filepath.Join(tree, "go.sum"), ".")
	runTool(t, module, "go", "mod", "edit", "-require", "chaosctl@v0.0.0", "-replace", "chaosctl="+tree)
}

// createModule makes a folder a module that depends on this tree.
func createModule(t *testing.T, module string) {
	t.Helper()
	writeFile(t, filepath.Join(module, "go.mod"), strings.Replace(readFile(t, filepath.Join(root, "go.mod")), "module chaosctl", "module user", 1))
	useThisTree(t, module)
}

// checkExamples runs the tests of the release's examples. Their limits of time cannot be changed, so they get a higher priority
// where the user may raise it.
func checkExamples(t *testing.T, old, _ programs) {
	module := t.TempDir()
	runTool(t, module, "cp", "-r", filepath.Join(old.source, "examples")+"/.", ".")
	useThisTree(t, module)
	runTool(t, module, "go", "test", "-count=1", "-vet=off", "-p=1", "-exec", "nice -n -10", "./...")
}
