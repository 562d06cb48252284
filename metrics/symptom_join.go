package metrics

import (
	"slices"

	"chaosctl/metrics/failure"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

// withoutConsequences merges each symptom into another one that leads to it. Unlike explains, it can use the history.
func withoutConsequences(m *model.Model, all symptoms, deciding []Finding) symptoms {
	for i := len(all) - 1; i >= 0; i-- {
		s := all[i]
		cause := all.find(func(other Symptom) bool { return other.Signature != s.Signature && leadsTo(m, deciding, other, s) })
		if cause == nil {
			continue
		}
		cause.absorb(s)
		cause.Absorbed = slices.Concat(cause.Absorbed, []Signature{s.Signature}, s.Absorbed)
		all = slices.Delete(all, i, i+1)
	}
	return all
}

func leadsTo(m *model.Model, deciding []Finding, cause, s Symptom) bool {
	if s.Operation != "" {
		// An outage of watch follows from a broken watch guarantee: if a feed has lost events, its watchers wait for them in vain.
		return findingOf(deciding, cause.Checker).Guarantee == s.Operation && s.Operation == "watch"
	}
	missing := missingOf(m, s)
	if missing == nil {
		return false
	}
	if missing.Unanswered == missing.Count {
		return cause.Checker == RecoveryTimeCheck && cause.Operation != ""
	}
	// A refusal may also mean that the right to read is lost. So it needs an outage that includes the operation.
	if v, _ := invariantOf(m, s); missing.Unanswered+missing.Refused == missing.Count && cause.Checker == RecoveryTimeCheck {
		return cause.Operation == failure.AllOperations || cause.Operation == failure.Operation(v.Each)
	}
	other := missingOf(m, cause)
	return other != nil && other.Unanswered < other.Count && other.Count == missing.Count && includes(other.Keys, missing.Keys)
}

// missingOf returns nil unless a symptom is that of an invariant which reads operations back one by one.
func missingOf(m *model.Model, s Symptom) *history.Missing {
	v, _ := invariantOf(m, s)
	if broken, _ := v.Violation(); broken != nil {
		return broken.Missing
	}
	return nil
}

func invariantOf(m *model.Model, s Symptom) (history.Invariant, bool) {
	for _, v := range m.Invariants {
		if v.Name == s.Checker {
			return v, true
		}
	}
	return history.Invariant{}, false
}
