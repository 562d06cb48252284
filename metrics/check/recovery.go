package check

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

func recoveryTimeChecker() Checker {
	return Checker{
		Name:       "recovery_time",
		Definition: "After each fault, a restarted node is ready, nodes agree, and clients are served on all keys within the recovery limit.",
		Check:      modeled(recoveryTime),
		Decisive:   Decisive{Rank: 290, Event: AtFirstFailure, Evidence: Answers},
	}
}

// recoveryTime measures how long operators wait after a fault until a restarted node accepts requests, the nodes agree, and
// clients are served.
func recoveryTime(m *model.Model) metrics.Finding {
	limit, g := m.Expectations.MaxRecovery, m.Expectations.Guarantees
	gating := limit > 0 && (g.Durable || g.CatchesUp)
	if !m.HasEffect() {
		return NotTested("no fault had an effect")
	}
	var restarts []model.Wait
	for _, r := range m.Restarts {
		if r.Ready != history.Never {
			restarts = append(restarts, model.Wait{Interval: m.StartTime(r), What: "the restart of " + m.Roles.Label(r.Node), IsOver: true})
		}
	}
	agreements, unread := m.Agreements()
	f := pass(gating)
	if len(unread) > 0 {
		f = inconclusive(gating, "%s could not be read when the nodes had to agree", m.Roles.Labels(unread))
	}
	if limit > 0 {
		f = judgeWaits(m, slices.Concat(restarts, agreements, m.Outages()), f)
	}
	if refused, reason := m.RefusedKind(); len(refused) > 0 {
		f = withOperations(fail(gating, nil, "%s", reason), m.History, refused)
	}
	f = withNumber(f, "restart_ms", longest(restarts))
	if len(unread) == 0 {
		f = withNumber(f, "agreement_ms", longest(agreements))
	}
	if took := m.Takeover(); took > 0 && m.Expectations.Generated {
		f = withNumber(f, metrics.TakeoverNumber, metrics.Milliseconds(took))
	}
	return withOutage(m, f)
}

// judgeWaits returns the finding about the longest wait beyond the limit that has no other explanation, or else f.
func judgeWaits(m *model.Model, waits []model.Wait, f metrics.Finding) metrics.Finding {
	limit := m.Expectations.MaxRecovery
	waits = slices.DeleteFunc(waits, func(w model.Wait) bool { return w.Length() <= limit })
	slices.SortStableFunc(waits, func(a, b model.Wait) int { return cmp.Compare(b.Length(), a.Length()) })
	for _, w := range append(waits, m.Unreadable()...) {
		f = fail(f.Gating, nil, "%s took %v, the limit is %v (--max-recovery)", w.What, w.Length().Round(time.Millisecond), limit)
		if from, took := w.From.Round(time.Millisecond), w.Length().Round(time.Millisecond); w.IsRelapse {
			f.Reason = fmt.Sprintf("%s was read after the faults, but from %v on could not be read for %v: %s", w.What, from, took, w.Error)
		} else if w.Error != "" {
			f.Reason = fmt.Sprintf("%s was running, but could still not be read %v after the faults that ended at %v: %s", w.What, took, from, w.Error)
		}
		switch {
		case m.Interrupted:
			return inconclusive(f.Gating, "the cycle was interrupted")
		case m.IsDueToHost(w, limit):
			f = starved(m, w.Interval, f)
		case w.IsDoubtful:
			f = inconclusive(f.Gating, "%s, but too few changes came before the faults to compare with: use more --writes", f.Reason)
		case w.IsFailover && f.Gating:
			f.Guarantee = "failover"
			return f
		default:
			return f
		}
	}
	return f
}

func longest(waits []model.Wait) (ms float64) {
	for _, w := range waits {
		ms = max(ms, metrics.Milliseconds(w.Length()))
	}
	return ms
}

// withOutage adds how long clients waited for the first acknowledgement after a fault, whether or not the service owed one.
func withOutage(m *model.Model, f metrics.Finding) metrics.Finding {
	name, outage := "", time.Duration(0)
	hasQuorum := len(m.Holding(m.Killed()...)) >= m.Expectations.Quorum && len(m.Serving(m.Killed()...)) > 0
	for _, w := range m.FaultWindows {
		switch wait := m.FirstAck(w); {
		case wait.IsOver:
			name, outage = cmp.Or(name, metrics.FailoverNumber), max(outage, wait.Length())
		case wait.Length() > 0 && hasQuorum:
			name, outage = metrics.NoFailoverNumber, max(outage, wait.Length())
		}
	}
	if name == "" {
		return f
	}
	return withNumber(f, name, metrics.Milliseconds(outage))
}
