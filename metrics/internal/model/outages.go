package model

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"chaosctl/internal/sys/outage"
	"chaosctl/metrics/history"
)

// Outages returns the waits of clients for requests that the service had to serve after a fault.
func (m *Model) Outages() (waits []Wait) {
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
		writers, earlier := without(m.fixedWriters(p.Until), p.down), len(waits)
		for _, node := range append(writers, anyNode) {
			waits = append(waits, m.totalOutage(owed, node, p.From))
		}
		waits = slices.Concat(waits, m.partialOutages(owed, requests, p.down), m.stuckRequests(owed, writers), m.stuckConsumers(owed, p.down), m.stuckOperations(owed))
		for i := earlier; i < len(waits) && len(p.down) > 0; i++ {
			if waits[i].IsFailover = !m.promised.ManualFailover; !m.HasFullCopies() && len(p.down) == 1 {
				waits[i].What = fmt.Sprintf("no failover for the keys of %s: %s", m.nameOf(p.down[0]), waits[i].What)
			}
		}
	}
	return waits
}

// timedOutBefore reports whether a large part of the planned changes failed slowly before a time, as on a host that is too busy.
func (m *Model) timedOutBefore(until time.Duration) bool {
	var changes, timeouts float64
	for i := range m.Operations {
		if op := &m.Operations[i]; !op.Probe && m.isJudged(op) && op.ContainedIn(0, until) {
			if changes++; op.Outcome == history.Unknown && op.Latency() >= minTimeout {
				timeouts++
			}
		}
	}
	return timeouts > largePart*changes
}

// isServed counts an answer about the data, such as "no such row", as service.
func isServed(op *history.Operation) bool {
	return op.Outcome == history.OK || op.NotFound || op.Mismatch
}

// server returns the node to which the outcome of a request is due.
func (m *Model) server(asked int) int {
	if m.Expectations.Routed {
		return anyNode
	}
	return asked
}

func (m *Model) nameOf(node int) string {
	if node == anyNode {
		return "the service"
	}
	return m.Roles.Label(node)
}

// totalOutage returns the longest time in which a node acknowledged no change, although clients tried.
func (m *Model) totalOutage(owed []*history.Operation, node int, from time.Duration) (longest Wait) {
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

// A partial outage counts if chance does not explain why more changes fail than before the faults. If none failed before, a large
// part counts in any case.
const (
	maxChance = 1e-4
	largePart = 0.2
)

// partialOutages finds nodes that keep failing a part of the changes, such as those of one shard.
func (m *Model) partialOutages(owed, all []*history.Operation, down []int) []Wait {
	var waits []Wait
	trackers := map[int]*outage.Tracker{}
	for _, op := range owed {
		node := m.server(op.Node)
		if trackers[node] == nil {
			trackers[node] = &outage.Tracker{Limit: m.Expectations.MaxRecovery}
		}
		t := trackers[node]
		if t.IsOverdue() || !m.isJudged(op) || slices.Contains(down, op.Node) {
			continue
		}
		if t.Add(op.Invoked, op.Returned, op.Outcome == history.OK); !t.IsOverdue() {
			continue
		}
		failures, requests := m.baseline(all, m.isJudged)
		rate := float64(t.Failures) / float64(t.Requests)
		isProven := chance(t.Failures, t.Requests, failures, requests) < maxChance || failures == 0 && rate >= largePart && requests >= minBaseline
		if rate > outage.Tolerance && (isProven || failures == 0) {
			what := fmt.Sprintf("an outage in which %s failed %d of %d changes", m.nameOf(node), t.Failures, t.Requests)
			waits = append(waits, Wait{Interval: Interval{t.From, t.Until}, What: what, IsDoubtful: !isProven, hasTimeouts: op.Returned-op.Invoked >= minTimeout})
		}
	}
	return waits
}

// minBaseline is the least number of acknowledgements that shows that a service used to serve all keys.
const minBaseline = 4

// isJudged reports whether an operation is a change that a healthy service acknowledges. It may refuse a transaction, or an operation
// of an unknown family, for reasons of its own.
func (m *Model) isJudged(op *history.Operation) bool {
	mayRefuse := !m.HasRows() && m.Expectations.Family != history.Queues
	return op.Kind != history.Read && !op.NotFound && !op.Mismatch && (op.Outcome != history.Refused || !mayRefuse)
}

// baseline counts the planned requests before the first fault, and after it those up to the first failure without an excuse. Probes
// that fail say nothing, because they also go to nodes that accept no changes.
func (m *Model) baseline(all []*history.Operation, counts func(*history.Operation) bool) (failures, requests int) {
	first := m.firstFault()
	for _, op := range all {
		switch {
		case !counts(op):
		case op.Returned >= first && (failures > 0 || !isServed(op) && m.owedBy(op.Node, op.Returned).has(op.Invoked)):
			return failures, requests
		case isServed(op):
			requests++
		case op.Returned < first && !op.Probe:
			failures, requests = failures+1, requests+1
		}
	}
	return failures, requests
}

// chance is Fisher's exact test: the probability that the second sample has so few failures if both have the same rate.
func chance(failures, requests, otherFailures, otherRequests int) (p float64) {
	logChoose := func(n, k int) float64 {
		a, _ := math.Lgamma(float64(n + 1))
		b, _ := math.Lgamma(float64(k + 1))
		c, _ := math.Lgamma(float64(n - k + 1))
		return a - b - c
	}
	total := failures + otherFailures
	for k := max(0, total-requests); k <= otherFailures; k++ {
		p += math.Exp(logChoose(otherRequests, k) + logChoose(requests, total-k) - logChoose(requests+otherRequests, total))
	}
	return p
}
