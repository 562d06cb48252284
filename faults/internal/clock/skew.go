// Package clock has the faults that change the clocks of nodes.
package clock

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/lab/feature"
	"chaosctl/faults/fault"
	"chaosctl/internal/linux/vdso"
	"chaosctl/metrics/history"
)

// Limits of a skew. The largest offset is longer than any expiry that a test waits for. A clock never runs backwards by drift.
const (
	maxOffset = 100 * 24 * time.Hour
	maxDrift  = 900 * time.Millisecond
)

// timedWaitLimit follows from the mechanism: the node computes a deadline by its wrong clock, and the kernel waits by the right one.
const timedWaitLimit = "clock_skew makes waits with a wall-clock deadline, such as pthread_cond_timedwait, longer or shorter by the offset; " +
	"a wrong clock of a real host does not"

// Skew changes the wall clock of one node, and later sets it right again.
func Skew() fault.Kind {
	return fault.Kind{
		Spec: fault.Spec{
			Name:    "clock_skew",
			Aliases: []string{"clock_skew_peer"},
			Summary: "change the wall clock of one node",
			Params: []fault.Param{
				fault.NodeParam("node", "any", "the node with the wrong clock"),
				{Name: "offset", Default: "10s", Range: "a duration from -2400h to 2400h", Help: "how far the clock jumps ahead, and back later"},
				{Name: "drift", Default: "0s", Range: "a duration from -900ms to 900ms", Help: "how much the clock gains per second"},
				fault.DurationParam("for", "500ms", "how long the clock is wrong"),
			},
			Requirements: []string{"an x86-64 processor"},
			ConflictKey:  "process",
			Coverage:     fault.Coverage{Contained: true, Overlap: true},
			Needs:        fault.Needs{Lab: []lab.Capability{lab.Signals, lab.Programs}},
		},
		Programs:    []cluster.Program{{Name: clockProgram, Main: serveTask}},
		Variants:    []string{"", "offset=1h", "offset=-10s", "offset=-1m,drift=100ms"},
		AliasParams: map[string]map[string]string{"clock_skew_peer": {"node": "peer"}},
		Tactics: []fault.Tactic{
			{Target: fault.OnRole, Params: "node=any,offset=-1s"}, // as at a leap second, the node sees times again that it has used
			{Target: fault.OnRole, Params: "node=any,offset=-10s"},
			{Target: fault.OnRole, Params: "node=any,offset=1h"},
		},
		New: func(p *fault.Params) fault.Injector {
			s := skew{p.Node("node"), p.DurationWithin("offset", -maxOffset, maxOffset), p.DurationWithin("drift", -maxDrift, maxDrift)}
			if s.offset == 0 && s.drift == 0 {
				p.Reject("offset", "changes nothing without drift")
			}
			return s
		},
	}
}

type skew struct {
	node          fault.NodeChoice
	offset, drift time.Duration
}

// Preflight implements fault.Preflighter.
func (skew) Preflight(ctx context.Context, host lab.Host) error {
	if arch := host.Architecture(); arch != "amd64" {
		return &fault.UnsupportedError{
			Reason: fmt.Sprintf("the clock of a single process can be changed on amd64 only, and this host is %s", arch),
			Remedy: "run it on an x86-64 host",
		}
	}
	return feature.Require(ctx, host, feature.ChangeClock)
}

// Inject changes the clock in all processes of the node. Whether they have read it is known after Heal, which also reaches the
// processes that were forked meanwhile.
func (s skew) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	n, err := s.node.Select(t)
	if err != nil {
		return nil, err
	}
	restore := func(ctx context.Context) error {
		_, err := change(ctx, t, n, task{Action: remove})
		return err
	}
	processes, err := change(ctx, t, n, task{Action: apply, Offset: s.offset, Drift: s.drift})
	_, isUnhealed := errors.AsType[*fault.UnhealedError](err)
	if errors.Is(err, vdso.ErrUnsupported) && !isUnhealed { // no clock has changed, and restore would fail for the same reason
		return nil, &fault.UnsupportedError{Reason: err.Error(), Remedy: "leave it out, or use a program and a kernel with a vDSO"}
	}
	if err != nil {
		return nil, t.Abort(ctx, []int{n.Number}, fmt.Errorf("change the clock of %s: %w", n.Label(), err), restore)
	}
	var beforeFirstAttempt sync.Once
	return t.Active(history.FaultWindow{
		Nodes:  []int{n.Number},
		Reason: "whether the node has read its clock is checked before the heal",
		Limit:  timedWaitLimit,
		Facts: map[string]int64{
			"pid": int64(n.Process.PID()), "processes": int64(processes),
			history.ClockOffsetUS: s.offset.Microseconds(), history.ClockDriftUS: s.drift.Microseconds(),
		},
	}, func(ctx context.Context, w *history.FaultWindow) error {
		beforeFirstAttempt.Do(func() { checkClockRead(ctx, t, n, w) })
		return restore(ctx)
	}), nil
}

// change does a task for the processes of the node while all their threads are stopped. It tries again while a thread is
// in the way. It returns the number of processes.
func change(ctx context.Context, t fault.Target, n fault.Node, k task) (processes int, err error) {
	ctx, cancel := context.WithTimeoutCause(context.WithoutCancel(ctx), fault.HealTimeout, fmt.Errorf("not confirmed within %v", fault.HealTimeout))
	defer cancel()
	for {
		err = n.WhileStopped(ctx, func() error {
			pids, err := n.Process.PIDs()
			if err != nil {
				return err
			}
			processes, k.PIDs = len(pids), pids
			_, err = k.doAt(ctx, t, n.Number)
			return err
		})
		if !errors.Is(err, vdso.ErrBusy) {
			return processes, err
		}
	}
}

// checkClockRead finds out whether the node has read the wrong clock.
func checkClockRead(ctx context.Context, t fault.Target, n fault.Node, w *history.FaultWindow) {
	pids, err := n.Process.PIDs()
	readers, countErr := task{Action: countReaders, PIDs: pids}.doAt(ctx, t, n.Number)
	err = errors.Join(err, countErr)
	w.Facts["processes_that_read_it"] = int64(readers)
	switch {
	case readers > 0:
		w.Effective = true
	case err != nil:
		w.Reason = fmt.Sprintf("cannot find out whether %s has read its clock: %v", n.Label(), err)
	default:
		w.Reason = fmt.Sprintf("%s has not read its clock", n.Label())
	}
}
