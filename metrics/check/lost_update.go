package check

import (
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

func lostUpdateChecker() Checker {
	return Checker{
		Name:       "lost_update",
		Definition: "No node holds, instead of the last acknowledged value of a key, only an older one.",
		Title:      "Acknowledged writes are lost",
		Signature:  dataLoss,
		Guarantee:  "durable",
		Family:     history.Rows,
		Check:      modeled(perField(afterEachRound(lostUpdate))),
		Decisive:   Decisive{Rank: 160, Event: AtLastWrite, Contradicts: ShownByAnyone, Note: "acknowledged, but every node has an older value at the end"},
	}
}

// lostUpdate fails if all nodes that show a key show an older value than its last acknowledged write. If one
// node has a newer value it is divergence, and if none has any value the write is lost.
func lostUpdate(n *model.Rows, end clusterRead) metrics.Finding {
	deleted, _ := n.Floors(end.At, isKind(history.Delete)) // resurrected judges those keys
	floors, writes := n.Floors(end.At, func(op *history.Operation) bool {
		return n.HasOverwrites && op.Kind == history.Write && n.KeyOf(op).Writes > 1 && op.Invoked > deleted[n.KeyNumber(op.Key)]
	})
	if writes == 0 {
		return NotTested("no key was written more than once and acknowledged")
	}
	if lost := keysWith(n, n.Best(end.read, floors), model.Older); len(lost) > 0 {
		return end.lost(n.Model, lost, "%d of %d overwritten keys have an older value than their last acknowledged write on every node", len(lost), floors.Keys())
	}
	return withNumber(end.requireAll(pass(n.Model.KeepsChanges())), "overwritten_keys", floors.Keys())
}
