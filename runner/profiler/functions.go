package profiler

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster/hook/callhook"
	"chaosctl/cluster/hook/executable"
	"chaosctl/cluster/hook/tracer"
	"chaosctl/cluster/lab"
	"chaosctl/internal/linux/symbols"
	"chaosctl/internal/stdlib/each"
)

// Entry is the first call of a function on a node.
type Entry struct {
	Node     int
	Function string
	At       time.Time
}

// Coverage records when each of a program's own functions first runs. A breakpoint fires only once, so the nodes keep their speed.
type Coverage struct {
	IsWatching bool // at least one node

	cancel func()
	runs   sync.WaitGroup

	mu      sync.Mutex // guards the fields below
	entries []Entry
	gaps    []string
}

// StartCoverage returns once the breakpoints are set. It skips nodes without functions that can be traced.
func StartCoverage(ctx context.Context, nodes []lab.Node, hooks *callhook.Cluster) *Coverage {
	ctx, cancel := context.WithCancel(ctx)
	c := &Coverage{cancel: cancel}
	var programs executable.Cache
	var armed sync.WaitGroup
	for i, n := range nodes {
		if !n.Config().Roles.Of(i).IsTested() {
			continue
		}
		pids, _ := n.Process().PIDs() // it has none if it has just ended
		program := programs.Main(pids)
		if len(program.Own) == 0 || tracer.TraceEachOther(pids) {
			continue
		}
		task := tracer.Task{Processes: tracer.Identify(pids), Executable: program.ID, Watch: executable.Addresses(program.Own)}
		watch, err := hooks.Node(i, n.Config().Dir, n.WrapCommand).Watch(task)
		if err != nil {
			c.addGap(err.Error())
			continue
		}
		c.IsWatching = true
		armed.Add(1)
		c.runs.Go(func() { c.follow(ctx, i, watch, program.Own, sync.OnceFunc(armed.Done)) })
	}
	armed.Wait()
	return c
}

func (c *Coverage) follow(ctx context.Context, node int, watch callhook.Watch, functions symbols.Table, armed func()) {
	defer armed()
	defer time.AfterFunc(armTimeout, armed).Stop()
	for e := range watch.Until(ctx) {
		armed()
		if e.Refusal != "" {
			c.addGap("a node cannot be traced: " + e.Refusal)
		}
		i, isFound := slices.BinarySearchFunc(functions, e.Ran, func(f symbols.Function, address uint64) int { return cmp.Compare(f.Address, address) })
		if isFound {
			c.mu.Lock()
			c.entries = append(c.entries, Entry{Node: node, Function: functions[i].Name, At: time.Now()})
			c.mu.Unlock()
		}
	}
	if err := watch.Close(); err != nil {
		c.addGap(err.Error())
	}
}

func (c *Coverage) addGap(reason string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.gaps = each.AppendNew(c.gaps, "no profile of functions: "+reason)
}

// Stop removes the breakpoints. It returns the entries in the order of time, and the reasons why some may be missing.
func (c *Coverage) Stop() (entries []Entry, gaps []string) {
	c.cancel()
	c.runs.Wait()
	return c.entries, c.gaps
}
