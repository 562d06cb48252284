package merge

import (
	"time"

	"chaosctl/server/internal/memory"
)

// Import returns the item after a client stored a memory with its own timestamps. Apart from them, it is Create.
func Import(old Item, m memory.Memory, at int64) Item {
	updatedAt := m.UpdatedAt
	m.UpdatedAt = memory.FormatTime(time.Unix(0, at))
	i := Create(old, m, at)
	i.Memory.UpdatedAt = updatedAt
	return i
}

// Legacy returns the item after a 0.6.0 server sent its version of a memory, and whether that changed the item. The
// result has no memory if that was deleted here.
func Legacy(old Item, m memory.Memory) (merged Item, changed bool) {
	if old.Memory == nil {
		created := Nanos(m.CreatedAt)
		if !old.Expired() && (created <= old.lastValidTime() || m.ID == old.ID) {
			return old, false
		}
		return Create(old, m, created), true
	}
	state, details := memory.MergeLegacy(*old.Memory, m), old.details()
	state.ID, state.CreatedAt = old.ID, old.Memory.CreatedAt
	state.Metadata = memory.WithAuthorOf(state.Metadata, old.Memory.Metadata)
	for f := range Identity {
		if compareField(f, &state, old.Memory) != 0 {
			details.Changed[f] = max(Nanos(m.UpdatedAt), old.Changed(f)+1)
		}
	}
	merged = newState(old, &state, details)
	if details.Changed[Identity] == 0 {
		unite(&merged, Item{ID: m.ID, Memory: &m}, &details)
	}
	merged = merged.withDetails(details)
	return merged, !Equal(merged, old)
}

// Nanos converts a timestamp of a valid memory to Unix nanoseconds. It returns the nearest time between 1970 and 2200,
// because others may not fit.
func Nanos(timestamp string) int64 {
	const last = 7258118400 // 2200-01-01 in Unix seconds
	t := memory.Instant(timestamp)
	switch seconds := t.Unix(); {
	case seconds < 0:
		return 0
	case seconds >= last:
		return last * int64(time.Second)
	}
	return t.UnixNano()
}
