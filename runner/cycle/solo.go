package cycle

import (
	"cmp"
	"context"
	"sync"
	"time"

	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/clients"
	"chaosctl/runner/schedule"
)

// The pause between two runs of an operation that runs alone doubles within these limits.
const (
	minSoloPause = 25 * time.Millisecond
	maxSoloPause = 400 * time.Millisecond
)

// runSolo runs the faults of a round while one client repeats an operation, and all others rest.
//
// Take `on operation "order" kill(node=web,request="COMMIT*")`. The round waits for the requests in flight, injects the fault, and
// sends one order. Its COMMIT is hit, which ends the fault, so no second order follows. Any damage now belongs to this operation, this
// request and this outcome.
func (r *round) runSolo(ctx context.Context, operation string) error {
	defer clients.Direct{Load: r.part.Load}.HoldProbes()()
	limited, cancel := context.WithTimeout(ctx, r.plan.Settings.RecoveryLimit())
	defer cancel()
	if !r.bursts.Rest(limited) { // the first client may still be busy
		return r.runFaults(ctx)
	}
	defer r.injector.liveness.postponeChecks(ctx)()
	active, end := context.WithCancel(ctx)
	var client sync.WaitGroup
	client.Go(func() {
		if wait.For(active, r.begun) {
			repeatAlone(ctx, active, r.bursts, operation, func(history.Operation) bool { return false })
		}
	})
	defer client.Wait()
	defer end()
	return r.runFaults(ctx)
}

// repeatAlone runs an operation until a result is the wanted one, and reports whether that has happened. No further run begins after
// the end of goesOn, but the one in flight is completed.
func repeatAlone(ctx, goesOn context.Context, bursts *clients.Bursts, operation string, isWanted func(history.Operation) bool) bool {
	for pause := minSoloPause; ; pause = min(2*pause, maxSoloPause) {
		op, isSent := bursts.SendAlone(ctx, operation, goesOn.Done())
		if isSent && isWanted(op) {
			return true
		}
		if !isSent || !wait.Sleep(goesOn, pause) {
			return false
		}
	}
}

// awaitSoloAck proves that the service works before a round whose operation runs alone. Other rounds use a burst for that. It reports
// whether the one client has been served. If that takes long, the liveness check takes over, because only its wait can prove an outage.
func (c *chain) awaitSoloAck(ctx context.Context, bursts *clients.Bursts, hasFailed func() bool) bool {
	if c.trySoloAck(ctx, bursts, cmp.Or(c.lastSolo, schedule.AnyOperation), hasFailed) {
		return true
	}
	isServing := !hasFailed() && c.guard.check(ctx, c.plan.System.Roles.Serving(c.plan.Settings.Nodes))
	return isServing && c.trySoloAck(ctx, bursts, schedule.AnyOperation, hasFailed)
}

// trySoloAck reports whether the service acknowledges a change of the one client. It first repeats the operation of the last round
// until that gets no server error, because the fault may have broken only that operation. It then sends any change, because the next
// operation may need its data.
func (c *chain) trySoloAck(ctx context.Context, bursts *clients.Bursts, operation string, hasFailed func() bool) (isAcked bool) {
	const triesPerLimit = 5
	limit := c.plan.Settings.RecoveryLimit()
	resting, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if !bursts.Rest(resting) {
		return false
	}
	trying, stop := context.WithTimeout(ctx, limit/triesPerLimit)
	defer stop()
	hasChoice := len(c.work.load.workload.Operations) > 1
	if hasChoice && operation != schedule.AnyOperation {
		isDecided := func(op history.Operation) bool { return !op.IsServerError() || hasFailed() }
		if !repeatAlone(ctx, trying, bursts, operation, isDecided) {
			return false
		}
	}
	repeatAlone(ctx, trying, bursts, schedule.AnyOperation, func(op history.Operation) bool {
		isAcked = op.Outcome == history.OK && op.Kind != history.Read
		return isAcked || hasFailed()
	})
	return isAcked
}

// clear marks the windows from a position on as harmless.
func (c *chain) clear(from int) {
	c.rec.withHistory(func(h *history.History) {
		for i := from; i < len(h.FaultWindows); i++ {
			h.FaultWindows[i].Cleared = true
		}
	})
}

// isUndamaged reports whether the invariants hold once the client has sent its retries and the workers are done. A chain asks that
// after each operation that ran alone, so it ends with the round that has done the damage.
func (c *chain) isUndamaged(ctx context.Context, bursts *clients.Bursts) bool {
	if c.plan.Workload.Family == history.Applications {
		clients.Direct{Load: bursts.Load}.SendRetries(ctx)
	}
	looking := c.audit.look(ctx)
	isDone := c.work.awaitJudged(ctx)
	looking.Wait()
	return isDone && !c.audit.hasViolation()
}
