package metrics

import (
	"slices"

	"chaosctl/metrics/history"
)

// FaultCoverage counts the writes and deletes that the faults of a cycle affected. Each counts once, however
// many faults it met.
type FaultCoverage struct {
	InFlight    int `json:"in_flight"`   // fully sent, and unanswered when a fault was injected
	MidWrite    int `json:"mid_write"`   // of those, sent to an affected node and never answered
	Contained   int `json:"contained"`   // began and ended while a fault was active
	Acked       int `json:"acked"`       // of the contained ones, acknowledged
	Overlapping int `json:"overlapping"` // in progress at some time while a fault was active
}

// MeasureFaultCoverage measures the fault coverage of a cycle.
func MeasureFaultCoverage(h *history.History) FaultCoverage {
	var c FaultCoverage
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Kind == history.Read { // a read needs one node, so that it cannot show that a peer is away
			continue
		}
		var inFlight, midWrite, contained, overlapping bool
		for _, w := range h.FaultWindows {
			if !w.HasInterval() {
				continue
			}
			if op.Sent != history.Never && op.Sent <= w.InjectStarted && (op.Returned == history.Never || op.Returned >= w.InjectStarted) {
				inFlight = true
				// A driver hides which node had the request, and may send it again.
				midWrite = midWrite || h.Expectations.Routed || op.Outcome == history.Unknown && op.Code == 0 && slices.Contains(w.Nodes, op.Node)
			}
			contained = contained || op.ContainedIn(w.ActiveFrom, w.HealStarted)
			from := w.ActiveFrom
			if w.Disk == history.DiskCorrupt { // the clients may finish while the files of the killed node are searched
				from = w.InjectStarted
			}
			overlapping = overlapping || op.Overlaps(from, w.HealStarted)
		}
		c.InFlight += countIf(inFlight)
		c.MidWrite += countIf(midWrite)
		c.Contained += countIf(contained)
		c.Acked += countIf(contained && op.Outcome == history.OK)
		c.Overlapping += countIf(overlapping)
	}
	return c
}

func countIf(condition bool) int {
	if condition {
		return 1
	}
	return 0
}
