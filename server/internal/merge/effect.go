package merge

import (
	"cmp"
	"slices"

	"chaosctl/server/internal/memory"
)

// Keeps reports whether a state still shows all of what a client's change made of an item.
func Keeps(before, after, state Item) bool {
	all, _ := effect(before, after, state)
	return all
}

// KeepsSome reports whether a state still shows some of what a client's change made of an item.
func KeepsSome(before, after, state Item) bool {
	_, some := effect(before, after, state)
	return some
}

// Voids reports whether a state withdraws a client's change, or ends the life that it updated. The change then does not return if later
// ones that hide it are withdrawn.
func Voids(before, after, state Item) bool {
	d := state.details()
	isUpdate := after.Memory != nil && before.Life == after.Life
	return isUpdate && after.Life <= d.Ended && after.details().Ended < d.Ended ||
		d.Withdrawn != nil && slices.ContainsFunc(Times(before, after), Withdrawal(d.Withdrawn).has)
}

func effect(before, after, state Item) (all, some bool) {
	switch {
	case after.Exists() != state.Exists():
		return false, false
	case after.Record != nil:
		all = after.Life == state.Life && equalRecords(after.Record, state.Record)
		return all, all
	case after.Memory == nil:
		some = after.Version() <= state.Version()
		return some && !removesMore(after, state), some
	}
	isCreated := before.Life != after.Life
	all = HasIDs(state, Item{ID: after.ID}) || !isCreated && !state.hadID(after.ID) // the client gets this id
	some = isCreated && after.Life == state.Life
	for f := range Identity {
		if isCreated && f >= Priority || !isCreated && after.Changed(f) == before.Changed(f) { // others may have raised it
			continue
		}
		if after.Changed(f) == state.Changed(f) && compareField(f, after.Memory, state.Memory) == 0 {
			some = true
		} else {
			all = false
		}
	}
	return all, some
}

// removesMore reports whether a deletion has removed changes that its client did not know. Only that of a rename does: see withoutID.
func removesMore(deleted, state Item) bool {
	return deleted.IsDeleting() && state.IsDeleting() && deleted.details().Deleted == state.details().Deleted &&
		!hasAllOf(deleted.withContent(), state.withContent())
}

// HasEnded reports whether a state shows the end of a memory that another state continues or deletes. The client that made the other
// state did not know that.
func HasEnded(state, other Item) bool {
	switch {
	case state.Kind != "" || state.Life == 0 || state.Expired():
		return false
	case state.Memory == nil && state.isWithdrawn() && !state.IsDeleting(): // only refused lives are over
		return other.Memory != nil && (other.Life < state.lastValidTime() || Withdrawal(state.details().Withdrawn).has(other.Life))
	case state.Memory == nil:
		return other.Memory != nil && other.Life < state.Version()
	}
	return other.Life <= state.details().Replaces && !HasIDs(state, Item{ID: other.ID})
}

// Lacks reports whether an item lacks changes that another state has. The other one is a Summary.
func Lacks(i, other Item, isSameContent bool) bool {
	switch withdrawn := Withdrawal(i.details().Withdrawn); {
	case other.details().Ended > i.details().Ended || i.lacksWithdrawal(other):
		return true
	case Withdraws(i, other): // the other node is about to get that, and then sends what remains
		return false
	case i.Kind != "" && withdrawn.Affects(other) && !withdrawn.Affects(i): // the other node only has a withdrawn record
		return false
	case i.Kind != "" || i.Life == 0:
		return other.Life > i.Life || other.Life == i.Life && (!isSameContent || other.details().Stamp > i.details().Stamp)
	case i.Memory == nil || other.details().Deleted != 0:
		if other.details().Deleted == 0 {
			other.Memory = &memory.Memory{}
		}
		if compareRemoved(other, i) > 0 {
			return !i.Expired() || other.Life != i.Life
		}
		if i, other = i.withContent(), other.withContent(); i.Memory == nil || other.Memory == nil {
			return false
		}
	}
	if other.Life <= i.details().Ended || replaces(i, other) {
		return false
	}
	order := cmp.Compare(other.details().Changed[Identity], i.details().Changed[Identity])
	isOlder := order < 0
	for f := range Identity {
		c := cmp.Compare(other.Changed(f), i.Changed(f))
		order, isOlder = max(order, c), isOlder || c < 0
	}
	return order > 0 || other.Life > i.Life || !isOlder && (!isSameContent || !HasIDs(i, other))
}

// Summary returns a state without its content. Details.Removed is empty if there was one.
func Summary(i Item) Item {
	if details := i.details(); details.Removed != nil {
		details.Removed = &memory.Memory{}
		i.Details = &details
	}
	return Item{Key: i.Key, Life: i.Life, ID: i.ID, Details: i.Details}
}
