package replication

import (
	"cmp"
	"slices"
	"time"
)

// chooseSpares chooses the peers that may merge new writes later, because the others suffice for a quorum. These are the
// ones that have acknowledged most of what they got, and so answer soon. The copies of joining nodes may not count.
func (n *Node) chooseSpares() {
	var live []*sender
	for _, p := range n.members() {
		if p.sender != nil {
			live = append(live, p.sender)
		}
	}
	slices.SortStableFunc(live, func(a, b *sender) int {
		if a.isIncomplete && !b.isIncomplete {
			return 1
		} else if b.isIncomplete && !a.isIncomplete {
			return -1
		}
		return cmp.Or(cmp.Compare(a.pending, b.pending), cmp.Compare(a.longest, b.longest))
	})
	needed := n.options.Writes - 1
	if n.isIncomplete() && needed > 0 {
		needed++
	}
	for i, s := range live {
		s.isSpare = i >= needed
	}
}

// paceFactor is how many times longer than for the last message a receiver waits for the next one.
const paceFactor = 4

// minSeries is the number of messages after which a receiver expects more.
const minSeries = 16

// collect adds received changes to those that wait to be merged. It defers the merge if the sender is likely to send more soon,
// at most by Tuning.MergeDelay. If the peer fails that should have merged a write at once, the client waits as long.
func (r *receiver) collect(now Time, m *Changes) {
	delay, pause := r.node.options.Tuning.MergeDelay, now.Elapsed-r.arrived
	r.arrived = now.Elapsed
	if len(r.waiting) == 0 {
		r.latest = now.Elapsed + delay
	}
	r.waiting = append(r.waiting, m)
	if r.series++; pause > delay {
		r.series = 0
	}
	if len(m.Items) > 0 && (!m.Defer || r.series < minSeries) { // no client waits for a cursor alone
		r.latest = 0
	}
	r.due = min(r.latest, max(r.due, now.Elapsed+paceFactor*pause))
}

// tickAt has the driver call Tick at a time, unless it does so before. Tick then calls tickAt again if necessary.
func (n *Node) tickAt(now Time, at time.Duration) {
	if n.nextTick <= now.Elapsed || n.nextTick > at {
		n.nextTick, n.output.TickIn = at, at-now.Elapsed
	}
}
