package resource

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/lab/feature"
	"chaosctl/faults/fault"
	"chaosctl/internal/linux/cgroup"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
)

const burnProgram = "burn-cpu"

// CPUPressure makes a node compete with a busy process for a small part of a core. The quota keeps the other nodes and the clients
// unaffected, and the busy process makes a node wait however little CPU time it needs.
func CPUPressure() fault.Kind {
	return fault.Kind{
		Spec: fault.Spec{
			Name:    "cpu_pressure",
			Summary: "leave one node only a small part of a core, which it shares with a busy process",
			Params: []fault.Param{
				fault.NodeParam("node", "any", "the node to slow down"),
				{Name: "percent", Default: "95", Range: "a number from 1 to 99", Help: "how much of one core is taken away"},
				fault.DurationParam("for", "1s", "how long the pressure lasts"),
			},
			Requirements: []string{"a writable cgroup with the cpu controller"},
			ConflictKey:  "cpu",
			Coverage:     fault.Coverage{Overlap: true},
			Needs:        cgroupNeeds(),
		},
		Variants: []string{"", "percent=90", "percent=80"},
		New: func(p *fault.Params) fault.Injector {
			return cpuPressure{node: p.Node("node"), quota: cgroup.CPUPeriod * time.Duration(100-p.Number("percent", 1, 99)) / 100}
		},
		Programs: append(cgroupPrograms(), cluster.Program{Name: burnProgram, Main: burn}),
	}
}

type cpuPressure struct {
	node   fault.NodeChoice
	quota  time.Duration
	groups []*nodeGroup // by node
}

// Preflight implements fault.Preflighter.
func (cpuPressure) Preflight(ctx context.Context, host lab.Host) error {
	return checkCgroups(ctx, host, cgroup.CPU, feature.LimitCPU)
}

// Prepare implements fault.Preparer.
func (c cpuPressure) Prepare(_ context.Context, s fault.Setup) (_ fault.Injector, err error) {
	c.groups, err = prepareGroups(s, c.node, cgroup.CPU)
	return c, err
}

// throttleTimeout bounds the wait for the first period in which the quota is used up. A busy host may not have that much CPU time.
const throttleTimeout = 10 * cgroup.CPUPeriod

// Inject returns once the kernel has throttled the node.
func (c cpuPressure) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	n, group, err := selectGroup(t, c.node, c.groups)
	if err != nil {
		return nil, err
	}
	starts, wasDown := group.starts.Load(), wait.IsClosed(n.Process.Exited())
	pid, stopBurning, err := startBurning()
	if err != nil {
		return nil, fmt.Errorf("start a busy process: %w", err)
	}
	before := group.Throttled()
	undo := func(context.Context) error {
		defer stopBurning() // it would take long to end within the quota
		return group.Lift(cgroup.CPU)
	}
	if err := errors.Join(group.Add(pid), group.LimitCPU(c.quota), context.Cause(ctx)); err != nil {
		return nil, t.Abort(ctx, []int{n.Number}, err, undo)
	}
	w := history.FaultWindow{Nodes: []int{n.Number}, Facts: map[string]int64{"quota_us": c.quota.Microseconds(), "period_us": cgroup.CPUPeriod.Microseconds()}}
	measure := func(w *history.FaultWindow) {
		periods := group.Throttled() - before
		w.Effective, w.Reason, w.Facts["throttled_periods"] = periods > 0, "the node and the busy process never used up their quota", periods
	}
	waiting, cancel := context.WithTimeout(ctx, throttleTimeout)
	defer cancel()
	_ = cluster.Await(waiting, time.Millisecond, func(context.Context) error { // it may still happen before the heal
		if measure(&w); !w.Effective {
			return errors.New(w.Reason)
		}
		return nil
	})
	return t.Active(w, func(ctx context.Context, w *history.FaultWindow) error {
		if measure(w); wasDown && group.starts.Load() == starts {
			w.Effective, w.Reason = false, "the node was down all the time"
		}
		return undo(ctx)
	}), nil
}

// startBurning returns once the process is busy. It is not in the network of a node, so it is no part of one.
func startBurning() (pid int, stop func(), err error) {
	cmd := cluster.Self(burnProgram)
	if _, err := cmd.StdinPipe(); err != nil {
		return 0, nil, err
	}
	output, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return 0, nil, err
	}
	stop = sync.OnceFunc(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
	if _, err := output.Read(make([]byte, 1)); err != nil {
		stop()
		return 0, nil, err
	}
	return cmd.Process.Pid, stop, nil
}

// burn keeps a core busy until its input ends.
func burn(_ context.Context, _ []string, stdin io.Reader, stdout io.Writer) error {
	if _, err := fmt.Fprintln(stdout); err != nil {
		return err
	}
	ended := make(chan error, 1)
	go func() {
		_, err := io.Copy(io.Discard, stdin)
		ended <- err
	}()
	for len(ended) == 0 {
	}
	return <-ended
}
