package cycle

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
)

// removedData ends the waits for data that a control has removed. A campaign gives missing data the whole recovery limit, because it may
// only be late. The control knows better once the service has done all work that came after the loss. Its methods are safe for concurrent
// use, and its zero value stands for no loss.
type removedData struct {
	at atomic.Int64 // a time.Duration; 0 unless the nodes had no copy that the control has spared
}

func (r *removedData) since() (at time.Duration, isCertain bool) {
	at = time.Duration(r.at.Load())
	return at, at > 0
}

// forgetfulAuditor can evaluate an invariant as if the operations before a time had an unknown outcome.
type forgetfulAuditor interface {
	EvaluateWithout(ctx context.Context, n cluster.NodeConfig, invariant string, before time.Time) history.Evaluation
}

// lacksOnlyRemovedData reports whether an invariant holds for all operations since a certain loss. Until then, a worker may yet give the
// ids of lost operations to later ones, and so hide the loss.
func (a *audit) lacksOnlyRemovedData(ctx context.Context, name string, node int) bool {
	at, isCertain := a.rec.removed.since()
	auditor, canForget := a.auditor.(forgetfulAuditor)
	if !isCertain || !canForget || !a.isFinal.Load() || a.hasJustRestarted() {
		return false
	}
	return auditor.EvaluateWithout(ctx, a.nodes.node(node).Config(), name, a.rec.started.Add(at)).Holds
}

// hasJustRestarted gives other roles a moment to bring the data back.
func (a *audit) hasJustRestarted() (has bool) {
	now := a.rec.elapsed()
	a.rec.withHistory(func(h *history.History) { has = now-h.UndisturbedFrom(now) < stallTimeout })
	return has
}

// hasNoticedLoss reports whether an invariant has missed the data of a control for good. The others may be broken by that loss too.
func (a *audit) hasNoticedLoss() (has bool) {
	if !a.plan.losesData() || a.hasJustRestarted() {
		return false
	}
	a.rec.withHistory(func(h *history.History) {
		has = slices.ContainsFunc(h.Invariants, func(v history.Invariant) bool {
			return slices.ContainsFunc(v.Evaluations, func(e history.Evaluation) bool {
				hasHadItsTime := !v.Eventually || e.CaughtUp
				return v.MissesData(e) && hasHadItsTime
			})
		})
	})
	return has
}

// lacksOnlyRemovedRows reports whether equal nodes show a write that has followed a certain loss. No log can hold older ones then.
func (s *settler) lacksOnlyRemovedRows(readings []history.Observation) bool {
	at, isCertain := s.rec.removed.since()
	if !isCertain || !s.isEqual(readings) {
		return false
	}
	isLater := map[string]bool{}
	for _, op := range s.rec.history.Acked() {
		isLater[op.Hash] = op.Invoked > at
	}
	return slices.ContainsFunc(readings, func(o history.Observation) bool {
		return slices.ContainsFunc(o.Rows, func(r history.Row) bool { return isLater[r.Hash] })
	})
}
