package merge

import (
	"bytes"
	"cmp"
	"slices"

	"chaosctl/server/internal/memory"
)

// Join returns the state of a key after two nodes have exchanged theirs. The result has the origin of a or b if it equals
// one of them, and no origin otherwise. If a deletion and concurrent updates meet, nodes may need more than one exchange until
// they are equal.
func Join(a, b Item) Item {
	if a.Life < b.Life {
		a, b = b, a
	}
	if b.Life == 0 || a.Origin == b.Origin && a.Origin != (Origin{}) {
		return a
	}
	var out Item
	if withdrawn := WithdrawalOf(a, b); len(withdrawn) == 0 {
		out = joinStates(a, b)
	} else {
		out = withdrawn.deleteIfWithdrawn(joinStates(withdrawn.removeFrom(a, b), withdrawn.removeFrom(b, a))).withWithdrawn(withdrawn)
	}
	switch {
	case Equal(out, a):
		out.Origin = a.Origin
	case Equal(out, b):
		out.Origin = b.Origin
	default:
		out.Origin = Origin{}
	}
	return out
}

func joinStates(a, b Item) Item {
	if a.Life < b.Life {
		a, b = b, a
	}
	ended := max(a.details().Ended, b.details().Ended)
	switch {
	case a.Kind != "":
		return joinRecords(a, b)
	case a.Life <= b.details().Ended && b.Life <= a.details().Ended && (a.Memory != nil || b.Memory != nil): // both are over
		return a.ended(ended, ended)
	case a.Memory == nil || b.Memory == nil || b.Life <= a.details().Ended && a.Life > ended:
		return joinRemoved(a, b)
	}
	return joinMemories(a, b)
}

func joinRecords(a, b Item) Item {
	merged := memory.MergeRecords(*a.Record, *b.Record)
	stamp := max(a.details().Stamp, b.details().Stamp)
	switch isA, isB := equalRecords(&merged, a.Record), equalRecords(&merged, b.Record); {
	case isA && !isB:
		stamp = a.details().Stamp
	case isB && !isA:
		stamp = b.details().Stamp
	}
	a.Record, a.Life = &merged, merged.Timestamp
	return a.withDetails(Details{Stamp: stamp})
}

// joinRemoved joins states of which at least one was deleted. If an acknowledged deletion ended one of the lives, the later state decides.
func joinRemoved(a, b Item) Item {
	ended := max(a.details().Ended, b.details().Ended)
	if a.withContent().Memory != nil && b.withContent().Memory != nil && min(a.Life, b.Life) > ended {
		return joinDeleted(a, b)
	}
	if compareRemoved(a, b) < 0 {
		a, b = b, a
	}
	details := a.details()
	if details.Removed != nil && a.Life <= ended {
		return a.ended(details.Deleted, ended)
	}
	details.Ended = ended
	return a.withDetails(details)
}

// joinDeleted joins states of which at least one was deleted, while both still have their content. A deletion removes only what its
// client knew. So the memory exists if no deletion knew all of its changes. It then has the content of both, as without a deletion.
func joinDeleted(a, b Item) Item {
	if a.Life < b.Life {
		a, b = b, a
	}
	joined := joinMemories(a.withContent(), b.withContent())
	deleted := int64(0)
	for _, i := range [...]Item{a, b} {
		if i.Memory == nil && hasAllOf(i.withContent(), joined) {
			deleted = max(deleted, i.details().Deleted)
		}
	}
	if deleted != 0 {
		joined = joined.deletedAt(deleted)
	}
	return joined
}

// hasAllOf reports whether the client that deleted an item knew all changes of the joined content.
func hasAllOf(deleted, joined Item) bool {
	isKnown := func(before, at int64) bool { return at == before || at <= deleted.details().Replaces }
	for f := range Identity {
		if !isKnown(deleted.Changed(f), joined.Changed(f)) {
			return false
		}
	}
	return isKnown(deleted.Life, joined.Life) && isKnown(deleted.details().Changed[Identity], joined.details().Changed[Identity]) &&
		(HasIDs(deleted, joined) || joined.Life <= deleted.details().Replaces)
}

// compareRemoved orders by the last change. But updates do not bring back a memory whose deletion was acknowledged.
func compareRemoved(a, b Item) int {
	aEnded, bEnded := a.Life <= b.details().Ended, b.Life <= a.details().Ended
	rank := func(i Item) int {
		switch {
		case i.Memory != nil:
			return 1
		case i.Expired(): // a memory wins over it: its expiry may have been extended
			return 0
		}
		return 2
	}
	switch {
	case aEnded && !bEnded:
		return -1
	case bEnded && !aEnded:
		return 1
	}
	return cmp.Or(cmp.Compare(a.withContent().Version(), b.withContent().Version()), cmp.Compare(rank(a), rank(b)), cmp.Compare(a.Life, b.Life), cmp.Compare(b.ID, a.ID))
}

// joinMemories takes each field from the state that changed it last. The life of a is not earlier than that of b.
func joinMemories(a, b Item) Item {
	if replaces(a, b) {
		return a
	}
	later, earlier := a, b
	if c := cmp.Or(cmp.Compare(a.Version(), b.Version()), memory.CompareTimes(a.Memory.UpdatedAt, b.Memory.UpdatedAt)); c < 0 {
		later, earlier = b, a
	}
	merged, details := *later.Memory, later.details()
	later.Life, later.Memory = a.Life, &merged
	a.Memory, b.Memory = withoutExpiryIfLong(a.Memory, b.Memory), withoutExpiryIfLong(b.Memory, a.Memory)
	for f := range Identity {
		from := a
		if c := cmp.Or(cmp.Compare(b.Changed(f), a.Changed(f)), compareField(f, b.Memory, a.Memory)); c > 0 {
			from = b
		}
		setField(f, &merged, from.Memory)
		details.Changed[f] = from.Changed(f)
	}
	details.Upserted = a.details().Upserted
	if a.Life == b.Life {
		details.Upserted = max(details.Upserted, b.details().Upserted)
	}
	// An upsert keeps the higher value, unless that was lowered before.
	keepsHigher := func(f Field) bool {
		return details.Changed[f] == a.Life && min(a.Changed(f), b.Changed(f)) > details.Upserted
	}
	if keepsHigher(Priority) {
		merged.Priority = max(a.Memory.Priority, b.Memory.Priority)
	}
	if keepsHigher(Confidence) {
		merged.Confidence = max(a.Memory.Confidence, b.Memory.Confidence)
	}
	raise(&merged, earlier.Memory)
	details.Changed[Tier] = max(a.Changed(Tier), b.Changed(Tier))
	other := earlier.details()
	details.Replaces, details.Ended = max(details.Replaces, other.Replaces), max(details.Ended, other.Ended)
	unite(&later, earlier, &details)
	return later.withDetails(details)
}

// replaces reports whether a memory was created after another one was removed, and is later than all of it. But if one of its fields was
// withdrawn, the other state may have the former value.
func replaces(a, b Item) bool {
	isOlder := func(changed int64) bool { return changed != 0 && changed < a.Life }
	if changed := a.details().Changed; slices.ContainsFunc(changed[:Identity], isOlder) {
		return false
	}
	return b.Life <= a.details().Replaces && b.Version() < a.Life && b.details().Ended <= a.details().Ended
}

// withoutExpiryIfLong returns a memory without its expiry if another state of it is long and this one was not yet.
func withoutExpiryIfLong(m, other *memory.Memory) *memory.Memory {
	if m.ExpiresAt == nil || m.Tier == memory.TierLong || other.Tier != memory.TierLong {
		return m
	}
	changed := *m
	changed.ExpiresAt = nil
	return &changed
}

// raise copies the fields that only rise.
func raise(to, from *memory.Memory) {
	to.AccessCount = max(to.AccessCount, from.AccessCount)
	if memory.CompareOptionalTimes(to.LastAccessedAt, from.LastAccessedAt) < 0 {
		to.LastAccessedAt = from.LastAccessedAt
	}
	if from.Tier.Rank() > to.Tier.Rank() {
		to.Tier = from.Tier
	}
}

func compareField(f Field, a, b *memory.Memory) int {
	switch f {
	case Content:
		return cmp.Compare(a.Content, b.Content)
	case Tags:
		return slices.Compare(a.Tags, b.Tags)
	case Source:
		return cmp.Compare(a.Source, b.Source)
	case Metadata:
		return bytes.Compare(a.Metadata, b.Metadata)
	case Priority:
		return cmp.Compare(a.Priority, b.Priority)
	case Confidence:
		return cmp.Compare(a.Confidence, b.Confidence)
	default: // a missing expiry is the latest
		if a.ExpiresAt == nil || b.ExpiresAt == nil {
			return -memory.CompareOptionalTimes(a.ExpiresAt, b.ExpiresAt)
		}
		return memory.CompareTimes(*a.ExpiresAt, *b.ExpiresAt)
	}
}

func setField(f Field, to, from *memory.Memory) {
	switch f {
	case Content:
		to.Content = from.Content
	case Tags:
		to.Tags = from.Tags
	case Source:
		to.Source = from.Source
	case Metadata:
		to.Metadata = memory.WithAuthorOf(from.Metadata, to.Metadata)
	case Priority:
		to.Priority = from.Priority
	case Confidence:
		to.Confidence = from.Confidence
	default:
		to.ExpiresAt = from.ExpiresAt
	}
}
