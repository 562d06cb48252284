package model

import (
	"slices"

	"chaosctl/metrics/history"
)

// AckOfDeadNode returns a write that was sent and acknowledged while its node was dead, or nil. Something else has then responded.
func AckOfDeadNode(m *Model) *history.Operation {
	for i := range m.Operations {
		op := &m.Operations[i]
		if op.Kind != history.Write || op.Outcome != history.OK {
			continue
		}
		dead := m.nodes(down, func(c *condition) bool { return wasDeadDuring(m, c, op) })
		if slices.Contains(dead, op.Node) && !op.Routed || len(dead) == m.Expectations.Nodes {
			return op
		}
	}
	return nil
}

// wasDeadDuring ends with the start of the next process. A node that is cut off from its peers then still counts as down.
func wasDeadDuring(m *Model, c *condition, op *history.Operation) bool {
	if !c.proven.covers(op) {
		return false
	}
	next := m.nextRestart(c.node, c.possible.From)
	return next == nil || op.Returned < next.Started
}

// WouldShowLoss reports whether an invariant that has held says anything about losses. It does not if it has put missing operations
// down to undoing ones, or if a later fault has excused all that had to survive a crash.
func WouldShowLoss(m *Model, v history.Invariant) bool {
	hasTolerated := slices.ContainsFunc(v.Evaluations, func(e history.Evaluation) bool { return e.Final && e.Tolerated > 0 })
	if hasTolerated || !v.ReadsBack() {
		return false
	}
	return slices.ContainsFunc(v.Evaluations, func(e history.Evaluation) bool {
		return m.find(down, func(c *condition) bool {
			hadToSurvive := func(op *history.Operation) bool { return op.Invoked > e.Excused && op.Returned <= c.at }
			return c.at <= e.Ended && m.hasAck(hadToSurvive)
		}) != nil
	})
}

// MissingHalfway returns how many operations were missing in the middle of a wait, or 0 if that is unknown. It distinguishes a slow
// worker from a stuck one. The start of the wait would not: any queue has a backlog then.
func MissingHalfway(m *Model, v history.Invariant, last history.Evaluation) int {
	if !v.Eventually {
		return 0
	}
	waited := WaitFor(m, v, last)
	halfway := waited.From + waited.Length()/2
	for _, e := range v.Evaluations {
		if e.Node == last.Node && e.Missing != nil && halfway <= e.Began && e.Began < last.Began {
			return e.Missing.Count - e.Missing.Unanswered
		}
	}
	return 0
}

// toleratedOperations returns an excuse for each invariant whose last evaluation at a node has tolerated missing operations.
func toleratedOperations(m *Model) (all []Excuse) {
	for _, v := range m.Invariants {
		for _, e := range slices.Backward(v.Evaluations) {
			if e.Final && e.Tolerated > 0 {
				all = append(all, Excuse{
					Interval: Interval{e.Began, e.Ended}, What: missingOperations, Count: e.Tolerated, Nodes: []int{e.Node},
					Reason: "may have undone them without a response, so " + v.Name + " tests no durability",
				})
				break
			}
		}
	}
	return all
}

// HidesCopies reports whether readings cannot show which nodes have a key, because a shard passes each read on, or only the
// leader can be read.
func HidesCopies(m *Model) bool {
	return m.Expectations.Sharded && m.Expectations.ReadsSingleKeys || m.ListsAtLeader
}
