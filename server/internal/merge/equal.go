package merge

import (
	"hash/fnv"
	"slices"

	"chaosctl/server/internal/memory"
)

// Equal reports whether two states of one key are the same, wherever they were made.
func Equal(a, b Item) bool {
	return a.Life == b.Life && a.ID == b.ID && equalMemories(a.Memory, b.Memory) && equalRecords(a.Record, b.Record) &&
		equalDetails(a.Details, b.Details)
}

func equalMemories(a, b *memory.Memory) bool {
	return a == b || a != nil && b != nil && memory.Equal(*a, *b)
}

func equalRecords(a, b *memory.Record) bool {
	return a == b || a != nil && b != nil && memory.EqualRecords(*a, *b)
}

func equalDetails(a, b *Details) bool {
	return a == b || a != nil && b != nil && a.Changed == b.Changed && a.Replaces == b.Replaces && a.Deleted == b.Deleted &&
		equalMemories(a.Removed, b.Removed) && a.Ended == b.Ended && a.Expired == b.Expired && slices.Equal(a.Aliases, b.Aliases) &&
		slices.Equal(a.Withdrawn, b.Withdrawn) && a.Stamp == b.Stamp && a.Upserted == b.Upserted && slices.Equal(a.FormerIDs, b.FormerIDs)
}

// Hash returns a hash of the fields that clients set. It leaves out those that nodes change by themselves, such as the
// access count: their latest values may be on their way.
func (i Item) Hash() uint64 {
	h := fnv.New64a()
	text := func(s string) {
		_, _ = h.Write([]byte(s))
		_, _ = h.Write([]byte{0}) // no field contains it
	}
	if m := i.withContent().Memory; m != nil {
		text(m.Content)
		text(m.Source)
		for _, tag := range m.Tags {
			text(tag)
		}
	}
	if r := i.Record; r != nil && !r.Deleted {
		text(string(r.Value))
	}
	return h.Sum64()
}
