package check

import (
	"cmp"
	"slices"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/index"
)

func monotonicReadsChecker() Checker {
	return Checker{
		Name:       "monotonic_reads",
		Definition: "A node that has shown an acknowledged write does not show an older value, or none, later.",
		Guarantee:  "durable",
		Family:     history.Rows,
		Check:      indexed(perField(monotonicReads)),
		Decisive:   Decisive{Rank: 170, Event: AtReadingOfNode, Contradicts: ShownByNode, Note: "the node had shown a newer state before"},
	}
}

// monotonicReads only reports a copy that a node lost in its own kill: the quorum requires a number of
// copies, not particular nodes.
func monotonicReads(n *index.Namespace) metrics.Finding {
	gating := n.Expectations.Guarantees.Durable
	v, ages := newVisibility(n), valueAges(n, 2)
	whileAlive, acrossKills := map[int32]struct{}{}, map[int32]struct{}{}
	compared := 0
	for _, node := range n.Serving() {
		source, isKnown := n.Source(node)
		if !isKnown { // each read may show another copy
			continue
		}
		reads := snapshotsOf(n.History, node)
		compared += max(0, len(reads)-1)
		for _, part := range splitByKills(n.History, source, reads) {
			v.addRegressions(part, ages, whileAlive)
		}
		if !hasLostData(n.History, source) {
			v.addRegressions(reads, ages, acrossKills)
		}
	}
	switch {
	case len(whileAlive) > 0:
		return fail(gating, n.Names(whileAlive), "%d acknowledged writes disappeared from a node that had shown them, or an older value replaced them", len(whileAlive))
	case len(acrossKills) > 0:
		return fail(false, n.Names(acrossKills), "%d acknowledged writes that a node had shown were not on it after it was killed", len(acrossKills))
	case compared == 0, len(n.Required) == 0:
		return NotTested("no node was read twice after a write was acknowledged")
	}
	return pass(gating)
}

// hasLostData reports whether a fault removed data from a node's disk.
func hasLostData(h *history.History, node int) bool {
	return slices.ContainsFunc(h.FaultWindows, func(w history.FaultWindow) bool {
		return w.Disk != history.DiskIntact && slices.Contains(w.Nodes, node)
	})
}

// addRegressions adds the keys that a read shows and a later read, begun after the first one ended, does not
// show, or shows with an older value.
func (v *visibility) addRegressions(reads []history.Observation, ages map[history.KeyValue]valueAge, regressed map[int32]struct{}) {
	if len(reads) < 2 {
		return
	}
	for _, key := range v.missingSince(reads, v.firstShownForGood(reads)) {
		regressed[key] = struct{}{}
	}
	if len(ages) == 0 {
		return
	}
	byEnd := slices.Clone(reads)
	slices.SortStableFunc(byEnd, func(a, b history.Observation) int { return cmp.Compare(a.Ended, b.Ended) })
	newest := latest[string]{} // begin of the newest acknowledged write that was shown
	for _, o := range reads {
		for len(byEnd) > 0 && byEnd[0].Ended <= o.Began {
			for _, r := range byEnd[0].Rows {
				if age, known := ages[history.KeyValue{Key: r.Key, Hash: r.Hash}]; known {
					newest.add(r.Key, age.ackedWriteBegan)
				}
			}
			byEnd = byEnd[1:]
		}
		for _, r := range o.Rows {
			age, known := ages[history.KeyValue{Key: r.Key, Hash: r.Hash}]
			if key := v.KeyNumber(r.Key); known && v.ackedAt[key] != history.Unbounded && age.shownUntil < newest[r.Key] {
				regressed[key] = struct{}{}
			}
		}
	}
}

// splitByKills splits the reads of a node at the times when it was killed, or restarted for another reason.
func splitByKills(h *history.History, node int, reads []history.Observation) [][]history.Observation {
	var kills []time.Duration
	for _, w := range h.FaultWindows {
		if w.Killed && slices.Contains(w.Nodes, node) {
			kills = append(kills, deadFrom(w))
		}
	}
	for _, r := range h.RestartsWithoutKill(node) {
		kills = append(kills, r.Started)
	}
	slices.Sort(kills)
	var parts [][]history.Observation
	for _, at := range kills {
		i := slices.IndexFunc(reads, func(o history.Observation) bool { return o.Began >= at })
		if i < 0 {
			i = len(reads)
		}
		parts, reads = append(parts, reads[:i]), reads[i:]
	}
	return append(parts, reads)
}
