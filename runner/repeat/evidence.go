package repeat

import (
	"cmp"
	"fmt"
	"slices"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/failure"
	"chaosctl/metrics/history"
)

// Find returns the failure of a cycle that repeats a wanted one, also under its former signature or that of a consequence.
// It prefers one at the same request, but accepts others, because a change may have renamed that.
func Find(r metrics.Record, wanted failure.ID) (metrics.Symptom, bool) {
	failures := r.Failures()
	sameRequest := each.Filter(failures, func(s metrics.Symptom) bool { return s.Request.Overlaps(wanted.Request) })
	for _, s := range slices.Concat(sameRequest, failures) {
		hasAlias := s.Former != "" && wanted.Signature.Matches(s.Former) || slices.ContainsFunc(s.Absorbed, wanted.Signature.Matches)
		accepted := failure.Alike | failure.OtherDisk | failure.OtherRole | failure.OtherRequest // the schedule decides these
		if hasAlias {
			accepted |= failure.OtherSignature
		}
		// A repeated fault may take old writes along with the newest, and a reproducer may call a surplus a loss.
		if s.Writes == failure.OldWrites || s.Writes == failure.SurplusWrites {
			accepted |= failure.OtherWrites
		}
		if s.Operation == failure.AllOperations {
			accepted |= failure.OtherOperation
		}
		if s.ID().Is(wanted, accepted) {
			return s, true
		}
	}
	return metrics.Symptom{}, false
}

// HadEffect also accepts an action that began, and could not finish because a fault hit its node meanwhile. That may be the very bug.
func HadEffect(r metrics.Record, w history.FaultWindow) bool {
	if w.Effective || !w.Action || w.InjectStarted == history.Never || len(w.Nodes) == 0 {
		return w.Effective
	}
	return slices.ContainsFunc(r.FaultWindows, func(other history.FaultWindow) bool {
		isMeanwhile := w.InjectStarted <= other.InjectStarted && other.InjectStarted <= w.Healed
		return other.Effective && isMeanwhile && slices.Contains(other.Nodes, w.Nodes[0])
	})
}

// MissingEffect names a fault of a cycle that had no effect, or returns "". Of a repeated fault, one injection suffices.
func MissingEffect(r metrics.Record) string {
	for _, w := range r.FaultWindows {
		hadEffect := slices.ContainsFunc(r.FaultWindows, func(other history.FaultWindow) bool {
			return other.Fault == w.Fault && HadEffect(r, other)
		})
		if w.Facts[history.RequestsLeft] > 0 {
			return w.Fault + " has ended before it had hit each request"
		}
		if !hadEffect {
			return fmt.Sprintf("%s had no effect: %s", w.Fault, cmp.Or(w.Reason, "none was observed"))
		}
	}
	return ""
}

// lacksRequest reports whether the service has never sent the request at which a fault aims.
func lacksRequest(r metrics.Record) bool {
	return slices.ContainsFunc(r.FaultWindows, func(w history.FaultWindow) bool { return w.Facts[history.RequestUnseen] > 0 })
}

// hasMissed reports whether a cycle would prove nothing without its failure.
func (t Task) hasMissed(r metrics.Record) bool {
	lacksCoverage := t.NeedsContained && r.FaultCoverage != nil && r.FaultCoverage.Contained == 0
	return lacksCoverage || r.Checked() == 0 || MissingEffect(r) != ""
}

// Weakening says how the host has weakened a fault of a cycle, or returns "".
func Weakening(r metrics.Record) string {
	for _, w := range r.FaultWindows {
		if w.Facts[history.Weakened] > 0 {
			return cmp.Or(w.Limit, w.Fault)
		}
	}
	return ""
}

// objection says why a cycle without the failure proves nothing although its faults had an effect, or returns "".
func (t Task) objection(r metrics.Record) string {
	if r.Verdict != metrics.Pass {
		for _, f := range r.Findings {
			if f.Gating && f.Verdict == r.Verdict {
				return f.Checker + ": " + f.Reason
			}
		}
		return "the verdict was " + string(r.Verdict)
	}
	if t.Weakening != "" || t.Checker == "" {
		return t.Weakening
	}
	i := slices.IndexFunc(r.Findings, func(f metrics.Finding) bool { return f.Checker == t.Checker })
	if i < 0 {
		return fmt.Sprintf("the checker %s, which saw the failure, did not run", t.Checker)
	}
	f := r.Findings[i]
	isUnpromised := f.Guarantee != "" && r.Guarantees[f.Guarantee] == ""
	if !f.Gating && (f.Verdict == metrics.Fail || isUnpromised) {
		return fmt.Sprintf("the checker %s, which saw the failure, no longer decides the verdict: the system guarantees less", t.Checker)
	}
	return cmp.Or(t.unmetPromise(r, f), t.unserved(r))
}
