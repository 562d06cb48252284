package merge

import (
	"slices"

	"chaosctl/server/internal/memory"
)

// A memory that gets another title or namespace moves to another key. Other nodes may change it under its former key at the same time.
// The nodes that have such a change call Follow, so it does not depend on the renaming node, which may crash.

// Quorum says how many nodes must have a write.
type Quorum int

// With a majority, no field is older than the start of a rename, so that late writes to the new title lose. Otherwise they keep their
// times. Follow compares the times in both cases.
const (
	OneNode  Quorum = iota // both steps of a rename are one transaction
	Minority               // at most half of the nodes
	Majority
)

// QuorumOf returns the quorum of a cluster whose writes need some copies.
func QuorumOf(copies, nodes int) Quorum {
	switch {
	case copies <= 1:
		return OneNode
	case 2*copies <= nodes:
		return Minority
	}
	return Majority
}

// Fence returns the original after the first step of a rename. The fence is the time of the tier, which decides no merge.
//
// Once a majority has the fence, each update either is known to the second step, or meets the fence and runs again with a later time:
// see IsFenced. So an acknowledged update that the second step lacks wins in Follow.
func Fence(source, copied Item, at int64) Item {
	details := source.details()
	details.Changed[Tier] = copied.next(source.next(at))
	return newState(source, source.Memory, details)
}

// IsFenced reports whether a client's change of a memory is older than the fence in a state.
func IsFenced(before, after, state Item) bool {
	if after.Memory == nil || state.Changed(Tier) <= max(after.Changed(Tier), state.Life) {
		return false
	}
	for f := range Identity {
		if after.Changed(f) != before.Changed(f) && after.Changed(f) < state.Changed(Tier) {
			return true
		}
	}
	return false
}

// isFenceOnly reports whether a change has set nothing but a fence.
func isFenceOnly(before, after Item) bool {
	details := after.details()
	details.Changed[Tier] = before.details().Changed[Tier]
	return Equal(before, after.withDetails(details))
}

// Rename is the second step of a rename. It deletes the original, and gives its id and its latest values to the copy
// that CreateWeakly stored.
type Rename struct {
	ID, CopyID string
	Quorum     Quorum
	Began      int64 // the time of the first step, as given to Fence

	source  Item            // as the last try that found the original deleted it
	written [Identity]int64 // by Field: the latest time that a try gave it
}

// Finish returns the states of the former key and the new one. It can run again after other nodes have changed them. The deleted state is
// zero if there is nothing to delete. The moved one is zero if the copy is gone.
func (r *Rename) Finish(s State, at int64) (deleted, moved Item, err error) {
	source, err := Find(s, r.ID)
	if err != nil {
		return deleted, moved, err
	}
	copied, err := Find(s, r.CopyID)
	if copied.Memory == nil { // a former try gave it the id
		copied = source
	}
	switch {
	case err != nil || copied.Memory == nil:
		return deleted, moved, err
	case source.Memory != nil && source.Key != copied.Key:
		deleted, moved = r.move(source, copied, at)
		return deleted, moved, nil
	case r.source.Life != 0 && r.source.Key != copied.Key:
		if source, err = s.Get(r.source.Key); err == nil && r.isOriginal(source) {
			at = copied.next(source.next(at))
			deleted, copied = Delete(source, at), r.withLateChanges(copied, source.withContent())
		}
	case copied.ID == r.CopyID: // a client has deleted the original
		copied = r.confirm(copied, source)
	}
	return deleted, SetID(copied, r.ID, at), err
}

// Find returns the item of the memory with an id or an alias. It is zero if there is none.
func Find(s State, id string) (Item, error) {
	key, found, err := s.KeyOf(id)
	if err != nil || !found {
		return Item{}, err
	}
	return s.Get(key)
}

func (r *Rename) move(source, copied Item, at int64) (deleted, moved Item) {
	at = copied.next(source.next(at))
	m, details := *copied.Memory, copied.details()
	for f := range Identity {
		if source.Changed(f) > copied.Changed(f) || copied.isWeak() && copied.Changed(f) == copied.Life {
			setField(f, &m, source.Memory)
			details.Changed[f] = r.inherit(copied, source.Changed(f))
		}
	}
	raise(&m, source.Memory)
	details.changeID(m.ID, r.ID)
	m.ID, m.CreatedAt, details.Changed[Identity] = r.ID, source.Memory.CreatedAt, at
	moved = r.confirm(newState(copied, &m, details), source)
	r.source = source
	for f := range Identity {
		r.written[f] = moved.Changed(f)
	}
	return Delete(source, at), moved
}

// confirm ends the weakness of a copy if writes need a majority. An earlier try may have been withdrawn with the same time.
func (r *Rename) confirm(copied, source Item) Item {
	if r.Quorum != Majority {
		return copied
	}
	return Confirm(copied, WithdrawalOf(source, copied).firstValid(r.Began))
}

// isWeak reports whether the life is one of CreateWeakly.
func (i Item) isWeak() bool {
	return i.details().Upserted == 0 && i.Life < i.details().Replaces+earlyLives
}

// inherit returns the time of a field that a copy takes from its original.
func (r *Rename) inherit(copied Item, changed int64) int64 {
	details := copied.details()
	// The field must win on nodes that have the copy already, or the former memory with this title.
	if r.Quorum != OneNode || details.Replaces > details.Ended {
		changed = max(changed, copied.Life+2)
	}
	return Withdrawal(details.Withdrawn).firstValid(changed)
}

// isOriginal reports whether a state of the former key still belongs to the renamed memory. If a client stored that title again, or
// another memory was merged into it, it stays there with a new id.
func (r *Rename) isOriginal(i Item) bool {
	if i.Memory != nil && (i.Life != r.source.Life || i.details().Aliases != nil) {
		return false
	}
	return i.withContent().Memory != nil && (i.ID == r.ID || i.hadID(r.ID))
}

// withLateChanges adds the changes of the original that the first try did not know, also those from before the fence. They get the earliest
// possible times, because updates under the new title are later.
func (r *Rename) withLateChanges(moved, source Item) Item {
	if r.Quorum != Majority {
		return Follow(moved, source)
	}
	m, details := *moved.Memory, moved.details()
	for f := range Identity {
		isRenamedAgain := moved.Changed(f) == details.Changed[Tier] && compareField(f, &m, r.source.Memory) == 0
		isUnchanged := moved.Changed(f) <= r.written[f] || isRenamedAgain
		if isUnchanged && source.Changed(f) != r.source.Changed(f) && compareField(f, &m, source.Memory) != 0 {
			setField(f, &m, source.Memory)
			details.Changed[f] = moved.Changed(f) + 2 // even, like the times of a memory.Clock
			r.written[f] = details.Changed[f]
		}
	}
	raise(&m, source.Memory)
	return newState(moved, &m, details)
}

// Follow returns a renamed memory with the later changes of a state that it had under a former key.
func Follow(moved, former Item) Item {
	former = former.withContent()
	m, details := *former.Memory, moved.details()
	m.ID, m.Title, m.Namespace, m.CreatedAt = moved.ID, moved.Name, moved.Namespace, moved.Memory.CreatedAt
	m.Metadata = memory.WithAuthorOf(m.Metadata, moved.Memory.Metadata)
	for f := range Identity {
		details.Changed[f] = former.Changed(f)
	}
	return Join(moved, newState(moved, &m, details))
}

// FollowBack returns an original whose rename was withdrawn, with the changes that clients have made under the new key. They are later
// than the fence.
func FollowBack(original, moved Item) Item {
	details := moved.details()
	for f := range Identity {
		if moved.Changed(f) <= original.Changed(Tier) {
			details.Changed[f] = 1 // loses against the original
		}
	}
	return Follow(original, moved.withDetails(details))
}

// DeleteByRename returns the tombstone of a former state. It has the time of the rename, so the memory returns if that is withdrawn.
func DeleteByRename(former, moved Item) Item {
	return former.deletedAt(moved.details().Changed[Identity])
}

// IsRenamed reports whether the item is a memory that got its id from another one.
func (i Item) IsRenamed() bool { return i.Memory != nil && i.details().Changed[Identity] != 0 }

// RenamedAfter reports whether a memory got its key after the life of another state began.
func (i Item) RenamedAfter(former Item) bool {
	return i.IsRenamed() && i.details().Changed[Identity] > max(former.Life, former.details().Changed[Identity])
}

// Continues reports whether a state still has the memory of an earlier state of its key.
func (i Item) Continues(earlier Item) bool {
	return i.Memory != nil && earlier.Life > i.details().Ended && HasIDs(i, Item{ID: earlier.ID})
}

// IsDuplicateOf reports whether the item is an earlier state of its key with a new id, and no other memory was merged into it.
func (i Item) IsDuplicateOf(earlier Item) bool {
	return i.Memory != nil && i.Life == earlier.Life && i.hadID(earlier.ID) && i.details().Aliases == nil
}

func (i Item) hadID(id string) bool { return slices.Contains(i.details().FormerIDs, id) }
