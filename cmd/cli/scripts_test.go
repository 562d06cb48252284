package cli_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
	"go.uber.org/goleak"

	"chaosctl/cluster/sandbox"
	"chaosctl/cmd/cli"
	"chaosctl/runner/catalog"
)

// TestMain lets the test binary act as the chaosctl that the scripts run.
func TestMain(m *testing.M) {
	if sandbox.IsProbe(os.Args) { // started to find out whether sandboxes are available
		os.Exit(runCommand())
	}
	testscript.Main(leakCheck{m}, map[string]func(){"chaosctl": func() { os.Exit(runCommand()) }})
}

// leakCheck fails if the tests leak goroutines.
type leakCheck struct{ m *testing.M }

func (l leakCheck) Run() int {
	status := l.m.Run()
	if err := goleak.Find(); err != nil && status == 0 {
		fmt.Fprintln(os.Stderr, "goleak:", err)
		return 1
	}
	return status
}

func runCommand() int { return cli.Execute(catalog.Builtin()) }

// TestScripts runs commands and checks their output. RUNS is the folder with the stored runs. With
// UPDATE_SCRIPTS=1 it rewrites the expected output.
func TestScripts(t *testing.T) {
	t.Parallel()
	runs, err := filepath.Abs(filepath.Join("testdata", "runs"))
	if err != nil {
		t.Fatal(err)
	}
	testscript.Run(t, testscript.Params{
		Dir:                 "testdata/script",
		UpdateScripts:       os.Getenv("UPDATE_SCRIPTS") != "",
		RequireExplicitExec: true,
		RequireUniqueNames:  true,
		Setup: func(env *testscript.Env) error {
			env.Setenv("HOME", env.WorkDir)
			env.Setenv("RUNS", runs)
			return nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){"status": status},
	})
}
