package chaos

import (
	"os"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/process/child"
	"chaosctl/cluster/system"
	"chaosctl/cmd/cli"
	"chaosctl/faults/fault"
	"chaosctl/metrics/check"
	"chaosctl/runner"
	"chaosctl/runner/campaign"
	"chaosctl/runner/catalog"
	"chaosctl/runner/load"
)

// Registry names everything that the campaigns of a program can use. Cycles run in child processes of the same executable, which
// must build the same registry. They get no environment variables and no arguments of their parent.
type Registry struct {
	Faults    []fault.Kind
	Systems   []system.Kind // the first is the default
	Workloads []load.Kind
	Checkers  []check.Checker
	Labs      []lab.Kind        // the first is the default
	Mix       []string          // the schedules of a campaign that names no fault; with the built-in ones, it searches instead
	Programs  []cluster.Program // child processes besides those of faults and systems
}

// Builtin returns a new registry with everything that is built in.
func Builtin() Registry { return Registry(catalog.Builtin()) }

// Main runs the command line of chaosctl with a registry, and returns the exit status.
func Main(r Registry) int { return cli.Execute(runner.Registry(r)) }

// ServeChild does the work of a child process, and returns its exit status. It returns false if this process is none. A program
// that runs campaigns without Main must call it first.
func ServeChild(r Registry) (status int, isChild bool) {
	return child.Dispatch(campaign.Programs(runner.Registry(r)), os.Args, os.Stdin, os.Stdout, os.Stderr)
}
