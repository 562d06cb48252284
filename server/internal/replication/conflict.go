package replication

import (
	"slices"

	"chaosctl/server/internal/merge"
)

// acknowledged counts a peer for the writes that it has merged. If the peer has newer states of their items, this node
// merges them first: the writes may have lost against them.
func (n *Node) acknowledged(now Time, s *sender, m *Ack) {
	var superseded []*write
	for _, w := range n.writes {
		number, bit := w.sent[s.peer], uint64(1)<<s.peer
		if w.stage != waiting || number == 0 || number > m.Number || w.judged&bit != 0 {
			continue
		}
		w.judged |= bit
		w.answered = true
		if m.IsIncomplete {
			w.incomplete |= bit
		}
		switch {
		case slices.ContainsFunc(w.edits, func(e *edit) bool { return slices.Contains(m.Quarantined, e.after.Key) }):
			w.denied |= bit
		case slices.ContainsFunc(m.Superseded, w.hasEnded):
			w.denied |= bit
			w.ends = append(w.ends, end{s.peer, m.Superseded})
		case slices.ContainsFunc(m.Superseded, w.changed):
			superseded = append(superseded, w)
		default:
			w.stored(s.peer, n)
		}
	}
	if len(superseded) > 0 {
		n.learnSuperseded(s.peer, m.Superseded, superseded)
	}
	n.decideAll(now)
}

// stored counts the copy of a peer.
func (w *write) stored(peer int, n *Node) {
	if peer < n.options.Peers {
		w.copies |= 1 << peer
	}
}

// changed reports whether a write has changed an item.
func (w *write) changed(i merge.Item) bool {
	return slices.ContainsFunc(w.edits, func(e *edit) bool { return e.after.Key == i.Key })
}

// lost reports whether a state does not show what a write made of the item, or has a later fence.
func (w *write) lost(i merge.Item) bool {
	return slices.ContainsFunc(w.edits, func(e *edit) bool {
		return e.after.Key == i.Key && e.isCurrent() && (!merge.Keeps(e.before, e.after, i) && e.isLost(i) || merge.IsFenced(e.before, e.after, i))
	})
}

func (n *Node) learnSuperseded(peer int, items []merge.Item, writes []*write) {
	tries := make([]int, len(writes))
	for i, w := range writes {
		tries[i] = w.try
	}
	n.merge(func(tx Tx) error {
		for _, i := range items {
			if _, _, err := n.mergeItem(tx, i); err != nil {
				return err
			}
		}
		return nil
	}, func(now Time, err error) {
		n.learned(items)
		for i, w := range writes {
			switch {
			case w.stage != waiting || w.try != tries[i] || err != nil:
			case slices.ContainsFunc(items, w.lost):
				w.isLost = true
			default:
				w.stored(peer, n)
			}
		}
		n.decideAll(now)
	})
}

// share notes that another node gets states that waiting writes may have changed.
func (n *Node) share(items []merge.Item) {
	for _, i := range items {
		for _, e := range n.edits[i.Key] {
			e.write.answered = true
		}
	}
}
