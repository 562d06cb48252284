package cycle

import (
	"context"
	"slices"
	"sync"
	"time"

	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/schedule"
)

// restartGuard keeps a restart from repairing a node unseen. Suppose that a worker never reconnects after a kill of its database. If the
// next round kills the worker, the new process does all jobs, and the end of the cycle looks perfect.
//
// So the node must first show that it works. The search waits for that before a round. The faults within a round overlap, or aim at
// each other's recovery. A written schedule keeps its timing, so its check runs beside the round, whenever no fault is active.
type restartGuard struct {
	plan     *plan
	rec      *recorder
	duty     *dutyTracker
	liveness *livenessChecker
	work     *workChecker
}

// suspects returns the nodes that may be restarted in a round after the first.
func (g *restartGuard) suspects(round int) []int { return append(g.targets(round), g.mayExit()...) }

// mayExit returns the nodes whose role may exit and be restarted. Any fault may end such a node, even long after it has stopped working.
func (g *restartGuard) mayExit() (nodes []int) {
	for node := range g.plan.Settings.Nodes {
		if g.plan.System.Roles.Of(node).Restarts {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// targets returns the nodes that the faults of a round may restart. It returns none if that is only the node that the round before has
// just restarted.
func (g *restartGuard) targets(round int) []int {
	rounds := g.plan.Schedule.Rounds
	nodes := schedule.RestartTargets(g.plan.Settings.Nodes, rounds[round].Faults...)
	if len(nodes) != 1 || len(rounds[round-1].Faults) != 1 {
		return nodes
	}
	g.rec.withHistory(func(h *history.History) {
		if len(h.FaultWindows) == 0 {
			return
		}
		last := h.FaultWindows[len(h.FaultWindows)-1]
		hasEndedNodes := last.Killed || last.Restarted
		if hasEndedNodes && slices.Equal(last.Nodes, nodes) && len(last.Guests) == 0 {
			nodes = nil
		}
	})
	return nodes
}

// isNeededAfterSettling reports whether the work of the service must be done before a round.
func (g *restartGuard) isNeededAfterSettling(round int) bool {
	if round == len(g.plan.Schedule.Rounds) || !g.work.applies() {
		return false
	}
	return !g.plan.Policy.DefersWorkChecks || len(g.suspects(round)) > 0
}

// check reports whether some nodes work. It sends the requests of the liveness check, and then waits until the invariants hold for those
// requests.
func (g *restartGuard) check(ctx context.Context, nodes []int) bool {
	if g.liveness.monitor == nil {
		return true
	}
	if len(g.plan.System.Roles) > 0 { // other roles show their work through those that serve
		nodes = slices.Concat(nodes, g.plan.System.Roles.Serving(g.plan.Settings.Nodes))
	}
	if !g.liveness.monitor.Check(ctx, nodes) {
		return false
	}
	return g.plan.Settings.Rate > 0 || g.work.await(ctx) // clients with a fixed rate cannot pause
}

// watch runs the checks beside a round, until stop is called. It begins no check if less than the recovery limit
// remains of the round. Such a check could not fail, and its pause of the clients would leave the next fault without a backlog.
func (g *restartGuard) watch(ctx context.Context, round int, faults *faultProgress) (stop func()) {
	if g.plan.Policy.DefersWorkChecks {
		return func() {}
	}
	const looksPerLimit, checksPerLimit = 50, 4
	limit := g.plan.Settings.RecoveryLimit()
	interval := limit / looksPerLimit
	if !g.plan.Schedule.IsTimed() { // its faults wait for the clients, and most such rounds end much sooner
		interval = limit / checksPerLimit
	}
	lastChance := g.plannedEnd(round) - limit
	ctx, cancel := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		for wait.Sleep(ctx, interval) && g.rec.elapsed() < lastChance {
			gap, end := faults.gap(ctx)
			nodes := g.restartedLater(round)
			if gap.Err() == nil && len(nodes) > 0 && g.duty.isUndisturbed() {
				g.check(gap, nodes)
				wait.Sleep(gap, limit/checksPerLimit)
			}
			end()
		}
	})
	return func() {
		cancel()
		watcher.Wait()
	}
}

// plannedEnd returns the end of a round that begins now. It is Unbounded if that depends on the service.
func (g *restartGuard) plannedEnd(round int) time.Duration {
	s := g.plan.Schedule
	if !s.IsTimed() {
		return history.Unbounded
	}
	for i := range s.Rounds[round].Faults {
		if slices.ContainsFunc(s.Rounds[round].Start(i), func(w schedule.Wait) bool { return w.Event != "" }) {
			return history.Unbounded
		}
	}
	return g.rec.elapsed() + s.Length(round)
}

// restartedLater returns the nodes that may be restarted before the nodes settle. It returns none before the first fault.
func (g *restartGuard) restartedLater(round int) (nodes []int) {
	hasRun := map[string]bool{}
	g.rec.withHistory(func(h *history.History) {
		for _, w := range h.FaultWindows {
			hasRun[w.ID] = true
		}
	})
	if len(hasRun) == 0 {
		return nil
	}
	nodes = g.mayExit()
	last := round
	for g.plan.skipsRecoveryAfter(last) {
		last++
	}
	for _, f := range slices.Concat(scheduleFaults(g.plan.Schedule)[round : last+1]...) {
		if !hasRun[g.plan.windowID(&f)] {
			nodes = append(nodes, schedule.RestartTargets(g.plan.Settings.Nodes, f.Fault)...)
		}
	}
	return nodes
}

// faultProgress knows whether a fault of a round is between its moment and its heal. It is safe for concurrent use, and its zero value
// is ready.
type faultProgress struct {
	mu      sync.Mutex
	running int
	endGap  context.CancelFunc // may be nil
}

func (p *faultProgress) begin() (end func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.running++
	if p.endGap != nil {
		p.endGap()
	}
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.running--
	}
}

// gap returns a context that ends as soon as a fault runs. Only one may be in use.
func (p *faultProgress) gap(ctx context.Context) (context.Context, context.CancelFunc) {
	p.mu.Lock()
	defer p.mu.Unlock()
	ctx, p.endGap = context.WithCancel(ctx)
	if p.running > 0 {
		p.endGap()
	}
	return ctx, p.endGap
}
