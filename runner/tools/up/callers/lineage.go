package callers

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"chaosctl/internal/linux/procs"
	"chaosctl/internal/linux/userenv"
	"chaosctl/internal/stdlib/each"
)

type process struct {
	procs.ID
	args   []string
	worker string // the variables by which test runners mark a worker, which its children inherit
}

// lineageOf returns a process and its ancestors.
func lineageOf(pid int) []process { return each.Map(procs.Lineage(pid), inspect) }

func inspect(pid int) process {
	read := func(file string) []string {
		text, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/" + file) // it may have ended, or belong to another user
		return strings.Split(strings.TrimRight(string(text), "\x00"), "\x00")
	}
	stat, _ := procs.ReadStat(pid)
	env := userenv.Environment(read("environ"))
	names := []string{"PYTEST_XDIST_WORKER", "NODE_TEST_CONTEXT", "JEST_WORKER_ID", "TINYPOOL_WORKER_ID", "TEST_ENV_NUMBER"}
	markers := each.Map(names, env.Get)
	return process{ID: stat.ID, args: read("cmdline"), worker: strings.Join(markers, "")}
}

// otherTest describes the test process in the lineage of a caller, unless that may be of the same test as the owner of a fault. The clients
// are the processes that have called the API.
//
// The two lineages meet at a common ancestor. If that is a test runner, its two children are different tests. If it has called the API, it
// is the test, and both are its helpers. Otherwise it may be a script that runs an application beside the tests, and only a caller that
// knows the API is a test.
func otherTest(ofOwner, ofCaller []process, clients map[procs.ID]bool) string {
	positionIn := func(lineage []process, p process) int {
		return slices.IndexFunc(lineage, func(other process) bool { return other.ID == p.ID })
	}
	fork := slices.IndexFunc(ofCaller, func(p process) bool { return positionIn(ofOwner, p) >= 0 })
	if fork <= 0 || positionIn(ofOwner, ofCaller[fork]) == 0 { // one of them is unknown, or an ancestor of the other
		return ""
	}
	ancestor := ofCaller[fork]
	branch := ofCaller[fork-1]
	ownBranch := ofOwner[positionIn(ofOwner, ancestor)-1]
	switch {
	case branch.isWorkerOf(ancestor) && ownBranch.isWorkerOf(ancestor):
		return branch.String()
	case clients[ancestor.ID]:
		return ""
	case branch.title() == ownBranch.title() && !branch.isShell():
		return branch.String()
	}
	if i := slices.IndexFunc(ofCaller[:fork], func(p process) bool { return clients[p.ID] }); i >= 0 {
		return ofCaller[i].String()
	}
	return ""
}

// isWorkerOf knows the workers of some test runners. Those of most others have the same title.
func (p process) isWorkerOf(runner process) bool {
	const ofXdist = "import sys;exec(eval(sys.stdin.readline()))" // it sets its variable only later
	isOfRunner := func(arg string) bool { return arg == ofXdist || strings.HasPrefix(arg, "-test.timeout=") }
	return p.worker != runner.worker || slices.ContainsFunc(p.args, isOfRunner)
}

// title returns the arguments without their numbers, because a worker may rename itself, as to "node (vitest 2)".
func (p process) title() string {
	return strings.Join(strings.FieldsFunc(strings.Join(p.args, " "), unicode.IsDigit), "")
}

// isShell reports whether a process may be a subshell, which has the arguments of its script.
func (p process) isShell() bool {
	return slices.Contains([]string{"sh", "bash", "dash", "ash", "zsh"}, strings.TrimPrefix(filepath.Base(p.args[0]), "-"))
}

func (p process) String() string { return fmt.Sprintf("process %d (%s)", p.PID, p.args[0]) }
