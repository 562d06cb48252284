package check

import (
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

func monotonicReadsChecker() Checker {
	return Checker{
		Name:       "monotonic_reads",
		Definition: "A node that has shown an acknowledged write does not show an older value, or none, later.",
		Title:      "A node loses acknowledged writes",
		Signature:  dataLoss,
		Guarantee:  "durable",
		Family:     history.Rows,
		Check:      modeled(perField(monotonicReads)),
		Decisive:   Decisive{Rank: 170, Event: AtReadingOfNode, Contradicts: ShownByNode, Note: "the node had shown a newer state before"},
	}
}

// monotonicReads only reports a copy that a node lost in its own kill: the quorum requires a number of
// copies, not particular nodes.
func monotonicReads(n *model.Rows) metrics.Finding {
	gating := n.Expectations.Guarantees.Durable
	whileAlive, acrossKills := map[int32]struct{}{}, map[int32]struct{}{}
	compared := 0
	for _, node := range n.Serving() {
		compared += n.Regressions(node, false, whileAlive)
		if len(n.Restarts) > 0 {
			n.Regressions(node, true, acrossKills)
		}
	}
	switch {
	case len(whileAlive) > 0:
		return fail(gating, n.Names(whileAlive), counted(n.History, "%d", "acknowledged writes disappeared from a node that had shown them, or an older value replaced them"), len(whileAlive))
	case len(acrossKills) > 0:
		return fail(false, n.Names(acrossKills), counted(n.History, "%d", "acknowledged writes that a node had shown were not on it after it was killed"), len(acrossKills))
	case compared == 0, len(n.Required) == 0:
		return NotTested("no node was read twice after a write was acknowledged")
	}
	return pass(gating)
}
