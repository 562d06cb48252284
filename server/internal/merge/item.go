// Package merge joins the states that nodes exchange. The order in which nodes learn of changes does not matter: all nodes
// that have seen the same changes store the same state. The package has no storage, clock or network code.
package merge

import (
	"cmp"

	"chaosctl/server/internal/memory"
)

// Key identifies an item on all nodes: a memory by namespace and title, or a record by kind and key.
type Key struct {
	Kind      memory.RecordKind `json:"kind,omitempty"` // empty for a memory
	Namespace string            `json:"namespace,omitempty"`
	Name      string            `json:"name"` // title of the memory, or key of the record
}

// Compare orders keys by kind, name and namespace.
func Compare(a, b Key) int {
	return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Namespace, b.Namespace))
}

// Item is the state of one key. Its pointers refer to values that never change after they are stored or sent.
//
// Every create and upsert starts a new life of the key, and a deletion ends it. Every field group has its own time of the last
// change, so updates of different fields are both kept. A deletion removes the changes that its client knew. If there are others, the
// memory stays, with the latest value of each field. But after a deletion was acknowledged, only a later life wins over it.
type Item struct {
	Key
	// Life is the time of the create or upsert that this state descends from: hybrid logical time in Unix nanoseconds.
	// For a record, it is the record's Timestamp. It is 0 if the key was never used.
	Life   int64          `json:"life"`
	ID     string         `json:"id,omitempty"`     // of the memory, also after it was deleted
	Memory *memory.Memory `json:"memory,omitempty"` // nil for a deleted memory and for a record
	Record *memory.Record `json:"record,omitempty"` // nil for a memory
	// Details is nil if all of it is zero, as for most memories.
	Details *Details `json:"details,omitempty"`
	Origin  Origin   `json:"origin"`
}

// Origin identifies the change that made a state: the epoch of the node, and the change's number in its log. Equal
// origins mean equal states. A zero origin means that the state is made by the transaction that puts it.
type Origin struct {
	Epoch uint64 `json:"epoch"`
	Seq   int64  `json:"seq"`
}

// Field is a group of fields that change together.
type Field int

// Field groups of a memory. The access count and the last access are missing because they only rise.
const (
	Content Field = iota
	Tags
	Source
	Metadata
	Priority
	Confidence
	Expiry
	Identity // id, created_at and metadata.agent_id; has a time only if another id was set on purpose
	Tier     // the higher one wins; only withdrawals use its time
	numFields
)

// Details is the replication state of an item that its other fields do not imply.
type Details struct {
	Changed  [numFields]int64 `json:"changed,omitzero"`   // by Field: time of the last change; 0 if that is Life
	Replaces int64            `json:"replaces,omitempty"` // the title was free at this time, before the memory was created
	Upserted int64            `json:"upserted,omitempty"` // Version of the state that the last upsert started from
	Deleted  int64            `json:"deleted,omitempty"`  // when the memory was deleted; 0 if it was not
	Removed  *memory.Memory   `json:"removed,omitempty"`  // what the deletion removed, until it is acknowledged
	Ended    int64            `json:"ended,omitempty"`    // time of the last acknowledged deletion; lives from before it are over
	Expired  bool             `json:"expired,omitempty"`  // this node removed the memory because it expired
	Aliases  []string         `json:"aliases,omitempty"`  // sorted ids of memories that were created with this title at the same time
	// FormerIDs has the ids that the memory has given up, sorted. They never become aliases.
	FormerIDs []string `json:"former_ids,omitempty"`
	// Withdrawn has the times of refused changes, sorted. No state must show them.
	Withdrawn []int64 `json:"withdrawn,omitempty"`
	// Stamp stands for the last change of a record in Withdrawn, because different requests may give a record the same time.
	Stamp int64 `json:"stamp,omitempty"`
}

// Exists reports whether the key has a memory or a record that is not deleted.
func (i Item) Exists() bool { return i.Memory != nil || i.Record != nil && !i.Record.Deleted }

// IsDeleting reports whether the memory was deleted, but that is not acknowledged yet.
func (i Item) IsDeleting() bool { return i.details().Removed != nil }

// EndedAt returns the time of the last acknowledged deletion, or 0.
func (i Item) EndedAt() int64 { return i.details().Ended }

// Size returns about how many bytes the item needs.
func (i Item) Size() int {
	size := 256 + len(i.Namespace) + len(i.Name)
	if m := i.withContent().Memory; m != nil {
		size += len(m.Content) + len(m.Metadata)
		for _, tag := range m.Tags {
			size += len(tag)
		}
	}
	if i.Record != nil {
		size += len(i.Record.Value)
	}
	return size
}

// IsLocal reports whether the item means nothing to other nodes: the key was never used, or this node removed the memory
// because it expired.
func (i Item) IsLocal() bool { return i.Life == 0 || i.Expired() }

// Expired reports whether the item is only the trace of a memory that this node removed because it expired.
func (i Item) Expired() bool { return i.Details != nil && i.Details.Expired }

// Version returns the time of the last change.
func (i Item) Version() int64 {
	version := i.Life
	if i.Details != nil {
		version = max(version, i.Details.Deleted)
		for _, changed := range i.Details.Changed {
			version = max(version, changed)
		}
	}
	return version
}

// Changed returns the time of the last change of a field group.
func (i Item) Changed(f Field) int64 {
	if i.Details == nil || i.Details.Changed[f] == 0 {
		return i.Life
	}
	return i.Details.Changed[f]
}

func (i Item) details() Details {
	if i.Details == nil {
		return Details{}
	}
	return *i.Details
}

// withDetails sets Details, or nil if they are zero.
func (i Item) withDetails(d Details) Item {
	for f, changed := range d.Changed {
		if changed == i.Life && Field(f) != Identity {
			d.Changed[f] = 0
		}
	}
	if d.Withdrawn != nil {
		d.Withdrawn = i.stillWithdrawn(d)
	}
	i.Details = nil
	if d.Changed != [numFields]int64{} || d.Removed != nil || d.Replaces != 0 || d.Deleted != 0 || d.Ended != 0 || d.Expired ||
		d.Aliases != nil || d.FormerIDs != nil || d.Withdrawn != nil || d.Stamp != 0 || d.Upserted != 0 {
		i.Details = &d
	}
	return i
}

// withContent returns the item as it was before its deletion. A deletion that was acknowledged leaves no content.
func (i Item) withContent() Item {
	if i.Memory != nil || i.details().Removed == nil {
		return i
	}
	details := i.details()
	i.Memory = details.Removed
	details.Removed, details.Deleted = nil, 0
	return i.withDetails(details)
}

// deletedAt returns the trace of a deletion that is not acknowledged yet.
func (i Item) deletedAt(at int64) Item {
	details := i.details()
	details.Removed, details.Deleted, details.Expired = i.Memory, at, false
	i.Memory, i.Origin = nil, Origin{}
	return i.withDetails(details)
}

// ended returns the trace of a deletion that was acknowledged.
func (i Item) ended(deleted, ended int64) Item {
	return Item{Key: i.Key, Life: i.Life, ID: i.ID}.withDetails(Details{Deleted: deleted, Ended: ended, Withdrawn: i.details().Withdrawn})
}

// State is a view of a store within a transaction.
type State interface {
	// Get returns the item of a key, also if it is deleted; an item with only the key if it was never used.
	Get(key Key) (Item, error)
	// KeyOf returns the key of the memory with a full id or, if there is none, with that alias. Of several, it returns the
	// first by Compare. It returns false if there is neither.
	KeyOf(id string) (Key, bool, error)
	// Put replaces the state of item.Key and gives it the next number of the change log. If item.Origin is zero, Put
	// sets it to the current epoch and that number. An item with Life 0 removes the key as if it had never been used.
	Put(item Item) error
}
