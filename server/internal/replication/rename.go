package replication

import (
	"slices"

	"chaosctl/server/internal/merge"
)

// A node that learns of a rename moves the changes that it has under the former key to the new one. The renaming node cannot be relied on for
// that: it may crash, and without a majority it may never learn of them.

func (n *Node) quorum() merge.Quorum { return merge.QuorumOf(n.options.Writes, n.options.Peers+1) }

// applyAndFollow is applyAndLog for an item that may belong to a renamed memory.
func (n *Node) applyAndFollow(tx Tx, current, item merge.Item) (stored merge.Item, err error) {
	withdrawn := merge.WithdrawalOf(item, item)
	var rival merge.Item // has the id of the item under another key
	if (item.IsRenamed() || item.Memory != nil && withdrawn != nil) && current.Origin != item.Origin {
		if rival, err = merge.Find(tx, item.ID); err != nil {
			return stored, err
		}
	}
	if stored, err = applyAndLog(tx, current, item); err != nil {
		return stored, err
	}
	isUnaffected := stored.Continues(item) && !stored.IsRenamed() && rival.Memory == nil && withdrawn == nil
	if item.Kind != "" || isUnaffected && (current.Memory == nil || stored.Continues(current)) {
		return stored, nil
	}
	err = n.followLeft(tx, current, item, stored, rival)
	for _, id := range slices.Compact([]string{item.ID, current.ID}) {
		if err == nil && current.Life != 0 {
			err = followRemains(tx, item.Key, id, withdrawn)
		}
	}
	isKnown := current.Memory != nil && current.ID == stored.ID && stored.Continues(current)
	if err == nil && (stored.IsRenamed() || stored.Memory != nil && withdrawn != nil) && !isKnown {
		err = followPending(tx, stored.ID)
	}
	if err != nil {
		return stored, err
	}
	return tx.Get(item.Key)
}

// followLeft follows the states whose memory may have another key after an item was merged into the current state.
func (n *Node) followLeft(tx Tx, current, item, stored, rival merge.Item) (err error) {
	var left []merge.Item
	if current.Memory != nil && !stored.Continues(current) {
		left = append(left, current)
	}
	if rival.Memory != nil && rival.Key != item.Key {
		left = append(left, rival)
		err = removeDuplicate(tx, rival)
	}
	// Two tombstones can also bring a memory back, if each lacks a change of the other.
	if joined := merge.Join(current, item); err == nil && joined.Memory != nil && stored.IsDuplicateOf(joined) {
		left = append(left, joined)
		err = removeDuplicate(tx, joined)
	}
	// With more copies, the item may still be refused. If it is not, the nodes that have stored it follow.
	if item.Memory != nil && !stored.Continues(item) && n.quorum() == merge.OneNode {
		left = append(left, item)
	}
	for i := 0; err == nil && i < len(left); i++ {
		err = follow(tx, left[i])
	}
	return err
}

// pendingKey is the key in the undo log of a memory that has left its key. Its new state may come later, but before the log is trimmed.
func pendingKey(id string) merge.Key { return merge.Key{Kind: "renamed", Name: id} }

// follow merges a state that has left its key into the renamed memory. If this node has none, it keeps the state for followPending.
func follow(tx Tx, former merge.Item) error {
	moved, err := merge.Find(tx, former.ID)
	switch {
	case err != nil:
		return err
	case moved.Memory == nil:
		former.Key = pendingKey(former.ID)
		return tx.AddUndo(UndoEntry{Item: former})
	case moved.RenamedAfter(former):
		return applyWithdrawal(tx, merge.WithdrawalOf(former, former).AddTo(merge.Follow(moved, former)))
	case moved.WithdrawsRename(former):
		return applyWithdrawal(tx, merge.WithdrawalOf(former, former).AddTo(merge.FollowBack(moved, former)))
	}
	return nil
}

// followPending merges the states that left their keys before the renamed memory came.
func followPending(tx Tx, id string) error {
	entries, err := findUndo(tx, pendingKey(id), func(UndoEntry) bool { return false })
	for i := 0; err == nil && i < len(entries); i++ {
		err = follow(tx, entries[i].Item)
	}
	return err
}

// removeDuplicate merges and deletes a state that has just got a new id only because it changed after the rename.
func removeDuplicate(tx Tx, former merge.Item) error {
	duplicate, err := tx.Get(former.Key)
	if err != nil || !duplicate.IsDuplicateOf(former) {
		return err
	}
	moved, err := merge.Find(tx, former.ID)
	if err != nil || !moved.RenamedAfter(former) {
		return err
	}
	if _, err = applyAndLog(tx, moved, merge.Follow(moved, duplicate)); err == nil {
		err = tx.Put(merge.DeleteByRename(former, moved))
	}
	return err
}

// noteUpdate remembers a change of a memory, because it may be withdrawn after it has followed a rename.
func (n *Node) noteUpdate(e *edit) {
	isRename := e.after.IsRenamed() && e.after.Changed(merge.Identity) != e.before.Changed(merge.Identity)
	if n.quorum() != merge.OneNode && e.before.Memory != nil && e.after.Memory != nil && !isRename {
		e.write.updates = append(e.write.updates, *e)
	}
}

// withdrawFollowed withdraws updates from the memories that have another key by now.
func withdrawFollowed(tx Tx, updates []edit) error {
	for _, e := range updates {
		if err := follow(tx, merge.Withdrawal(e.times).AddTo(e.after)); err != nil {
			return err
		}
		if err := followRemains(tx, e.after.Key, e.after.ID, nil); err != nil {
			return err
		}
	}
	return nil
}

// followRemains brings a renamed memory in line with its former key. It withdraws the changes that were withdrawn there. Then it merges
// the content of the tombstone, which has late changes and the values that withdrawn ones had replaced.
func followRemains(tx Tx, key merge.Key, id string, withdrawn merge.Withdrawal) error {
	former, err := tx.Get(key)
	if err != nil || !former.IsDeleting() && withdrawn == nil {
		return err
	}
	moved, err := merge.Find(tx, id)
	if err != nil || !moved.IsRenamed() || moved.Key == key {
		return err
	}
	if withdrawn.Affects(moved) {
		err = applyWithdrawal(tx, withdrawn.AddTo(moved))
	}
	if err != nil || !former.IsDeleting() || former.ID != id {
		return err
	}
	return follow(tx, former)
}
