package up

import (
	"fmt"
	"slices"

	"chaosctl/internal/linux/procs"
)

// runnerVariable names the pytest that has started a cluster. It has its pid, and the time at which it has loaded the plug-in.
const runnerVariable = "CHAOS_TEST_RUNNER"

// testRunner is a process outside chaosctl that runs tests. Its zero value stands for none.
type testRunner struct {
	PID   int
	Since uint64 // in clock ticks after boot
}

func parseTestRunner(variable string) testRunner {
	var r testRunner
	if _, err := fmt.Sscan(variable, &r.PID, &r.Since); err != nil {
		return testRunner{}
	}
	return r
}

// testAdmitter is a lab on the network of the host, whose nodes can reach the mocks of a runner.
type testAdmitter interface {
	AdmitTests(isOfTests func(pid int) bool)
}

// owns selects the runner and all that it has started: its workers, its mocks and its clusters. An older child does not count, because a
// script may start the user's own server and then become pytest by exec.
func (r testRunner) owns(pid int) bool {
	if r.PID == 0 {
		return false
	}
	lineage := procs.Lineage(pid)
	position := slices.Index(lineage, r.PID)
	if position <= 0 {
		return position == 0
	}
	child, lives := procs.Identify(lineage[position-1])
	return lives && child.Started >= r.Since
}
