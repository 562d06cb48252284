package sqlitecalls

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"

	"chaosctl/cluster/lab"
	"chaosctl/internal/linux/procs"
)

var number = regexp.MustCompile(`\d{2,}`)

// Request returns the name of the event, such as "COMMIT shop.db". An End has that of its Commit. The name of a file may have the id of
// a tenant, which is left out.
func (e Event) Request() string {
	step := e.Step
	if step == End {
		step = Commit
	}
	return string(step) + " " + number.ReplaceAllString(filepath.Base(e.Path), "*")
}

// ReachablePath returns the path by which this process reaches the database, while the thread waits.
func (e Event) ReachablePath() string { return fmt.Sprintf("/proc/%d/root%s", e.Thread, e.Path) }

// Node returns the position of the run to which the thread belongs, or -1 for that of a client.
func (e Event) Node(runs []lab.Process) int {
	return slices.IndexFunc(runs, func(run lab.Process) bool {
		pids, _ := run.PIDs() // A node that has ended has none.
		return slices.ContainsFunc(pids, func(pid int) bool { return procs.HasThread(pid, e.Thread) })
	})
}
