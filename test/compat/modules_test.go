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

// checkProgram runs testdata/COMMIT/main.go as a module of its own. The program must also compile with its release.
// That prevents edits that would hide a breaking change.
func checkProgram(t *testing.T, old, current programs) {
	module, dir := t.TempDir(), t.TempDir()
	writeFile(t, filepath.Join(module, "main.go"), readFile(t, filepath.Join("testdata", filepath.Base(old.source), "main.go")))
	runTool(t, old.source, "go", "list", "-export", filepath.Join(module, "main.go"))
	createModule(t, module)
	runTool(t, module, "go", "build", "-ldflags=-w", "-o", "user")
	old.recordFailure(t, dir)
	programs{bin: module}.output(t, dir, 0, "user", "test", filepath.Join(current.bin, "ai-memory"), filepath.Join(dir, folder))
}

// checkExamples runs the tests of the release's examples. Their limits of time cannot be changed, so they get a higher priority
// where the user may raise it.
func checkExamples(t *testing.T, old, _ programs) {
	module := t.TempDir()
	runTool(t, module, "cp", "-r", filepath.Join(old.source, "examples")+"/.", ".")
	useThisTree(t, module)
	runTool(t, module, "go", "test", "-count=1", "-vet=off", "-p=1", "-exec", "nice -n -10", "./...")
}
