package cycle

import (
	"context"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/owed"
	"chaosctl/runner/leases"
)

// awaitSupervisors waits for the nodes that a restart policy is bringing back, as long as for any other restart. It records those that are
// not ready in time.
func (r *restarter) awaitSupervisors(ctx context.Context) error {
	ready, cancel := r.plan.Settings.RestartContext(ctx)
	defer cancel()
	var group sync.WaitGroup
	for node := range r.nodes.all() {
		if !r.nodes.isRestarting(node) {
			continue
		}
		r.hasRestarted = true
		group.Go(func() {
			if restart := r.nodes.startJoined(ready, node); restart.Error != "" {
				_ = r.nodes.node(node).Kill(ctx) // it ends the crash loop; the teardown tries again
				r.rec.addRestarts(restart)
			}
		})
	}
	group.Wait()
	return context.Cause(ctx)
}

// stableAfter is the time after a crash from which a supervised node counts as stable. It includes the longest usual backoff.
const stableAfter = 3 * time.Second

// awaitStable watches each supervised node that has just crashed, until it is stable or clearly in a crash loop. Without this wait, a short
// cycle could end before the loop shows.
func (r *restarter) awaitStable(ctx context.Context) {
	for i, n := range r.nodes.all() {
		if r.nodes.supervisor(i) == nil {
			continue
		}
		before := len(n.Exits())
		wait.Poll(ctx, func(int) bool {
			exits := n.Exits()
			if len(exits) == 0 || len(exits) >= before+owed.CrashLoop || !r.nodes.isRunning(i) {
				return true
			}
			last := exits[len(exits)-1]
			hasCrashed := !last.Killed && last.Status != owed.CleanExit
			isStable := time.Since(last.At) > stableAfter && n.Running()
			return !hasCrashed || isStable
		})
	}
}

// backoff returns the pause before the restart of nodes that keep exiting, as a worker does while its database recovers.
func (r *restarter) backoff(nodes []int) time.Duration {
	const step, leastTries = 100 * time.Millisecond, 10 // within the recovery limit
	var pause time.Duration
	for _, node := range nodes {
		if r.nodes.awaitsRestart(node) {
			pause = max(pause, step*time.Duration(r.crashes(node)-1))
		}
	}
	return min(pause, r.plan.Settings.RecoveryLimit()/leastTries)
}

// crashes counts how often a node has ended by itself since the last fault began.
func (r *restarter) crashes(node int) (count int) {
	var since time.Duration
	for _, w := range r.rec.history.FaultWindows {
		since = max(since, w.InjectStarted)
	}
	for _, e := range r.nodes.node(node).Exits() {
		if !e.Killed && !r.nodes.harness.Caused(node, e) && e.At.Sub(r.rec.started) >= since {
			count++
		}
	}
	return count
}

// awaitLastStarts is like awaitStable, but for the nodes that the cycle restarts itself. A worker without a port counts as ready at once,
// so the cycle could otherwise end between two of its exits. It returns errLateExit if such a node has exited again.
func (r *restarter) awaitLastStarts(ctx context.Context) error {
	for _, restart := range r.rec.history.Restarts {
		if restart.Patient && r.crashes(restart.Node) > 0 {
			wait.Poll(ctx, func(int) bool {
				return r.rec.elapsed()-restart.Started > stableAfter || !r.nodes.isRunning(restart.Node)
			})
		}
	}
	if r.nodes.anyAwaitsRestart() {
		return errLateExit
	}
	return nil
}

// awaitTarget delays a fault that needs a running process, while a restart policy is restarting one of the nodes that the fault must hit.
func (in *injector) awaitTarget(ctx context.Context, f *scheduledFault, aim fault.Aim) {
	needsProcess := slices.Contains(f.Spec.Needs.Lab, lab.Signals) || leases.ChangesProcess(&f.Fault)
	if aim.Count < len(aim.Among) || !needsProcess {
		return
	}
	if slices.ContainsFunc(aim.Among, in.nodes.isRestarting) {
		limited, cancel := context.WithTimeout(ctx, stableAfter)
		defer cancel()
		wait.Poll(limited, func(int) bool { return !slices.ContainsFunc(aim.Among, in.nodes.isRestarting) })
	}
}
