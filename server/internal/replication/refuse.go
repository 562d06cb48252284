package replication

import (
	"slices"

	"chaosctl/server/internal/merge"
)

// A refused write may have reached peers whose answers were lost or came too late. The node that refused it withdraws its changes: they
// lose against everything, on all nodes that get them.

// refuse withdraws a write, together with others that are refused until then.
func (n *Node) refuse(w *write) {
	switch {
	case w.isIrrevocable && w.isCanceled:
		n.drop(w)
	case w.isIrrevocable:
		n.end(w, Unknown)
	default:
		w.stage = refused
		if !n.withdrawing {
			n.withdrawRefused()
		}
	}
}

// dependsOnRefused reports whether an edit may have copied values of a refused write.
func (n *Node) dependsOnRefused(e *edit) bool {
	if merge.Withdraws(e.current, e.before) && merge.MayDiffer(e.before, e.after, e.former) {
		return true
	}
	return slices.ContainsFunc(n.edits[e.after.Key], func(other *edit) bool { // whose withdrawal is not stored yet
		return other.write.stage >= refused && merge.Withdrawal(other.times).Affects(e.before) && merge.MayDiffer(e.before, e.after, other.former)
	})
}

// withdrawRefused withdraws all refused writes, one transaction after the other: later writes may have been based on earlier ones.
func (n *Node) withdrawRefused() {
	var items []merge.Item
	var writes []*write
	var updates []edit
	for _, w := range n.writes {
		if w.stage == refused {
			w.stage = withdrawn
			writes, updates = append(writes, w), append(updates, w.updates...)
			for _, e := range slices.Backward(w.edits) { // a renamed memory first loses its id under the new title
				items = append(items, n.withdraw(e))
			}
		}
	}
	if n.withdrawing = len(writes) > 0; !n.withdrawing {
		return
	}
	n.merge(func(tx Tx) error {
		for _, i := range items {
			if err := applyWithdrawal(tx, i); err != nil {
				return err
			}
		}
		return withdrawFollowed(tx, updates)
	}, func(now Time, err error) {
		for _, w := range writes {
			switch {
			case w.isCanceled:
				n.drop(w)
			case err == nil && w.isDependent && n.write(w.id) != nil:
				w.isDependent, w.copies = false, 0
				n.removeEdits(w)
				n.retry(now, w)
			case err == nil:
				n.undone++
				n.end(w, Refused)
			default:
				n.end(w, Unknown)
			}
		}
		n.withdrawRefused()
	})
}

// withdraw returns the state that removes the effect of an edit, and removes it from the former states of others.
func (n *Node) withdraw(e *edit) merge.Item {
	item := merge.Withdraw(e.former, e.after, e.times)
	for _, other := range n.edits[e.after.Key] {
		if other != e {
			other.former = merge.Join(other.former, item)
		}
	}
	return item
}

// applyWithdrawal removes the effect of a write of this node from the store.
func applyWithdrawal(tx Tx, item merge.Item) error {
	current, err := tx.Get(item.Key)
	if err == nil {
		item, err = withReplacedStates(tx, current, item)
	}
	if err == nil {
		_, err = applyAndLog(tx, current, item)
	}
	return err
}
