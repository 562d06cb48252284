package cycle

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// Auditor is an adapter with invariants. It remembers what clients have sent to a cluster.
type Auditor interface {
	// Invariants returns the invariants, without any evaluations.
	Invariants() []history.Invariant
	// Evaluate checks one invariant at a node. The caller adds the node and the times.
	Evaluate(ctx context.Context, n cluster.NodeConfig, invariant string) history.Evaluation
	// Excuse makes the outcome of the acknowledged operations unknown that began up to a time, because a fault may have undone them.
	Excuse(until time.Time)
	// Remembered returns the number of operations that invariants get.
	Remembered() int
	// Forget prepares for a cluster without data of the campaign.
	Forget()
}

// partialAuditor is an Auditor that can read back only the operations that began since a time.
type partialAuditor interface {
	EvaluateSince(ctx context.Context, n cluster.NodeConfig, invariant string, since time.Time) history.Evaluation
}

// blamingAuditor is an Auditor that can also find Evaluation.Offenders, which takes time.
type blamingAuditor interface {
	EvaluateWithOffenders(ctx context.Context, n cluster.NodeConfig, invariant string) history.Evaluation
	EvaluateUnexcused(ctx context.Context, n cluster.NodeConfig, invariant string, since time.Time) history.Evaluation
}

const (
	auditInterval    = 100 * time.Millisecond
	maxAuditPause    = 2 * time.Second
	auditPauseFactor = 5                      // the ratio of a pause to the length of the evaluation before it
	leastProbeTime   = 500 * time.Millisecond // see addEarlierWait
	// maxRemembered is the number of operations at which a cluster is replaced, because each evaluation reads them all.
	maxRemembered = 3000
)

// audit evaluates the invariants of a system during a cycle.
type audit struct {
	scope
	auditor Auditor // nil if the system has no invariants
	backlog *workBacklog

	cancel   context.CancelFunc // ends the watchers; nil before begin
	watchers *sync.WaitGroup
	isFinal  atomic.Bool

	// These belong to the final wait for the invariants that hold eventually, and only that wait reads them.
	finalFrom, allowance, probeTime time.Duration
}

func newAudit(s scope, load *loadDriver) *audit {
	auditor, _ := s.plan.Server.(Auditor)
	return &audit{scope: s, auditor: auditor, backlog: newWorkBacklog(s.plan, load)}
}

// evaluateFunc evaluates one invariant at one node, and records the result.
type evaluateFunc func() history.Evaluation

func appliesBeforeLoad(v history.Invariant) bool { return v.Each == "" }
func holdsAlways(v history.Invariant) bool       { return !v.Eventually }
func holdsEventually(v history.Invariant) bool   { return v.Eventually }

// begin evaluates the invariants before the first operation. Those that hold always are then watched until stop.
func (a *audit) begin(ctx context.Context) {
	if a.auditor == nil {
		return
	}
	a.rec.history.Invariants = slices.DeleteFunc(a.auditor.Invariants(), a.needsOperations)
	if len(a.plan.precededBy) == 0 {
		a.auditor.Forget()
	}
	a.startEach(ctx, appliesBeforeLoad, func(evaluate evaluateFunc) { evaluate() }).Wait()
	a.watch(ctx)
}

// needsOperations reports whether an invariant reads back operations, of which the sweep of a suite has none.
func (a *audit) needsOperations(v history.Invariant) bool { return v.Each != "" && a.plan.runsSuite() }

// pauseWatchers ends the evaluations in the background, until resume is called.
func (a *audit) pauseWatchers(ctx context.Context) (resume func()) {
	if a.cancel == nil {
		return func() {}
	}
	a.stop()
	return func() { a.watch(ctx) }
}

func (a *audit) watch(ctx context.Context) {
	watching, cancel := context.WithCancel(ctx)
	a.cancel = cancel
	a.watchers = a.startEach(watching, holdsAlways, func(evaluate evaluateFunc) {
		var e history.Evaluation // a violation does not end the watch, because a permitted loss may explain it
		for wait.Sleep(watching, min(pauseAfter(e)*time.Duration(a.plan.slowdown()), maxAuditPause)) {
			e = evaluate()
		}
	})
}

// look starts one more evaluation of each invariant that must always hold. The result waits for their ends.
func (a *audit) look(ctx context.Context) *sync.WaitGroup {
	if a.auditor == nil {
		return &sync.WaitGroup{}
	}
	return a.startEach(ctx, holdsAlways, func(evaluate evaluateFunc) { evaluate() })
}

func (a *audit) stop() {
	if a.cancel != nil {
		a.cancel()
		a.watchers.Wait()
	}
}

// pauseAfter returns the pause after an evaluation. It grows with the cost, so that an invariant does not become the main load of a node.
func pauseAfter(e history.Evaluation) time.Duration {
	if e.Error != "" {
		return auditInterval
	}
	return min(max(auditInterval, auditPauseFactor*(e.Ended-e.Began)), maxAuditPause)
}

// finish waits for the invariants that hold eventually. Then it evaluates the others on the final state. In an outage, it repeats
// no request that has failed, and does not wait beyond the end of a search.
func (a *audit) finish(ctx context.Context, isInOutage bool) error {
	if len(a.rec.history.Invariants) == 0 {
		return nil
	}
	a.rec.withHistory(func(h *history.History) {
		for _, v := range h.Invariants { // the stage runs again after a late exit
			for i := range v.Evaluations {
				v.Evaluations[i].Final = false
			}
		}
	})
	a.rec.updateExcused()
	a.isFinal.Store(true)
	a.plan.expireLogins()
	a.finalFrom = a.rec.elapsed()
	a.allowance = a.backlog.allowance()
	a.probeTime = 0
	if !isInOutage {
		a.probeTime = leastProbeTime + a.allowance - a.backlog.fixed
	}
	limit := a.plan.Settings.RecoveryLimit()
	a.evaluateUntil(ctx, holdsEventually, limit+min(a.allowance, maxBacklogTime), func(e history.Evaluation) bool {
		lacksOnlyResponses := e.Missing != nil && e.Missing.Unanswered == e.Missing.Count
		hasFailed := e.Error != "" || lacksOnlyResponses
		hasNoChance := hasFailed || a.plan.isOverdue()
		givesUp := isInOutage && hasNoChance
		return e.Holds || e.Waited > 0 || e.CaughtUp || givesUp
	})
	a.stop()
	a.evaluateUntil(ctx, holdsAlways, limit, func(e history.Evaluation) bool { return e.Error == "" || isInOutage })
	if !isInOutage {
		a.countForgotten(ctx)
	}
	return a.nodes.checkExits()
}

// countForgotten records the losses of a service without the guarantee durable. The result reports them as excused.
func (a *audit) countForgotten(ctx context.Context) {
	blaming, canBlame := a.auditor.(blamingAuditor)
	if !canBlame || a.plan.Settings.Guarantees.Durable || a.rec.excusedUntil.Load() == 0 {
		return
	}
	for i, v := range a.auditor.Invariants() {
		nodes := a.nodesOf(v)
		if !v.ReadsBack() || len(nodes) == 0 {
			continue
		}
		if e := blaming.EvaluateUnexcused(ctx, a.nodes.node(nodes[0]).Config(), v.Name, a.rec.started); v.MissesData(e) {
			missing := cmp.Or(e.Missing, e.Offenders, &history.Missing{Count: 1})
			a.rec.withHistory(func(h *history.History) { h.Invariants[i].Forgotten = missing.Count })
		}
	}
}

// evaluateUntil repeats the selected invariants at each node until they are decided, at most for a limit.
func (a *audit) evaluateUntil(
	ctx context.Context, selects func(history.Invariant) bool, limit time.Duration, isDecided func(history.Evaluation) bool,
) {
	a.startEach(ctx, selects, func(evaluate evaluateFunc) {
		e := evaluate()
		deadline := e.Began + limit
		isOpen := func() bool { return !isDecided(e) && e.Problem == "" && e.Began < deadline && !a.hasNoticedLoss() }
		for isOpen() && a.nodes.checkExits() == nil && wait.Sleep(ctx, pauseAfter(e)) {
			e = evaluate()
		}
	}).Wait()
}

// startEach starts a function for each selected invariant and each node that it asks.
func (a *audit) startEach(ctx context.Context, selects func(history.Invariant) bool, do func(evaluateFunc)) *sync.WaitGroup {
	var running sync.WaitGroup
	for i, v := range a.auditor.Invariants() {
		for _, node := range a.nodesOf(v) {
			if selects(v) && !a.isWaived(i) {
				running.Go(func() { do(func() history.Evaluation { return a.evaluate(ctx, i, v.Name, node) }) })
			}
		}
	}
	return &running
}

// nodesOf returns the running nodes that an invariant asks.
func (a *audit) nodesOf(v history.Invariant) []int {
	nodes := a.nodes.readable()
	if v.At != "" {
		nodes = a.plan.System.Roles.Members(v.At)
	}
	return slices.DeleteFunc(nodes, func(node int) bool { return !a.nodes.isRunning(node) })
}

func (a *audit) evaluate(ctx context.Context, index int, name string, node int) history.Evaluation {
	hasCaughtUp := a.lacksOnlyRemovedData(ctx, name, node)
	e := a.ask(ctx, name, node, time.Time{})
	e.CaughtUp = hasCaughtUp
	if e.Final && !e.Holds && !a.mustHoldAlways(name) {
		e.Allowance = a.allowance
		if a.plan.Policy.DefersWorkChecks {
			a.addEarlierWait(index, &e)
		}
	}
	isCompleteFinal := e.Final && ctx.Err() == nil
	isEvidence := e.Error == "" || isCompleteFinal
	if isEvidence {
		a.record(index, e)
	}
	return e
}

// addEarlierWait avoids waiting twice for the same broken invariant. No fault follows once an invariant is overdue, so the wait
// in the chain and the final wait are one wait, and their times add up.
//
// The liveness check has sent further operations in between. If the final evaluation misses more than the earlier one, those operations
// first get the time for their work. Otherwise they would count as undone too.
func (a *audit) addEarlierWait(index int, final *history.Evaluation) {
	haveProbesHadTime := final.Began-a.finalFrom >= a.probeTime
	a.rec.withHistory(func(h *history.History) {
		for _, e := range h.Invariants[index].Evaluations {
			isSameWait := e.Node == final.Node && e.Waited > 0 && e.IsBroken() == final.IsBroken() && h.UndisturbedFrom(final.Began) <= e.Began
			if !isSameWait {
				continue
			}
			if haveProbesHadTime || !mayMissMore(*final, e) {
				final.Waited = e.Waited + final.Began - e.Began
				final.Allowance = e.Allowance
			}
		}
	})
}

// mayMissMore reports whether a later evaluation may lack more operations than an earlier one. For an invariant without "each" it returns
// true, because an evaluation keeps only the beginning of the response.
func mayMissMore(later, earlier history.Evaluation) bool {
	return later.Missing == nil || earlier.Missing == nil || later.Missing.Count > earlier.Missing.Count
}

// ask evaluates an invariant without recording that. It may leave out the operations that began before a time.
func (a *audit) ask(ctx context.Context, name string, node int, since time.Time) history.Evaluation {
	began := a.rec.elapsed()
	isFinal := a.isFinal.Load()
	excused := min(time.Duration(a.rec.excusedUntil.Load()), began)
	if excused > 0 {
		a.auditor.Excuse(a.rec.started.Add(excused))
	}
	var e history.Evaluation
	partial, isPartial := a.auditor.(partialAuditor)
	blaming, canBlame := a.auditor.(blamingAuditor)
	isDecisive := func() bool { return isFinal || a.mustHoldAlways(name) }
	switch n := a.nodes.node(node); {
	case !n.Running():
		e.Error = "the node does not run"
	case canBlame && since.IsZero() && isDecisive():
		e = blaming.EvaluateWithOffenders(ctx, n.Config(), name)
	case isPartial:
		e = partial.EvaluateSince(ctx, n.Config(), name, since)
	default:
		e = a.auditor.Evaluate(ctx, n.Config(), name)
	}
	e.Node = node
	e.Began = began
	e.Ended = a.rec.elapsed()
	e.Final = isFinal
	e.Excused = excused
	return e
}

func (a *audit) mustHoldAlways(name string) bool {
	return slices.ContainsFunc(a.auditor.Invariants(), func(v history.Invariant) bool { return v.Name == name && holdsAlways(v) })
}

// record adds an evaluation to the history, in the order of their ends.
func (a *audit) record(index int, e history.Evaluation) {
	a.rec.withHistory(func(h *history.History) {
		v := &h.Invariants[index]
		if v.IsWaived() {
			return
		}
		place := len(v.Evaluations)
		for place > 0 && v.Evaluations[place-1].Ended > e.Ended {
			place--
		}
		v.Evaluations = slices.Insert(v.Evaluations, place, e)
		dropResponse(v.Evaluations[:place+1])
	})
}

// dropResponse keeps the history small. In a node's series of equal results, only the first and the last keep their response.
func dropResponse(all []history.Evaluation) {
	last := all[len(all)-1]
	var series []int
	for i := len(all) - 2; i >= 0 && len(series) < 2; i-- {
		if e := all[i]; e.Node == last.Node {
			isNewViolation := e.IsBroken() && e.Excused != last.Excused
			if e.Holds != last.Holds || e.IsBroken() != last.IsBroken() || isNewViolation || e.Waited > 0 {
				return
			}
			series = append(series, i)
		}
	}
	if len(series) == 2 {
		middle := &all[series[0]]
		middle.Detail = ""
		for _, named := range []*history.Missing{middle.Missing, middle.Offenders} {
			if named != nil {
				named.Keys = slices.Clone(named.Keys[:min(len(named.Keys), metrics.MaxKeys)])
			}
		}
	}
}

// hasViolation reports whether an invariant has been broken before the end of the load. A permitted loss may still excuse that.
func (a *audit) hasViolation() (has bool) {
	a.rec.withHistory(func(h *history.History) {
		has = slices.ContainsFunc(h.Invariants, func(v history.Invariant) bool {
			wasBroken := holdsAlways(v) && slices.ContainsFunc(v.Evaluations, history.Evaluation.IsBroken)
			return isOverdue(v) || wasBroken
		})
	})
	return has
}

// allowsReuse reports whether the next cycle can be judged on this cluster. It cannot after a violation that a fault has excused, because
// the next cycle would find the same violation without that excuse.
func (a *audit) allowsReuse() bool {
	if a.auditor == nil {
		return true
	}
	return a.auditor.Remembered() < maxRemembered && !slices.ContainsFunc(a.rec.history.Invariants, func(v history.Invariant) bool {
		broken, _ := v.Violation()
		return broken != nil || v.IsWaived() || len(v.Evaluations) == 0 || !v.Evaluations[len(v.Evaluations)-1].Holds
	})
}
