package check

import (
	"cmp"
	"fmt"
	"time"

	"chaosctl/internal/input/clip"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

func recoveryTimeChecker() Checker {
	return Checker{
		Name:       "recovery_time",
		Definition: "Nodes that owe service serve every operation, a restarted node is ready, and nodes agree within the recovery limit.",
		Check:      modeled(recoveryTime),
		Decisive:   Decisive{Rank: 290, Event: AtFirstFailure, Evidence: Answers},
	}
}

// recoveryTime measures how long operators wait after a fault until a restarted node accepts requests, the nodes agree, and
// clients are served.
func recoveryTime(m *model.Model) metrics.Finding {
	limit, g := m.Expectations.MaxRecovery, m.Expectations.Guarantees
	isChecked := len(m.Liveness) > 0 // releases judged less, and their campaigns keep their verdicts
	gating := limit > 0 && (isChecked || g.Durable || g.CatchesUp)
	if !isChecked && !m.HasEffect() {
		return NotTested("no fault had an effect")
	}
	agreements, unread := m.Agreements()
	f := pass(gating)
	if len(unread) > 0 {
		f = inconclusive(gating, "%s could not be read when the nodes had to agree", m.Roles.Labels(unread))
	}
	if u := model.OnlyDeclined(m); u != nil {
		f = inconclusive(gating, "the application declined every change after the faults, such as %s: %s", clip.Line(u.Operation, maxName), clip.Line(u.Error, maxError))
	}
	for _, r := range m.Refusals {
		if r.NeedsRate() && r.Cause == history.RefusedUnknown {
			f = inconclusive(gating, "%s may fail more often than before the faults: %s", clip.Line(r.Operation, maxName), r.Evidence)
		}
	}
	if limit > 0 {
		f = judgeWaits(m, f)
	}
	f = withNumber(f, "restart_ms", longest(model.RestartWaits(m)))
	if len(unread) == 0 {
		f = withNumber(f, "agreement_ms", longest(agreements))
	}
	if took := m.Takeover(); took > 0 && m.Expectations.Generated {
		f = withNumber(f, metrics.TakeoverNumber, metrics.Milliseconds(took))
	}
	return withOutage(m, f)
}

// judgeWaits returns the finding about the first wait beyond the limit that has no other explanation, or else f.
func judgeWaits(m *model.Model, f metrics.Finding) metrics.Finding {
	limit := m.Expectations.MaxRecovery
	for _, w := range model.Overdue(m) {
		f = fail(f.Gating, nil, "%s", describeWait(w, limit))
		if w.Control != "" {
			f.Reason += "; " + w.Control
		}
		switch {
		case m.Interrupted:
			return inconclusive(f.Gating, "the cycle was interrupted")
		case m.IsDueToHost(w, limit):
			f = starved(m, w.Interval, f)
		case w.IsFailover && f.Gating:
			f.Guarantee = "failover"
			return f
		default:
			return f
		}
	}
	return f
}

// maxError is the length of a service's message in a finding.
const maxError = 300

func describeWait(w model.Wait, limit time.Duration) string {
	from := clock(w.From)
	length := clock(w.Length())
	switch {
	case w.IsOperation && w.IsOver:
		return fmt.Sprintf("%s for %s, the limit is %v (--max-recovery): %s", w.What, length, limit, clip.Line(w.Error, maxError))
	case w.IsOperation:
		return fmt.Sprintf("%s within %v (--max-recovery), and still not after %s: %s", w.What, limit, length, clip.Line(w.Error, maxError))
	case w.IsRelapse:
		return fmt.Sprintf("%s was read after the faults, but from %s on could not be read for %s: %s", w.What, from, length, w.Error)
	case w.Error != "":
		return fmt.Sprintf("%s was running, but could still not be read %s after the faults that ended at %s: %s", w.What, length, from, w.Error)
	case !w.IsOver:
		return fmt.Sprintf("%s had not come after %s, the limit is %v (--max-recovery)", w.What, length, limit)
	}
	return fmt.Sprintf("%s took %s, the limit is %v (--max-recovery)", w.What, length, limit)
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
