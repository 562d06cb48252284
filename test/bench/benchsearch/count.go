package main

import (
	"cmp"
	"slices"

	"chaosctl/internal/input/faultexpr"
	"chaosctl/metrics/history"
)

// faultCounts holds the faults that have tested something, by kind. Cheap kills of a cluster that is down would otherwise win.
type faultCounts map[string]int

// add counts the faults of a cycle. The first one follows the acknowledgement of the warm-up.
func (c faultCounts) add(h *history.History) {
	windows := slices.DeleteFunc(slices.Clone(h.FaultWindows), func(w history.FaultWindow) bool { return w.Action || !w.Effective })
	slices.SortStableFunc(windows, func(a, b history.FaultWindow) int { return cmp.Compare(a.InjectStarted, b.InjectStarted) })
	for i, w := range windows {
		if i == 0 || hasAckBetween(h, windows[i-1], w) || hitsRecovery(h, w) {
			kind := faultexpr.Read(w.Fault).Kind
			c[kind]++
		}
	}
}

// total lets no kind count for more than all others together.
func (c faultCounts) total() int {
	var all, most int
	for _, count := range c {
		all += count
		most = max(most, count)
	}
	others := all - most
	return others + min(most, others)
}

func hasAckBetween(h *history.History, earlier, later history.FaultWindow) bool {
	return slices.ContainsFunc(h.Operations, func(op history.Operation) bool {
		return op.Outcome == history.OK && op.Kind != history.Read && op.ContainedIn(earlier.InjectStarted, later.InjectStarted)
	})
}

// hitsRecovery reports whether a fault was aimed at a start or a catch-up, or met a node that was starting.
func hitsRecovery(h *history.History, w history.FaultWindow) bool {
	if during := faultexpr.Read(w.Fault).Param("during"); during == "start" || during == "catch-up" {
		return true
	}
	return slices.ContainsFunc(h.Restarts, func(r history.Restart) bool {
		end := r.Ready
		if end == history.Never { // the start lasted until the next exit of the node
			i := slices.IndexFunc(h.Exits, func(e history.Exit) bool { return e.Node == r.Node && e.At >= r.Started })
			if i < 0 {
				return false
			}
			end = h.Exits[i].At
		}
		return r.Started < w.InjectStarted && w.InjectStarted <= end
	})
}
