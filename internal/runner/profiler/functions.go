package profiler

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/internal/sys/callhook"
	"chaosctl/internal/sys/executable"
	"chaosctl/internal/sys/symbols"
	"chaosctl/internal/sys/tracer"
)

// Entry is the first call of a function on a node.
type Entry struct {
	Node     int
	Function string
	At       time.Time
}

// Coverage records when each of a program's own functions first runs. A breakpoint fires only once, so the nodes keep their speed.
type Coverage struct {
	cancel func()
	runs   sync.WaitGroup

	mu      sync.Mutex // guards entries
	entries []Entry
}

// StartCoverage returns once the breakpoints are set, or nil if no node has functions that can be traced.
func StartCoverage(ctx context.Context, nodes []lab.Node, hooks *callhook.Cluster) *Coverage {
	ctx, cancel := context.WithCancel(ctx)
	c := &Coverage{cancel: cancel}
	var programs executable.Cache
	var armed sync.WaitGroup
	isWatching := false
	for i, n := range nodes {
		pids, _ := n.Process().PIDs() // it has none if it has just ended
		program := programs.Main(pids)
		if len(program.Own) == 0 || n.Config().Roles.Of(i).External || !tracer.IsAvailable(ctx) || tracer.TraceEachOther(pids) {
			continue
		}
		task := tracer.Task{Processes: tracer.Identify(pids), Executable: program.ID, Watch: executable.Addresses(program.Own)}
		watch, err := hooks.Node(i, n.Config().Dir, n.WrapCommand).Watch(ctx, task)
		if err != nil { // the profile of files names the obstacle
			continue
		}
		isWatching = true
		armed.Add(1)
		c.runs.Go(func() { c.follow(ctx, i, watch, program.Own, sync.OnceFunc(armed.Done)) })
	}
	armed.Wait()
	if !isWatching {
		cancel()
		return nil
	}
	return c
}

func (c *Coverage) follow(ctx context.Context, node int, watch callhook.Watch, functions symbols.Table, armed func()) {
	defer armed()
	defer time.AfterFunc(armTimeout, armed).Stop()
	for e := range watch.Until(ctx) {
		armed()
		i, isFound := slices.BinarySearchFunc(functions, e.Ran, func(f symbols.Function, address uint64) int { return cmp.Compare(f.Address, address) })
		if isFound {
			c.mu.Lock()
			c.entries = append(c.entries, Entry{Node: node, Function: functions[i].Name, At: time.Now()})
			c.mu.Unlock()
		}
	}
	_ = watch.Close() // if a node suffers from that, its cycle runs again untraced
}

// Stop removes the breakpoints, and returns the entries in the order of time.
func (c *Coverage) Stop() []Entry {
	c.cancel()
	c.runs.Wait()
	return c.entries
}
