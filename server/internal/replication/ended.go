package replication

import (
	"math/bits"
	"slices"

	"chaosctl/server/internal/merge"
)

// end says that a write changed a memory that had ended on a peer, for instance because it was deleted there. By its time, the
// write would win. But if the end was acknowledged, the request must fail.
type end struct {
	peer  int
	items []merge.Item // as the peer had them before it merged the write
}

func (w *write) hasEnded(i merge.Item) bool {
	return slices.ContainsFunc(w.edits, func(e *edit) bool {
		return e.after.Key == i.Key && e.isCurrent() && merge.HasEnded(i, e.after)
	})
}

// knowsEnd reports whether one of the nodes that have answered must know of the end if it was acknowledged, and of all
// acknowledged changes after it.
func (n *Node) knowsEnd(w *write) bool {
	judged := bits.OnesCount64(w.judged & (1<<n.options.Peers - 1))
	return len(w.ends) > 0 && judged+n.options.Writes > n.options.Peers
}

// acknowledge ends the wait of a write that has enough copies. If it deleted memories, enough nodes must first know that this
// is final, so that no late update brings them back.
func (n *Node) acknowledge(w *write) {
	var ended []merge.Item
	for _, e := range w.edits {
		if e.try < w.try || e.after.Kind != "" || e.after.Exists() || e.after.IsLocal() { // the last try may not have deleted it
			continue
		}
		if final := merge.End(e.after); !merge.Equal(final, e.after) {
			ended = append(ended, final)
		}
	}
	if len(ended) == 0 || w.isFinal {
		n.end(w, Acknowledged)
		return
	}
	w.holds++
	w.isFinal, w.isIrrevocable = true, true
	n.merge(func(tx Tx) error {
		for _, i := range ended {
			if _, err := merge.Apply(tx, i); err != nil {
				return err
			}
		}
		return nil
	}, func(now Time, err error) {
		w.holds--
		if err == nil {
			n.learned(ended)
		} else if w.stage == waiting {
			n.end(w, Unknown)
		}
		n.decide(now, w)
	})
}

// finalized has a write wait for the copies of an item that says that its deletion is final. It also waits if another client has
// created the title again, because that create may never reach the peers.
func (n *Node) finalized(c Change, made []*write) []*write {
	for _, e := range n.edits[c.Key] {
		if w := e.write; w.isFinal && w.stage == waiting && (!c.Exists() || c.EndedAt() > e.current.EndedAt()) {
			if !slices.Contains(made, w) {
				w.begin()
				w.isFinal = true
				made = append(made, w)
			}
			w.last, w.isLocal = c.Seq, false
		}
	}
	return made
}

// restoreEnds removes the effect of a write on memories that have ended, and has the client's transaction run again. Other
// writes to these memories wait until that is done.
func (n *Node) restoreEnds(w *write) {
	ends, try := w.ends, w.try
	w.ends = nil
	items := joinItems(ends)
	edits := make([][]edit, len(items))
	held := []*write{w}
	for i, item := range items {
		for _, e := range n.edits[item.Key] {
			edits[i] = append(edits[i], *e)
			held = append(held, e.write)
		}
	}
	for _, w := range held {
		w.holds++
	}
	isRestored := false
	n.merge(func(tx Tx) error {
		isRestored = false
		for i, item := range items {
			restored, err := n.restoreEnd(tx, item, edits[i])
			if err != nil {
				return err
			}
			isRestored = isRestored || restored
		}
		return nil
	}, func(now Time, err error) {
		n.learned(items)
		for _, w := range held {
			w.holds--
		}
		switch {
		case w.stage != waiting || w.try != try || err != nil: // it runs again already
		case isRestored || slices.ContainsFunc(w.edits, func(e *edit) bool { return e.isLost(e.current) || merge.HasEnded(e.former, e.after) }):
			n.retry(now, w)
		default: // the memory has changed since that end
			for _, e := range ends {
				w.denied &^= 1 << e.peer
				w.stored(e.peer, n)
			}
		}
		n.decideAll(now)
	})
}

// joinItems returns what the peers together know of each memory. One of them may lack changes that another one has acknowledged.
func joinItems(ends []end) (items []merge.Item) {
	for _, e := range ends {
		for _, item := range e.items {
			known := slices.IndexFunc(items, func(other merge.Item) bool { return other.Key == item.Key })
			if known < 0 {
				items = append(items, item)
			} else {
				items[known] = merge.Join(items[known], item)
			}
		}
	}
	return items
}

// restoreEnd merges an item. It returns true if it restored the end of a memory that edits had continued, or cannot.
func (n *Node) restoreEnd(tx Tx, item merge.Item, edits []edit) (bool, error) {
	_, state, err := n.mergeItem(tx, item)
	if err != nil || state.Life == 0 || len(edits) == 0 {
		return len(edits) > 0, err
	}
	isLater := func(e edit) bool { return e.after.Version() < state.Version() }
	if item.Version() < state.Version() && !slices.ContainsFunc(edits, func(e edit) bool { return !isLater(e) }) {
		return false, nil // a write that came after these will learn of later ends itself
	}
	known := merge.Join(edits[0].former, item)
	if !merge.HasEnded(known, state) {
		return false, nil
	}
	isRestored := false
	for _, e := range edits {
		if merge.HasEnded(known, e.after) {
			isRestored = true
			if err := applyWithdrawal(tx, merge.Withdraw(known, e.after, e.times)); err != nil {
				return false, err
			}
		}
	}
	return isRestored, nil
}
