package check

import (
	"maps"
	"slices"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/index"
)

const corruptionServedCheck = "corruption_served"

func corruptionServedChecker() Checker {
	return Checker{
		Name:       corruptionServedCheck,
		Definition: "A node whose files were damaged shows only keys and values that clients wrote.",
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
	f := indexed(perField(wrongValuesServed))(x)
	return withNumber(f, "refused", len(slices.DeleteFunc(corrupted, func(node int) bool { return !hasRefused(x.History, node) })))
}

func hasRefused(h *history.History, node int) bool {
	promising := *h
	promising.Expectations.Guarantees.DetectsCorruption = true
	return slices.Contains(promising.GoneNodes(), node)
}

func wrongValuesServed(n *index.Namespace) metrics.Finding {
	gating := n.Expectations.Guarantees.DetectsCorruption
	keys, nodes := map[int32]struct{}{}, map[int]struct{}{}
	judge := func(node int, at time.Duration, value int32) {
		if at >= n.CorruptedAt(node) && kindOf(n, value) != possibleRow && !n.Values[value].NotFound {
			keys[n.Values[value].Key], nodes[node] = struct{}{}, struct{}{}
		}
	}
	for _, o := range readsAfterStart(n.History) {
		for _, value := range n.Rows(o) {
			judge(o.Node, o.Began, value)
		}
	}
	for i := range n.Operations { // the other checkers do not see the answers of a node that ends later
		if op := &n.Operations[i]; op.Kind == history.Read && op.Outcome == history.OK && op.Hash != "" {
			judge(op.Node, op.Invoked, n.ValueNumber(op.Key, op.Hash))
		}
	}
	if len(keys) > 0 {
		return fail(gating, n.Names(keys), "%s served %d keys or values from damaged files that no client had written",
			nodeNames(slices.Sorted(maps.Keys(nodes))), len(keys))
	}
	return pass(gating)
}

// needsCopies reports whether missing copies can explain a finding. They cannot explain the behavior of a process, which the
// checkers without a family judge, or a loss on the intact disk of a node.
func needsCopies(c Checker, f metrics.Finding) bool {
	isLoss := f.Verdict == metrics.Fail && c.Guarantee != "" && c.Name != crashDurabilityChecker().Name
	return c.Family != "" && (isLoss || f.Verdict == metrics.Inconclusive)
}

// lostAllCopies replaces a finding that needs a copy of each write. If the nodes have refused their files as promised, that is a result.
func lostAllCopies(h *history.History) metrics.Finding {
	if h.Expectations.Guarantees.DetectsCorruption {
		return NotTested("the nodes that refused their damaged files may have all copies of a write")
	}
	return Inconclusive("the damaged nodes may have all copies of a write: use more nodes, or the guarantee detects-corruption")
}
