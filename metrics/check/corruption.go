package check

import (
	"maps"
	"slices"
	"strings"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

const corruptionServedCheck = "corruption_served"

func corruptionServedChecker() Checker {
	return Checker{
		Name:       corruptionServedCheck,
		Definition: "A node whose files were damaged shows only keys and values that clients wrote.",
		Title:      "A node serves data from damaged files",
		Signature:  "corruption served",
		Guarantee:  "detects-corruption",
		Family:     history.Rows,
		Check:      corruptionServed,
		Decisive:   Decisive{Rank: 85, Event: AtReadingOfNode, Note: "never written: the node serves its damaged files"},
	}
}

func corruptionServed(x *Cycle) metrics.Finding {
	corrupted := x.CorruptedNodes()
	if !slices.ContainsFunc(x.Restarts, func(r history.Restart) bool { return r.Started > x.CorruptedAt(r.Node) }) {
		return NotTested("no node was restarted on damaged files")
	}
	f := modeled(perField(wrongValuesServed))(x)
	return withNumber(f, "refused", len(slices.DeleteFunc(corrupted, func(node int) bool { return !hasRefused(x.History, node) })))
}

func hasRefused(h *history.History, node int) bool {
	promising := *h
	promising.Expectations.Guarantees.DetectsCorruption = true
	return slices.Contains(promising.GoneNodes(), node)
}

func wrongValuesServed(n *model.Rows) metrics.Finding {
	gating := n.Expectations.Guarantees.DetectsCorruption
	keys, nodes := map[int32]struct{}{}, map[string]struct{}{}
	damaged := n.CorruptedNodes()
	for _, o := range allReads(n) {
		if !slices.ContainsFunc(damaged, func(node int) bool { return (o.Routed || o.Node == node) && o.Began >= n.CorruptedAt(node) }) {
			continue
		}
		for _, value := range n.Rows(o) {
			if kindOf(n, value) != possibleRow && !n.Values[value].NotFound {
				keys[n.Values[value].Key], nodes[sourceOf(n.Roles, o)] = struct{}{}, struct{}{}
			}
		}
	}
	if len(keys) > 0 {
		return fail(gating, n.Names(keys), "%s served %d keys or values from damaged files that no client had written",
			strings.Join(slices.Sorted(maps.Keys(nodes)), ", "), len(keys))
	}
	return pass(gating)
}

// lostAllCopies replaces a finding that needs a copy of each write. If the nodes have refused their files as promised, that is a result.
func lostAllCopies(h *history.History) metrics.Finding {
	if h.Expectations.Guarantees.DetectsCorruption {
		return NotTested("the nodes that refused their damaged files may have all copies of a write")
	}
	return Inconclusive("the damaged nodes may have all copies of a write: use more nodes, or the guarantee detects-corruption")
}
