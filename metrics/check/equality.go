package check

import (
	"slices"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/index"
	"chaosctl/metrics/internal/model"
)

func convergenceChecker() Checker {
	return Checker{
		Name:       metrics.ConvergenceCheck,
		Definition: "After the first settling, every live node holds at least the threshold fraction of the acknowledged writes.",
		Title:      divergedTitle,
		Signature:  diverged,
		Guarantee:  "converges",
		Family:     history.Rows,
		Check:      modeled(convergence),
		Decisive:   Decisive{Rank: 240, Event: AtReadingOfNode, Contradicts: Acked, Note: "the acknowledged write is missing after the first settling"},
	}
}

func convergence(m *model.Model) metrics.Finding {
	isFirstSettling := func(c model.Checkpoint) bool { return c.Stage == history.AtSettleA }
	return atCheckpoints(m, m.Last(history.AtSettleA), isFirstSettling, func(c model.Checkpoint) metrics.Finding {
		return inTime(m, c, convergenceAt(m, c))
	})
}

// convergenceAt only fails on the nodes that were read: an unread node could only lower the bound.
func convergenceAt(m *model.Model, c model.Checkpoint) metrics.Finding {
	gating, measured := m.MustAgree(c), m.Convergence(c, false)
	bound, owed := measured.UpperBound(), measured
	if !model.MustKeep(m, c) {
		owed = m.Convergence(c, true)
	}
	switch {
	case measured.Acked == 0 && len(m.Rollbacks) > 0:
		return NotTested("the faults may have removed every write")
	case measured.Acked == 0 && model.MayEvict(m) && countAcked(m.Operations) > 0:
		return NotTested("the service may have evicted every write")
	case measured.Acked == 0:
		return inconclusive(gating, noRequiredWrites)
	case bound == nil && len(m.Answering(m.Down(c))) == 0:
		return NotTested("no node survived the faults that can answer without the others")
	case bound == nil:
		return inconclusive(gating, "no live node could be read after the first settling")
	}
	f := pass(gating)
	switch least := owed.UpperBound(); {
	case least != nil && *least < m.Expectations.Threshold:
		f = fail(gating, owed.MissingKeys(), "a node held %.4f of the %d checked writes after the heal, at least %v is needed",
			*least, owed.Acked, m.Expectations.Threshold)
	case len(measured.Unread) > 0:
		f = inconclusive(gating, "%s was alive and could not be read in full after the first settling", m.Roles.Labels(measured.Unread))
	}
	f = withNumber(f, metrics.BoundNumber, *bound)
	return withNumber(f, "acked", measured.Acked)
}

func catchesUpChecker() Checker {
	return Checker{
		Name:       metrics.CatchesUpCheck,
		Definition: "After a node was away or killed, all nodes become equal within the settle limit.",
		Title:      divergedTitle,
		Signature:  diverged,
		Guarantee:  "catches-up",
		Family:     history.Rows,
		Check:      modeled(perField(catchesUp)),
		Decisive:   Decisive{Rank: 260, Event: AtFirstReading, Contradicts: Acked, Note: "the nodes still differ after the settle limit"},
	}
}

// catchesUp compares all nodes after the last settling of each round: the second one if a node was restarted, and the first one
// otherwise. The runner ends a settling when nodes are equal or the limit is reached.
func catchesUp(n *model.Rows) metrics.Finding {
	m := n.Model
	return atCheckpoints(m, m.LastSettling(), m.IsComplete, func(c model.Checkpoint) metrics.Finding { return inTime(m, c, caughtUpAt(n, c)) })
}

func caughtUpAt(n *model.Rows, c model.Checkpoint) metrics.Finding {
	gating, gone, settled := n.Model.MustCatchUp(c), n.Model.Gone(c), readsAt(n.Model, n.History, c)
	returned := slices.DeleteFunc(n.Model.Hit(c.At), func(node int) bool { return slices.Contains(gone, node) })
	switch {
	case len(returned) == 0:
		return NotTested("no node was away")
	case len(settled.read) == 0:
		return inconclusive(gating, "no node could be read after the return of %s", n.Roles.Labels(returned))
	}
	settled.read = n.Comparable(settled.read)
	keys, expected := differingKeys(n, settled.read), n.Expected(c, settled.read)
	for _, o := range settled.read {
		keys = append(keys, n.Missing(expected, n.Held(o))...)
	}
	slices.SortFunc(keys, index.CompareKeys)
	switch keys = slices.Compact(keys); {
	case len(keys) > 0:
		return fail(gating, keys, "%d writes did not reach all nodes after the return of %s", len(keys), n.Roles.Labels(returned))
	case len(settled.unread) > 0:
		return inconclusive(gating, "%s could not be read in full after the return of %s", n.Roles.Labels(settled.unread), n.Roles.Labels(returned))
	}
	return pass(gating)
}

func divergenceChecker() Checker {
	return Checker{
		Name:       "divergence",
		Definition: "All nodes hold the same contents at the end.",
		Title:      divergedTitle,
		Signature:  diverged,
		Guarantee:  "converges",
		Family:     history.Rows,
		Check:      modeled(perField(afterEachRound(divergence))),
		Decisive:   Decisive{Rank: 250, Event: AtFirstReading, Contradicts: Acked, Note: "the nodes differ after they have settled"},
	}
}

func divergence(n *model.Rows, end clusterRead) metrics.Finding {
	gating := n.Model.MustAgree(end.Checkpoint)
	if keys := differingKeys(n, n.Comparable(end.read)); len(keys) > 0 {
		return inTime(n.Model, end.Checkpoint, fail(gating, keys, "%d keys differ between nodes at the end", len(keys)))
	}
	return end.requireAll(pass(gating))
}

// differingKeys returns the keys of all values that some reads show and others do not.
func differingKeys(n *model.Rows, reads []history.Observation) []string {
	if len(index.Distinct(reads)) < 2 && !slices.ContainsFunc(reads, func(o history.Observation) bool { return len(o.Rows) == 0 }) {
		return nil
	}
	for _, o := range reads {
		n.Rows(o) // adds all values to the index
	}
	shownBy := make([]int32, len(n.Values)) // number of reads that show a value
	last := make([]int32, len(n.Values))    // last read that shows it, from 1
	for i, o := range reads {
		for _, value := range n.Rows(o) {
			if last[value] != int32(i+1) {
				last[value] = int32(i + 1)
				shownBy[value]++
			}
		}
	}
	keys := map[int32]struct{}{}
	for value, count := range shownBy {
		if count > 0 && int(count) < len(reads) {
			keys[n.Values[value].Key] = struct{}{}
		}
	}
	return n.Names(keys)
}
