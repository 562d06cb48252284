package cycle

import (
	"slices"

	"chaosctl/metrics/history"
)

// waive ends the evaluations of some invariants. The pair is nil unless its serial order has broken them.
func (a *audit) waive(names []string, pair *history.Pair) {
	a.rec.withHistory(func(h *history.History) {
		for i := range h.Invariants {
			if v := &h.Invariants[i]; slices.Contains(names, v.Name) && !v.IsWaived() {
				v.WaivedFor = pair
				v.IsSetAside = pair == nil
			}
		}
	})
}

func (a *audit) isWaived(index int) (is bool) {
	a.rec.withHistory(func(h *history.History) { is = index < len(h.Invariants) && h.Invariants[index].IsWaived() })
	return is
}
