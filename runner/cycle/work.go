package cycle

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/clients"
)

// minWorkPause is the first pause between two evaluations. Later ones grow with the wait.
const minWorkPause = 20 * time.Millisecond

// workChecker waits between faults for the invariants that hold eventually. Only they show that a worker works: its queue acknowledges
// jobs without it.
//
// Such an invariant is guaranteed only after the load. "No job waits" may never hold while jobs arrive, and "no order is half done" needs
// the retries of the clients. So the clients pause, and the limit counts from their last response.
type workChecker struct {
	scope
	load     *loadDriver
	duty     *dutyTracker
	liveness *livenessChecker
	audit    *audit

	freshFrom time.Duration // earlier operations have been read back
	lag       time.Duration // the length of the last wait, up to the evaluation that held; 0 if the first one held
}

// pendingInvariant is an invariant that has yet to hold at one node.
type pendingInvariant struct {
	history.Invariant
	index, node int
	isJudged    bool // it is overdue if it does not hold in time
	last        history.Evaluation
}

// applies reports whether the cycle can wait for the workers between its faults. It cannot if the last requests of the workload must
// wait for the end of the cycle, such as those that drain a queue.
func (w *workChecker) applies() bool {
	workload := w.load.workload
	canCheckBeforeFinish := workload.Finish == nil || w.plan.Workload.Family == history.Applications
	canPause := workload.Background == nil && canCheckBeforeFinish
	hasFaults := len(w.plan.Schedule.Faults()) > 0 && w.plan.Schedule.CrashPoints == 0 || w.plan.Sweep != nil
	hasInvariants := w.audit.auditor != nil && slices.ContainsFunc(w.audit.auditor.Invariants(), holdsEventually)
	needsCheck := hasFaults || w.plan.surveys()
	return canPause && needsCheck && hasInvariants && w.liveness.monitor != nil
}

// awaitWarmUp waits until the workers have done the work of the warm-up, so that the first fault meets none that is still starting. A
// worker without a port counts as ready at once, so this wait may take the rest of the time allowed for a start.
func (w *workChecker) awaitWarmUp(ctx context.Context) {
	if !w.applies() {
		return
	}
	s := w.plan.Settings
	untilReady := cmp.Or(s.ReadyTimeout, defaultReadyTimeout) - time.Since(w.nodes.upSince)
	w.awaitAll(ctx, w.pending(false), max(s.RecoveryLimit(), untilReady))
}

// await reports whether the invariants have held for the operations since its last success.
func (w *workChecker) await(ctx context.Context) bool {
	if !w.applies() {
		return true
	}
	if !w.plan.Policy.DefersWorkChecks {
		return w.awaitJudged(ctx)
	}
	// Any invariant ends the chain, and the final evaluation gives the verdict.
	return w.awaitAll(ctx, w.pending(true), w.plan.Settings.RecoveryLimit())
}

// awaitJudged is like await, but leaves out the invariants that have never held. Those may only need more load.
func (w *workChecker) awaitJudged(ctx context.Context) bool {
	if !w.applies() {
		return true
	}
	pending := slices.DeleteFunc(w.pending(true), func(p *pendingInvariant) bool { return !p.isJudged })
	return w.awaitAll(ctx, pending, w.plan.Settings.RecoveryLimit())
}

// pending returns the invariants to wait for: those that hold eventually, and are not overdue already.
//
// Not all of them are judged. One that has never held may need more load, as "over 50 orders are paid" does. One that has held may be
// broken by drivers, which cannot pause. An invariant with "each" is always judged, because it reads back only the operations of the
// clients.
func (w *workChecker) pending(hasLoadBegun bool) (all []*pendingInvariant) {
	w.rec.withHistory(func(h *history.History) {
		hasDrivers := hasLoadBegun && slices.ContainsFunc(h.Drivers, runsDuringLoad)
		for i, v := range h.Invariants {
			if !v.Eventually || isOverdue(v) || v.IsWaived() {
				continue
			}
			hasHeld := slices.ContainsFunc(v.Evaluations, func(e history.Evaluation) bool { return e.Holds })
			for _, node := range w.audit.nodesOf(v) {
				mustHoldAgain := hasHeld && !hasDrivers
				all = append(all, &pendingInvariant{Invariant: v, index: i, node: node, isJudged: v.Each != "" || mustHoldAgain})
			}
		}
	})
	return all
}

func (w *workChecker) awaitAll(ctx context.Context, pending []*pendingInvariant, patience time.Duration) bool {
	ctx, resume := context.WithCancel(ctx)
	defer resume()
	w.liveness.monitor.Suspend(ctx)
	direct := clients.Direct{Load: w.load.clients}
	began := w.rec.elapsed()
	changes := w.audit.backlog.changes()
	allowance := w.audit.backlog.allowance()
	idleFrom := history.Unbounded
	for now := began; ; now = w.rec.elapsed() {
		w.lag = now - began
		if !w.evaluate(ctx, pending, w.rec.started.Add(w.freshFrom)) {
			return false
		}
		pending = w.dropDecided(pending)
		var extra time.Duration // an invariant that may only need more load would wait in vain
		if slices.ContainsFunc(pending, func(p *pendingInvariant) bool { return p.isJudged }) {
			extra = min(allowance, maxBacklogTime)
		}
		switch {
		case len(pending) == 0:
			w.freshFrom = began
			w.audit.backlog.done.Store(changes)
			return true
		case now-idleFrom >= patience+extra:
			if extra == allowance {
				w.audit.backlog.done.Store(changes)
			}
			return w.giveUp(ctx, pending, idleFrom, allowance)
		case idleFrom == history.Unbounded && direct.IsIdle():
			direct.SendRetries(ctx)
			idleFrom = w.rec.elapsed()
		}
		left := patience + extra - max(0, w.rec.elapsed()-idleFrom)
		wait.Sleep(ctx, min(max(minWorkPause, (now-began)/2), pauseAfter(pending[0].last), left))
	}
}

// evaluate replaces the last evaluations. It returns false instead if a fault or an exit has come in between.
func (w *workChecker) evaluate(ctx context.Context, pending []*pendingInvariant, since time.Time) bool {
	results := make([]history.Evaluation, len(pending))
	var running sync.WaitGroup
	for i, p := range pending {
		running.Go(func() { results[i] = w.audit.ask(ctx, p.Name, p.node, since) })
	}
	running.Wait()
	if ctx.Err() != nil || !w.duty.isUndisturbed() {
		return false
	}
	for i, p := range pending {
		p.last = results[i]
	}
	return true
}

// dropDecided returns the invariants that are still open. It records those that hold, except the ones with "each": this wait has read back
// only the newest operations, which proves nothing about earlier ones. It also drops a condition that cannot be applied, which the final
// evaluation reports.
func (w *workChecker) dropDecided(pending []*pendingInvariant) (open []*pendingInvariant) {
	for _, p := range pending {
		if p.last.Holds && p.Each == "" {
			w.audit.record(p.index, p.last)
		}
		if !p.last.Holds && p.last.Problem == "" {
			open = append(open, p)
		}
	}
	return open
}

// giveUp records the overdue invariants. If the next fault leaves the time, it first reads back all operations, so that the failure names
// each missing one. It reports whether that has found none after all.
func (w *workChecker) giveUp(ctx context.Context, pending []*pendingInvariant, idleFrom, allowance time.Duration) bool {
	w.evaluate(ctx, pending, time.Time{})
	pending = w.dropDecided(pending)
	for _, p := range pending {
		if p.isJudged {
			p.last.Waited = p.last.Began - idleFrom
			p.last.Allowance = allowance
			w.audit.record(p.index, p.last)
		}
	}
	return len(pending) == 0
}

func isOverdue(v history.Invariant) bool {
	return slices.ContainsFunc(v.Evaluations, func(e history.Evaluation) bool { return e.Waited > 0 })
}
