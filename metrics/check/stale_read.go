package check

import (
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

func staleReadChecker() Checker {
	return Checker{
		Name:       "stale_read",
		Definition: "A read of one key shows no older value than its node has acknowledged or shown before.",
		Title:      "Reads miss acknowledged writes",
		Signature:  staleData,
		Guarantee:  "durable",
		Family:     history.Rows,
		Check:      modeled(perField(staleRead)),
		Decisive:   Decisive{Rank: 210, Event: AtReadingOfNode, Contradicts: AckedByNode, Note: "the node had acknowledged or shown a newer state before"},
	}
}

// staleRead covers read-your-writes and monotonic reads of all clients that stay on one node. Other nodes may show a write
// later. After a kill, a node may lack values that it has only shown.
func staleRead(n *model.Rows) metrics.Finding {
	g := n.Expectations.Guarantees
	gating, found := g.Durable && !g.StaleReads, n.StaleReads(n.Model.NodeSession)
	if len(found.Stale) == 0 && len(n.Restarts) > 0 {
		onDisk := n.StaleReads(n.Model.DiskSession)
		found.Stale, found.Example = onDisk.Stale, onDisk.Example
	}
	switch {
	case len(found.Stale) > 0:
		return fail(gating, each.Unique(found.Stale), "%d of %d reads missed what their node had acknowledged or shown before%s",
			len(found.Stale), max(found.Reads, len(found.Stale)), staleValue(n.History, found.Example))
	case found.Reads == 0:
		return NotTested("no key was read alone")
	}
	return withNumber(pass(gating), "reads", found.Reads)
}
