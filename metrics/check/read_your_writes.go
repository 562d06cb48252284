package check

import (
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

func readYourWritesChecker() Checker {
	return Checker{
		Name:       "read_your_writes",
		Definition: "A client that reads a key sees its own last write to it, or a later one, on every node.",
		Title:      "Reads miss acknowledged writes",
		Signature:  staleData,
		Guarantee:  "read-your-writes",
		Family:     history.Rows,
		Check:      modeled(readYourWrites),
		Decisive:   Decisive{Rank: 220, Event: AtFirstReading, Contradicts: Acked, Note: "the client had written a newer value before"},
	}
}

// readYourWrites runs only if the system guarantees it: clients move between nodes, and other systems may show writes later there.
func readYourWrites(x *model.Model) metrics.Finding {
	if !x.Expectations.Guarantees.ReadYourWrites {
		return NotTested("the system does not guarantee it")
	}
	return perField(clientReads)(x)
}

func clientReads(n *model.Rows) metrics.Finding {
	found := n.StaleReads(model.ClientSession)
	switch {
	case found.Bounded == 0:
		return NotTested("no client read a key that it had written")
	case len(found.Stale) > 0:
		return fail(true, each.Unique(found.Stale), "%d of %d reads missed what their client had written before%s",
			len(found.Stale), found.Bounded, staleValue(n.History, found.Example))
	}
	return withNumber(pass(true), "reads", found.Bounded)
}
