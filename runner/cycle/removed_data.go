package cycle

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
)

// removedData holds the time at which the control for losses has removed data, so that the control need not wait for that data. A campaign
// gives missing data the whole recovery limit, because it may only be late. The control can stop as soon as the service has done all work
// that came after the loss.
//
// Its methods are safe for concurrent use, and its zero value stands for no loss.
type removedData struct {
	at atomic.Int64 // a time.Duration; 0 if there was no loss, or if the nodes may still have a copy of the data
}

func (r *removedData) since() (at time.Duration, isCertain bool) {
	at = time.Duration(r.at.Load())
	return at, at > 0
}

// forgetfulAuditor can evaluate an invariant as if the operations before a time had an unknown outcome.
type forgetfulAuditor interface {
	EvaluateWithout(ctx context.Context, n cluster.NodeConfig, invariant string, before time.Time) history.Evaluation
}

// lacksOnlyRemovedData reports whether an invariant holds for all operations after the control's loss. The control must wait for that,
// because a worker may still give the IDs of lost operations to later ones, and so hide the loss.
func (a *audit) lacksOnlyRemovedData(ctx context.Context, name string, node int) bool {
	at, isCertain := a.rec.removed.since()
	auditor, canForget := a.auditor.(forgetfulAuditor)
	if !isCertain || !canForget || !a.isFinal.Load() || a.hasJustRestarted() {
		return false
	}
	return auditor.EvaluateWithout(ctx, a.nodes.node(node).Config(), name, a.rec.started.Add(at)).Holds
}

// hasJustRestarted reports whether the last restart was less than stallTimeout ago. Other roles may still bring the data back.
func (a *audit) hasJustRestarted() (has bool) {
	now := a.rec.elapsed()
	a.rec.withHistory(func(h *history.History) { has = now-h.UndisturbedFrom(now) < stallTimeout })
	return has
}

// hasNoticedLoss reports whether an invariant has finally missed the data that the control removed. The control then stops waiting for the
// other invariants, which the same loss may have broken.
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

// lacksOnlyRemovedRows reports whether the nodes agree, and show a write from after the control's loss. Nodes apply their logs in order, so
// the older, removed rows cannot appear any more.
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
