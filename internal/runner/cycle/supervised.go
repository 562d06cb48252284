package cycle

import (
	"context"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/metrics/owed"
)

// awaitSupervisors gives the nodes that their policy is restarting the time of any restart. It records those that miss it.
func (r *restarter) awaitSupervisors(ctx context.Context) error {
	ready, cancel := r.plan.settings.RestartContext(ctx)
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

// awaitStable lets the nodes that have just crashed show whether they are in a crash loop. A cycle may be shorter than that takes.
func (r *restarter) awaitStable(ctx context.Context) {
	for i, n := range r.nodes.all() {
		if r.nodes.supervisor(i) == nil {
			continue
		}
		before := len(n.Exits())
		poll(ctx, func(int) bool {
			exits := n.Exits()
			if len(exits) == 0 || len(exits) >= before+owed.CrashLoop || !r.nodes.isRunning(i) {
				return true
			}
			last := exits[len(exits)-1]
			hasCrashed := !last.Killed && last.Status != owed.CleanExit
			return !hasCrashed || time.Since(last.At) > stableAfter && n.Running()
		})
	}
}

// awaitTarget delays a fault while its only possible nodes are between two runs.
func (in *injector) awaitTarget(ctx context.Context, f *scheduledFault, aim fault.Aim) {
	if aim.Count < len(aim.Among) || !slices.Contains(f.Spec.Needs.Lab, lab.Signals) && !changesProcess(f) {
		return
	}
	if slices.ContainsFunc(aim.Among, in.nodes.isRestarting) {
		limited, cancel := context.WithTimeout(ctx, stableAfter)
		defer cancel()
		poll(limited, func(int) bool { return !slices.ContainsFunc(aim.Among, in.nodes.isRestarting) })
	}
}
