package cycle

import (
	"context"
	"slices"
	"sync"
	"time"

	"chaosctl/internal/runner/clients"
	"chaosctl/metrics/history"
)

// shortCycle is the length up to which a sample of probes would add much to a cycle. Only the first of such cycles takes one.
const shortCycle = time.Second

// recoveryWaiter keeps the probes going after faults and restarts, until the history shows whether the service has recovered.
type recoveryWaiter struct {
	plan  *plan
	rec   *recorder
	nodes *nodeSet
	past  *pastCycles
}

// awaitService waits until the service answers clients again, if it has to with the nodes that run.
func (r *recoveryWaiter) awaitService(ctx context.Context, probes *clients.Probes) {
	if !r.nodes.mustServe() {
		return
	}
	ctx, stop := r.whileServiceIsOwed(ctx)
	defer stop()
	healed := time.Duration(0)
	for _, w := range r.rec.history.FaultWindows {
		healed = max(healed, w.Healed)
	}
	since := r.rec.history.UndisturbedFrom(r.rec.elapsed())
	limit := r.plan.settings.recoveryLimit()
	probes.AwaitService(ctx, healed, since, limit)
	if len(r.rec.history.FaultWindows) > 0 {
		takesSample := !r.past.hasFinished || r.rec.elapsed() > shortCycle
		probes.Confirm(ctx, since, limit, takesSample)
	}
}

// whileServiceIsOwed returns a context that ends once nodes that rely on a restart have exited, and too few are left.
func (r *recoveryWaiter) whileServiceIsOwed(ctx context.Context) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	if slices.ContainsFunc(r.plan.roles, func(r history.Role) bool { return r.Restarts }) {
		watching.Go(func() {
			defer cancel()
			poll(ctx, func(int) bool { return !r.nodes.mustServe() })
		})
	}
	return ctx, func() {
		cancel()
		watching.Wait()
	}
}
