package model

import (
	"net/http"
	"slices"

	"chaosctl/metrics/history"
)

// LastingRefusals returns the operations that the service owed, and declined or often failed for longer than the limit. Those without a
// cause need a control.
func LastingRefusals(m *Model) (refusals []history.Refusal) {
	for _, w := range owedWaits(m, needsControl) {
		r := history.Refusal{
			Operation: w.Operation, From: w.From, Attempts: w.attempts, Status: w.status, Words: w.words, OfUser: w.IsOfUser, Sample: w.sample,
		}
		isKnown := slices.ContainsFunc(refusals, func(other history.Refusal) bool { return isSameRefusal(r, other) })
		if isKnown || !w.exceeds(m.Expectations.MaxRecovery) {
			continue
		}
		if r.NeedsRate() {
			r.Node = w.node
		} else if m.ExcusedUntil() > 0 {
			r.Cause = history.RefusedUnknown
			r.Evidence = "the faults permitted a loss of data, which the operation may need"
		}
		refusals = append(refusals, r)
	}
	return refusals
}

func needsControl(w history.LivenessWait) bool { return w.Declined || w.Sample != nil }

// isSameRefusal reports whether one control decides two refusals.
func isSameRefusal(a, b history.Refusal) bool {
	return a.Operation == b.Operation && a.OfUser == b.OfUser && (a.Sample == nil) == (b.Sample == nil) && a.NeedsRate() == b.NeedsRate()
}

// refusalOf returns the zero value for a wait without a refusal.
func refusalOf(m *Model, w history.LivenessWait) history.Refusal {
	for _, r := range m.Refusals {
		if isSameRefusal(r, history.Refusal{Operation: w.Operation, OfUser: w.OfUser, Sample: w.Sample, Status: w.Status}) {
			return r
		}
	}
	return history.Refusal{}
}

// OnlyDeclined returns an operation of an application that has declined all changes since its last fault, if neither the description
// nor a control explains that. It guesses for existing services and stored campaigns, which have no control: a shop that has sold out
// still serves reads, and still knows the client and the path.
func OnlyDeclined(m *Model) *history.Unserved {
	since := m.UndisturbedFrom(history.Unbounded)
	var hasChanged, hasRead, isLockedOut bool
	for i := range m.Operations {
		switch op := &m.Operations[i]; {
		case op.Returned < since:
		case op.Outcome == history.OK:
			hasChanged = hasChanged || op.Kind != history.Read
			hasRead = hasRead || op.Kind == history.Read
		case op.Kind != history.Read:
			isLockedOut = isLockedOut || op.Code == http.StatusUnauthorized || op.Code == http.StatusNotFound
		}
	}
	if hasChanged || hasRead && !isLockedOut {
		return nil
	}
	for _, check := range m.Liveness {
		for i, u := range check.Unserved {
			isExplained := u.Listed || refusalOf(m, history.LivenessWait{Operation: u.Operation}).Cause == history.RefusedByLoad
			if check.Began >= since && !isExplained {
				return &check.Unserved[i]
			}
		}
	}
	return nil
}
