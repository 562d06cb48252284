package model

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// uncheckedOutages judges a history without liveness checks. Its traffic shows only whether writes returned.
func uncheckedOutages(m *Model) (waits []Wait) {
	if !m.Expectations.HasProbes() { // the clients may have finished, so only their next acknowledgement says something
		for _, w := range m.FaultWindows {
			wait := m.FirstAck(w)
			wait.Interval = m.owed(wait.Interval)
			waits = append(waits, wait)
		}
		return waits
	}
	requests := make([]*history.Operation, 0, len(m.Operations))
	for i := range m.Operations {
		if op := &m.Operations[i]; op.Returned != history.Never {
			requests = append(requests, op)
		}
	}
	slices.SortStableFunc(requests, func(a, b *history.Operation) int { return cmp.Compare(a.Returned, b.Returned) })
	first, limit := m.firstFault(), m.Expectations.MaxRecovery
	for _, p := range m.periods {
		if !p.mustServe || p.From < first || p.Length() <= limit {
			continue
		}
		var owed []*history.Operation
		for _, op := range requests {
			if p.has(op.Returned) && (op.Outcome == history.OK || op.Invoked >= p.From && !slices.Contains(p.down, op.Node)) {
				owed = append(owed, op)
			}
		}
		if len(owed) == 0 || owed[len(owed)-1].Returned-p.From <= limit {
			continue
		}
		writers, earlier := each.Without(fixedWriters(m, p.Until), p.down), len(waits)
		for _, node := range append(writers, anyNode) {
			waits = append(waits, totalOutage(m, owed, node, p.From))
		}
		for i := earlier; i < len(waits) && len(p.down) > 0; i++ {
			if waits[i].IsFailover = !m.promised.ManualFailover; !m.HasFullCopies() && len(p.down) == 1 {
				waits[i].What = fmt.Sprintf("no failover for the keys of %s: %s", m.nameOf(p.down[0]), waits[i].What)
			}
		}
	}
	return waits
}

// totalOutage returns the longest time in which a node acknowledged no change, although clients tried.
func totalOutage(m *Model, owed []*history.Operation, node int, from time.Duration) (longest Wait) {
	current, lastAck := Interval{From: from}, history.Never
	var relapse *history.Operation // the first failure after lastAck
	for _, op := range owed {
		switch {
		case op.Kind == history.Read || node != anyNode && op.Node != node || op.NotFound || op.Mismatch:
			continue
		case op.Outcome == history.OK:
			if slow := (Interval{max(op.Invoked, from), op.Returned}); lastAck == history.Never && node == anyNode && slow.Length() > current.Length() {
				current = slow
			}
		case lastAck == history.Never:
			current.Until = op.Returned
		case op.Invoked < lastAck:
		case relapse == nil:
			relapse = op
		case op.Invoked >= relapse.Returned: // one request may hang on its own
			current = Interval{relapse.Invoked, op.Returned}
		}
		if current.Length() >= longest.Length() {
			longest = Wait{Interval: current, IsOver: op.Outcome == history.OK}
		}
		if op.Outcome == history.OK {
			current, lastAck, relapse = Interval{}, op.Returned, nil
		}
	}
	if longest.What = "the next acknowledgement after the faults"; node != anyNode {
		longest.What = "the next acknowledgement of " + m.nameOf(node)
	}
	return longest
}

// fixedWriters returns the nodes that must each accept changes up to a time. There are none if drivers choose the node, or if another
// node has taken over: then the system has a leader, although it names none.
func fixedWriters(m *Model, until time.Duration) []int {
	first := m.firstFault()
	if m.Expectations.Routed || slices.ContainsFunc(m.Operations, func(op history.Operation) bool {
		return op.Probe && op.Kind != history.Read && op.Outcome == history.OK && op.ContainedIn(first, until) && !slices.Contains(m.Writers, op.Node)
	}) {
		return nil
	}
	return m.Writers
}
