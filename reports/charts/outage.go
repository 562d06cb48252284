package charts

import (
	"cmp"
	"slices"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// gap is a time in which clients wrote and no write was acknowledged.
type gap struct{ from, to time.Duration }

// outage places the metrics.LongestOutage of a cycle on its timeline.
type outage struct {
	gap
	length time.Duration // without the times in which chaosctl compared nodes
	open   bool          // no later write was acknowledged
	before time.Duration // the longest gap that ended before the first fault
}

// isVisible reports whether the fault made clients wait clearly longer than before.
func (o outage) isVisible() bool { return o.open || o.length > o.before+o.before/2 }

// findOutage returns false if the cycle has no effective fault or no write that ended after it.
func findOutage(h *history.History, gaps []gap) (outage, bool) {
	longest := metrics.LongestOutage(h)
	if longest == nil {
		return outage{}, false
	}
	from, length := time.Duration(longest.FromMS*float64(time.Millisecond)), time.Duration(longest.MS*float64(time.Millisecond))
	o := outage{gap: gap{from, from + length}, length: length, open: longest.Open}
	for _, s := range h.Stages {
		if !hasClients(s) && s.Name != "restart" && o.from <= s.Began && s.Began < o.to {
			o.to += s.Ended - s.Began
		}
	}
	injected, _, _ := h.FaultSpan()
	for _, g := range gaps {
		if g.to <= injected {
			o.before = max(o.before, g.to-g.from)
		}
	}
	return o, true
}

func hasClients(s history.StageInterval) bool {
	return s.Name == history.LoadStage || s.Name == history.RecoverStage
}

// ackGaps returns the times from an attempt to write until the next acknowledgement. None reaches across the start of a stage.
func ackGaps(h *history.History) []gap {
	writes := returnedWrites(h)
	slices.SortStableFunc(writes, func(a, b *history.Operation) int { return cmp.Compare(a.Returned, b.Returned) })
	var gaps []gap
	isOpen, last := false, time.Duration(0)
	for _, op := range writes {
		if !isOpen || slices.ContainsFunc(h.Stages, func(s history.StageInterval) bool { return last <= s.Began && s.Began <= op.Invoked }) {
			gaps = append(gaps, gap{from: max(op.Invoked, last)})
		}
		gaps[len(gaps)-1].to = op.Returned
		isOpen, last = op.Outcome != history.OK && !op.NotFound && !op.Mismatch, op.Returned
	}
	return gaps
}

// describe states in a sentence how long the service was away.
func (o outage) describe() string {
	length := FormatDuration(o.length)
	switch {
	case o.open:
		return "After the fault, no write was acknowledged for the last " + length + " of the workload."
	case o.before == 0:
		return "After the fault, the longest time without an acknowledged write was " + length + "."
	case o.isVisible():
		return "After the fault, no write was acknowledged for " + length + ". Before it, the longest gap was " + FormatDuration(o.before) + "."
	}
	return "Writes were acknowledged throughout: the longest gap was " + length + ", and " + FormatDuration(o.before) + " before the fault."
}
