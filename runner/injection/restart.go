package injection

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/attach"
	"chaosctl/cluster/lab"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
)

// defaultReadyTimeout bounds the start of a node if the Moment does not.
const defaultReadyTimeout = 10 * time.Second

// newestRun is a lab.Process that follows the restarts of a node by one fault.
type newestRun struct{ run atomic.Pointer[lab.Process] }

func (r *newestRun) set(p lab.Process)               { r.run.Store(&p) }
func (r *newestRun) get() lab.Process                { return *r.run.Load() }
func (r *newestRun) PID() int                        { return r.get().PID() }
func (r *newestRun) PIDs() ([]int, error)            { return r.get().PIDs() }
func (r *newestRun) Signal(sig syscall.Signal) error { return r.get().Signal(sig) }
func (r *newestRun) Exited() <-chan struct{}         { return r.get().Exited() }
func (r *newestRun) ThreadStates() ([]byte, error)   { return r.get().ThreadStates() }

// start is Target.Start. The harness records the restart itself, because checkers judge it.
func (w *witness) start(ctx context.Context, number int) error {
	if number < 0 || number >= len(w.nodes) {
		return fmt.Errorf("node %d is not in a cluster of %d", number, len(w.nodes))
	}
	w.vacancies.end()
	n := w.nodes[number]
	before, exits := n.received(), n.member.Exits()
	if !n.ran || !before.sent || !n.hasEnded() || len(exits) == 0 {
		return fmt.Errorf("start node %d: the fault has not ended it", number)
	}
	if err := cmp.Or(w.act(), context.Cause(ctx)); err != nil {
		return err
	}
	if err := attach.AwaitLaunch(context.WithoutCancel(ctx), n.member); err != nil { // a fault may limit only the start itself
		return err
	}
	restart := history.Restart{
		Node: number, Signaled: before.sentAt, Started: w.moment.Elapsed(), Ready: history.Never, Rejoined: history.Never, Joined: true,
	}
	timeout := cmp.Or(w.moment.ReadyTimeout, defaultReadyTimeout)
	ready, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("not ready within %v (--max-recovery, or ready_timeout of a description)", timeout))
	defer cancel()
	err := n.member.Start(ready)
	n.Process.set(n.member.Process())
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) && n.member.Running() { // not every lab kills a node that is not ready
		_ = n.Process.Signal(syscall.SIGKILL) // it may have ended
		wait.Within(n.Process.Exited(), signalTimeout)
	}
	after := signals{stoppedAt: history.Never, killedAt: history.Never}
	switch later := n.member.Exits()[len(exits):]; {
	case err == nil:
		restart.Ready = w.moment.Elapsed()
		restart.Rejoined = restart.Ready
		w.harness.addRestart(restart)
	case ctx.Err() != nil && (len(later) == 0 || later[0].Killed): // the fault has ended the start
		after, err = before, context.Cause(ctx)
	default:
		restart.Error = err.Error()
		restart.TimedOut = ready.Err() != nil
		w.harness.addRestart(restart)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	n.signals = after
	if n.firstExit == nil {
		n.firstExit = &exits[len(exits)-1]
	}
	return err
}

// restartedAfter returns the end of the first run of a node that the fault has started again, or nil.
func (n *node) restartedAfter() *cluster.Exit {
	n.witness.mu.Lock()
	defer n.witness.mu.Unlock()
	return n.firstExit
}

func (h *Harness) addRestart(r history.Restart) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.restarts = append(h.restarts, r)
}

// TakeRestarts returns the restarts by faults since the last call, in order.
func (h *Harness) TakeRestarts() []history.Restart {
	h.mu.Lock()
	defer h.mu.Unlock()
	restarts := h.restarts
	h.restarts = nil
	return restarts
}

// verifyRestarted keeps every node that the fault has ended in the window, because those that are down must be restarted.
func (e *evidence) verifyRestarted(v *verdict) {
	if !v.Restarted && e.find(func(n *node) bool { return n.restartedAfter() != nil }) == nil {
		return
	}
	ended := e.find(func(n *node) bool { return n.restartedAfter() != nil || n.ran && n.received().sent && n.hasEnded() })
	if !v.Restarted {
		v.refuted = append(v.refuted, fmt.Sprintf(`the claim "restarted" is missing: the fault has restarted nodes %v`, ended))
	} else if !slices.Equal(ended, v.Nodes) || len(ended) == 0 {
		v.refute("restarted", "the fault has ended nodes %v, not %v", ended, v.Nodes)
	}
	if v.Killed && len(ended) > 0 {
		v.refute("killed", "the fault restarts nodes")
		v.Killed = false
	}
	if v.Restarted = len(ended) > 0; v.Restarted {
		v.Nodes = ended
	}
}

// activeFrom returns when the effect of a fault began. One that restarts nodes returns from Inject only after its last step.
func (w *witness) activeFrom() time.Duration {
	from := w.moment.Elapsed()
	for _, n := range w.nodes {
		if exit := n.restartedAfter(); exit != nil {
			from = min(from, w.started+max(0, exit.At.Sub(w.startedAt)))
		}
	}
	return from
}
