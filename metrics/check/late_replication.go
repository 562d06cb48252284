package check

import (
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

func lateReplicationChecker() Checker {
	return Checker{
		Name:       "late_replication",
		Definition: "No node receives an acknowledged write later than the settle limit.",
		Title:      divergedTitle,
		Signature:  diverged,
		Guarantee:  "converges",
		Family:     history.Rows,
		Check:      modeled(perNamespace(lateReplication)),
		Decisive:   Decisive{Rank: 270, Event: AtArrival, Contradicts: Acked, Note: "the write arrived after the settle limit"},
	}
}

// lateReplication measures how long a node misses a write that it has at the end. The time counts from the
// acknowledgement, the last heal or the node's return, whichever is last, to the last read without the write.
// Jepsen calls this the stable latency.
func lateReplication(n *model.Rows) metrics.Finding {
	if len(n.Required) == 0 {
		return NotTested(noRequiredWrites)
	}
	if !n.Model.HasFullCopies() {
		return NotTested("a key may move to a node at any time")
	}
	m, keys := n.Model, make([]int32, len(n.Required))
	for i, op := range n.Required {
		keys[i] = n.KeyNumber(op.Key)
	}
	delayed, tooLate := map[int32]struct{}{}, map[int32]struct{}{}
	var longest model.Interval
	for node := range n.Expectations.Nodes {
		undisturbed, reads := m.SyncsFrom(node), n.Snapshots(node)
		if undisturbed == history.Unbounded || len(reads) == 0 || reads[len(reads)-1].Stage != history.AtFinal {
			continue
		}
		atEnd := n.Held(reads[len(reads)-1])
		for _, o := range reads[:len(reads)-1] {
			if o.Began < undisturbed {
				continue
			}
			held := n.Held(o)
			for i, op := range n.Required {
				if key := keys[i]; op.Returned <= o.Began && !held.Has(key) && atEnd.Has(key) {
					late := model.Interval{From: max(op.Returned, undisturbed), Until: o.Began}
					if delayed[key] = struct{}{}; late.Length() > longest.Length() {
						longest = late
					}
					if late.Length() > n.Expectations.SettleLimit {
						tooLate[key] = struct{}{}
					}
				}
			}
		}
	}
	gating := m.MustAgree(m.Last(history.AtFinal))
	f := pass(gating)
	if len(tooLate) > 0 {
		f = fail(gating, n.Names(tooLate), "%d writes reached a node up to %v late, the settle limit is %v",
			len(tooLate), longest.Length().Round(time.Millisecond), n.Expectations.SettleLimit)
		if m.IsDueToHost(model.Wait{Interval: longest, IsOver: true}, n.Expectations.SettleLimit) {
			f = starved(m, longest, f)
		}
	}
	f = withNumber(f, "delayed", len(delayed))
	return withNumber(f, "longest_ms", metrics.Milliseconds(longest.Length()))
}
