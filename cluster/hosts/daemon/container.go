package daemon

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/linux/hostcmd"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
)

// restartInterval is the time between two requests to an engine to start a container.
const restartInterval = 500 * time.Millisecond

// isInContainer relies on the names of control groups. Unlike a pid from the engine, they cannot mean a process of another machine.
func (s Service) isInContainer(pid int) bool {
	groups := readProc(pid, "cgroup")
	return strings.Contains(groups, s.Container) && !strings.Contains(groups, "conmon-"+s.Container) && !strings.HasPrefix(readProc(pid, "comm"), "runc:[")
}

// lookInContainer takes the oldest process with its descendants. The others are health checks and the shells of users.
func (s Service) lookInContainer() (seen sighting, _ error) {
	var trees []tree
	if r := s.Record; r != nil && r.Main.Lives() && s.isInContainer(r.Main.PID) {
		trees = treesOf([]int{r.Main.PID})
	} else {
		trees = treesOf(each.Filter(procs.All(), s.isInContainer))
	}
	trees = each.Filter(trees, func(t tree) bool { return hasOwnNamespace(t[0].PID, "mnt") }) // the runtime passes through the control group
	if len(trees) == 0 {
		return seen, fmt.Errorf("the container %.12s has no process on this machine", s.Container)
	}
	seen.ids = slices.MinFunc(trees, func(a, b tree) int { return cmp.Or(cmp.Compare(a[0].Started, b[0].Started), a[0].PID-b[0].PID) })
	if slices.ContainsFunc(seen.ids, func(id procs.ID) bool { return len(procs.ListenersIn(id.PID)) > 0 }) {
		if seen.listens = onHost; hasOwnNamespace(seen.ids[0].PID, "net") {
			seen.listens = inContainer
		}
	}
	return seen, nil
}

// HasOwnNetwork reports whether the node is a container outside the network of its host.
func (s Service) HasOwnNetwork() bool { return s.Container != "" && s.Record.Listens == inContainer }

// Age returns for how long the latest known run had lasted when it was found.
func (r *Record) Age() time.Duration { return r.Seen - r.Main.SinceBoot() }

// startContainer repeats the command, because an engine ignores it until it has noticed the end of the container.
func (s Service) startContainer(ctx context.Context, c hostcmd.Command, start Starter) (hasStarted bool, failure error) {
	var asked time.Time
	for began := time.Now(); ; {
		_, missing := s.lookInContainer()
		switch {
		case missing == nil:
			return !asked.IsZero(), nil
		case time.Since(began) > appearTimeout || !wait.Sleep(ctx, findInterval):
			return true, cmp.Or(failure, fmt.Errorf("after the command, %w", missing))
		case time.Since(asked) > restartInterval:
			failure, asked = runToEnd(c, start), time.Now()
		}
	}
}
