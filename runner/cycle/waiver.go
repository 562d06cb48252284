package cycle

import (
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// waive ends the evaluations of the invariants that the serial runs of a pair have broken since a time: those in a list, and those that
// were seen broken meanwhile.
func (a *audit) waive(broken []history.Invariant, since time.Duration, pair history.Pair) {
	isRecent := func(e history.Evaluation) bool { return e.Ended >= since }
	a.rec.withHistory(func(h *history.History) {
		for i := range h.Invariants {
			v := &h.Invariants[i]
			isListed := slices.ContainsFunc(broken, func(other history.Invariant) bool { return other.Name == v.Name })
			wasSeenBroken := slices.ContainsFunc(v.Evaluations, func(e history.Evaluation) bool { return isRecent(e) && e.IsBroken() })
			if isListed || wasSeenBroken {
				v.Evaluations = slices.DeleteFunc(v.Evaluations, isRecent)
				v.WaivedFor = &pair
			}
		}
	})
}

func (a *audit) isWaived(index int) (is bool) {
	a.rec.withHistory(func(h *history.History) { is = index < len(h.Invariants) && h.Invariants[index].WaivedFor != nil })
	return is
}

// hasWaiver reports whether the next pair would lack an invariant on this cluster.
func (a *audit) hasWaiver() (has bool) {
	a.rec.withHistory(func(h *history.History) {
		has = slices.ContainsFunc(h.Invariants, func(v history.Invariant) bool { return v.WaivedFor != nil })
	})
	return has
}
