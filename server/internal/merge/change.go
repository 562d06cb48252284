package merge

import (
	"time"

	"chaosctl/server/internal/memory"
)

// The functions in this file return the state after a client's change. They take the current item of the key from
// State.Get, and a time from the node's clock. They raise the time if the item is newer, so that the change wins over
// the state that it was made from.

// Create returns the item after a client stored a memory with this title. If there is one, the result keeps its id and
// whatever else memory.Upsert keeps.
func Create(old Item, m memory.Memory, at int64) Item {
	if old.Memory == nil {
		return newLife(old, &m, Details{Replaces: old.lastValidTime()}, memory.NextTime(old.next(0)+earlyLives, at))
	}
	at = old.next(at)
	merged := memory.Upsert(*old.Memory, m)
	return newLife(old, &merged, Details{Replaces: old.details().Replaces, Upserted: old.Version()}.withIDsOf(old), at)
}

// CreateWeakly is Create for a memory that must not replace another one: it loses against every other memory with its
// title that this node does not know of. The title must be free.
func CreateWeakly(old Item, m memory.Memory, at int64) Item {
	return createWeakly(old, m, old.lastValidTime(), at)
}

// Restore is CreateWeakly for a memory from the archive. The result is later than the archived state and its deletion, so
// that the memory can return to the archive.
func Restore(old, archived Item, m memory.Memory, at int64) Item {
	return createWeakly(old, m, max(old.lastValidTime(), archived.Life+1), at)
}

// CreateRefused is Create for a memory whose request was refused. It loses against every other memory with its title. The
// title must be free. If the deletion of a memory with that title is not acknowledged yet, that may return.
func CreateRefused(old Item, m memory.Memory, at int64) Item {
	return createEarly(old, m, old.lastValidTime()+at%refusedLives)
}

// After the end of a life, the next one begins early if it must lose against others: first that of a refused memory, then that of a
// weak one. All others begin later, also on a node whose clock is behind.
const (
	refusedLives = 1000
	weakLives    = 1 << 20 // about a millisecond
	earlyLives   = refusedLives + weakLives + 2
)

// createWeakly starts a life between those of refused memories and others. It keeps the lower bits of the given time, which differ
// between nodes. If two nodes chose the same life, the withdrawal of one would remove both.
func createWeakly(old Item, m memory.Memory, past, at int64) Item {
	first := past + refusedLives
	return createEarly(old, m, first+(at-1-first)&(weakLives-1))
}

func createEarly(old Item, m memory.Memory, after int64) Item {
	at := (after + 2) &^ 1 // even, like the times of a memory.Clock
	at = Withdrawal(old.details().Withdrawn).firstValid(at)
	return newLife(old, &m, Details{Replaces: old.lastValidTime()}, at)
}

func newLife(old Item, m *memory.Memory, d Details, at int64) Item {
	d.Ended, d.Withdrawn = old.details().Ended, old.details().Withdrawn
	return Item{Key: old.Key, Life: at, ID: m.ID, Memory: m}.withDetails(d)
}

// Update returns the item after an update that keeps title and namespace.
func Update(old Item, p memory.Patch, at int64) Item {
	at = old.next(at)
	merged, details := memory.Update(*old.Memory, p, time.Unix(0, at)), old.details()
	for f, isSet := range [numFields]bool{
		Content: p.Content != nil, Tags: p.Tags != nil, Metadata: p.Metadata != nil, Priority: p.Priority != nil,
		Confidence: p.Confidence != nil, Tier: p.Tier != nil,
		Expiry: p.ExpiresAt != nil || p.ClearExpiry || p.Tier != nil && *p.Tier == memory.TierLong,
	} {
		if isSet {
			details.Changed[f] = at
		}
	}
	return newState(old, &merged, details)
}

// newState changes a memory within its life.
func newState(old Item, m *memory.Memory, d Details) Item {
	old.ID, old.Memory, old.Origin = m.ID, m, Origin{}
	return old.withDetails(d)
}

// Touch returns the item after a recall. Touches never win over other changes.
func Touch(old Item, at int64, lifetimes memory.Lifetimes) Item {
	touched := memory.Touch(*old.Memory, time.Unix(0, at), lifetimes)
	return newState(old, &touched, old.details())
}

// Confirm gives a weak memory a time, so that it becomes like others. Later changes stay later.
func Confirm(i Item, at int64) Item {
	details := i.details()
	for f := range details.Changed {
		details.Changed[f] = max(at, i.Changed(Field(f)))
	}
	return newState(i, i.Memory, details)
}

// SetID returns the item after the memory got an id on purpose, or got it again.
func SetID(old Item, id string, at int64) Item {
	m, details := *old.Memory, old.details()
	details.changeID(m.ID, id)
	m.ID, details.Changed[Identity] = id, old.next(at)
	return newState(old, &m, details)
}

// Delete returns the item after it was deleted, archived or renamed. Changes that the item lacks win over that, until End. It
// keeps the content, so that such a change does not bring back an older one.
func Delete(old Item, at int64) Item {
	if old.Record != nil {
		return SetRecord(old, memory.Record{Kind: old.Kind, Key: old.Name, Timestamp: at, Deleted: true})
	}
	return old.withContent().deletedAt(old.next(at))
}

// End returns the trace of a memory after its deletion was acknowledged.
func End(deleted Item) Item {
	at := deleted.details().Deleted
	return deleted.ended(at, at)
}

// Expire returns the item after an expired memory was removed. That concerns this node only: others remove it by
// themselves, unless they have a version that expires later.
func Expire(old Item) Item {
	return Item{Key: old.Key, Life: old.Life, ID: old.ID}.withDetails(Details{
		Expired: true, Ended: old.details().Ended, Withdrawn: old.details().Withdrawn,
	})
}

// Archive returns the record of a memory in the archive. Its time is that of the memory's last change, so a node that does
// not know the latest content cannot replace a copy of it. The result is the old record if that has a later state.
func Archive(old, archived Item, r memory.Record) Item {
	r.Timestamp = archived.Version()
	return again(Join(old, Item{Key: old.Key, Life: r.Timestamp, Record: &r}))
}

// Forget is Archive for a client's request. It also replaces a later record, because that may stem from a request that is withdrawn.
func Forget(old, archived Item, r memory.Record) Item {
	if old.Life > archived.Version() && !Withdrawal(old.details().Withdrawn).Affects(old) {
		r.Timestamp = 0
		return SetRecord(old, r)
	}
	return Archive(old, archived, r)
}

// again makes a state a new change, also if it is an old one: other nodes must confirm that they have it.
func again(i Item) Item {
	i.Origin = Origin{}
	return i
}

// SetRecord returns the item after a client stored or deleted a record.
func SetRecord(old Item, r memory.Record) Item {
	if old.Exists() && !r.Deleted && r.Kind.IsMerged() { // its time never changes
		i := Join(old, Item{Key: old.Key, Life: r.Timestamp, Record: &r})
		i.Origin = Origin{}
		return i
	}
	r.Timestamp = max(r.Timestamp, old.Life+1)
	return Item{Key: old.Key, Life: r.Timestamp, Record: &r}.withWithdrawn(old.details().Withdrawn)
}
