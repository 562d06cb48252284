package chaostest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"testing"
	"time"

	chaos "chaosctl"
	"chaosctl/cluster"
	"chaosctl/internal/cli/termtext"
	"chaosctl/runner"
)

// process describes the test binary.
type process struct {
	registry chaos.Registry
	dir      string   // of the package, before a test can change it
	upTests  sync.Map // the tests that have called Up
}

// current is set once, before any test runs. It is a variable because package testing passes nothing from TestMain to a test. An
// argument of Run would not do: child processes know only the registry of Main.
var current *process

// Main runs the tests with a registry, or does the work of a child process. It returns the exit status. TestMain must call it
// before anything that a child process must not do.
func Main(m *testing.M, r chaos.Registry) int {
	if status, isChild := chaos.ServeChild(r); isChild {
		return status
	}
	if len(os.Args) > 1 && os.Args[0] == cluster.Self("").Path { // it would run the tests again, without end
		fmt.Fprintf(os.Stderr, "chaostest: the registry has no program %q: add it to the Programs of its system or fault\n", os.Args[1])
		return 2
	}
	dir, err := os.Getwd()
	if err != nil {
		fmt.Fprintln(os.Stderr, "chaostest:", err)
		return 2
	}
	current = &process{registry: r, dir: dir}
	return m.Run()
}

func mustHaveMain(tb testing.TB) *process {
	tb.Helper()
	if current == nil {
		tb.Fatal("chaostest: this package needs: func TestMain(m *testing.M) { os.Exit(chaostest.Main(m, chaos.Builtin())) }")
	}
	return current
}

// maxGrace is how long before the deadline of the tests their work ends. At the deadline, go test panics and nothing is reported.
const maxGrace = 10 * time.Second

var errDeadline = errors.New("the deadline of go test is near: raise -timeout, or run fewer cycles")

// limit returns a context that ends in time for an orderly stop, and one that ends just before the deadline.
func limit(tb testing.TB) (stop, kill context.Context) {
	t, ok := tb.(*testing.T)
	if !ok {
		return tb.Context(), tb.Context()
	}
	deadline, ok := t.Deadline()
	if !ok {
		return t.Context(), t.Context()
	}
	grace := min(maxGrace, time.Until(deadline)/2)
	kill, cancelKill := context.WithDeadlineCause(t.Context(), deadline.Add(-grace/3), errDeadline)
	stop, cancelStop := context.WithDeadlineCause(kill, deadline.Add(-grace), errDeadline)
	t.Cleanup(func() { cancelStop(); cancelKill() })
	return stop, kill
}

// must ends the test after an error.
func must(tb testing.TB, err error) {
	tb.Helper()
	if _, ok := errors.AsType[*runner.BinaryError](err); ok {
		tb.Fatalf("chaostest: %v\nIn a test, put the program in the PATH, or set Campaign.Program, for example to the result of chaostest.Build.", err)
	} else if err != nil {
		tb.Fatalf("chaostest: %s", termtext.EscapeCI(err.Error()))
	}
}
