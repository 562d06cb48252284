package replication

import (
	"errors"

	"chaosctl/server/internal/merge"
)

// Store is the durable state of a node. The rules of replication and merging are outside of it: implementations only
// read and write items. Methods are safe for concurrent use.
type Store interface {
	// Start appends an epoch and returns the state to continue from.
	Start(epoch uint64) (Start, error)
	// Update runs a function in a transaction. If the function returns an error, nothing is stored. Otherwise, the
	// changes are durable when Update returns. Calls that wait at the same time should share a commit. The function may
	// run more than once.
	Update(do func(Tx) error) error
	// Changes returns the current state of items whose last change has a number greater than after, in the order of
	// these numbers, at most limit of them. It returns committed changes only. It leaves out those for whose number and
	// origin skip returns true, unless skip is nil.
	Changes(after int64, limit int, skip func(int64, merge.Origin) bool) ([]Change, error)
	// Items returns all items with a key greater than after, deleted ones included, in the order of merge.Compare, at
	// most limit of them. The zero key comes before all others.
	Items(after merge.Key, limit int) ([]Change, error)
	// Quarantine returns the items that Tx.Quarantine stored.
	Quarantine() ([]Quarantined, error)
	// Deleted returns items that do not exist any more and whose Version is before a time in Unix nanoseconds, at most limit
	// of them.
	Deleted(before int64, limit int) ([]Change, error)
}

// Tx is a transaction of a Store.
type Tx interface {
	merge.State
	UndoLog
	// SetCursor replaces Own and All of the cursor with the same epoch.
	SetCursor(Cursor) error
	// SetPurged notes that the trace of a deletion is removed: it raises Purged of the cursor with the epoch of the change's
	// origin to the origin's number, and Start.Purged to the change's number.
	SetPurged(Change) error
	// SetJoined sets Start.HasJoined.
	SetJoined() error
	// Quarantine keeps a received item that this node cannot store. If there is one with the same key, it keeps the
	// merge.Join of both.
	Quarantine(Quarantined) error
	// Release removes an item from the quarantine, if it is there and the stored state has all of its changes.
	Release(stored merge.Item) error
}

// Prefetcher is an optional interface of Tx for stores where each read is a round trip.
type Prefetcher interface {
	// Prefetch reads the stored states of items that the transaction is about to write.
	Prefetch(items ...merge.Item) error
}

// Start is what a node reads from its store when it starts.
type Start struct {
	Epochs  []Epoch  // oldest first; the last one is new
	Cursors []Cursor // by epochs of other nodes
	Last    int64    // number of the last change
	Purged  int64    // highest number of a change that was given to Tx.SetPurged
	Clock   int64    // latest time of any item in Unix nanoseconds; the clock must not go back behind it
	// HasJoined is false from the creation of the store until the node has merged the logs of all peers, or has found
	// that the cluster is new. A node that starts without it is joining: it may lack acknowledged changes that its former disk had.
	HasJoined bool
}

// Epoch is one run of a node. A node that restarts from an older disk image, or without its newest changes, uses
// numbers of its change log again. Its epochs tell which of them are still valid.
type Epoch struct {
	ID    uint64 `json:"id"`    // random
	Start int64  `json:"start"` // number of the last change before the epoch
}

// Cursor says how far a node has merged the changes of another one.
type Cursor struct {
	Epoch uint64 `json:"epoch"` // of the other node
	// Own is the number up to which the node has merged all changes that the other made itself.
	Own int64 `json:"own"`
	// All is the number up to which it has merged the other's whole log, or has the changes from elsewhere.
	All int64 `json:"all"`
	// Purged is the highest number of a deletion from the epoch of which this node has removed the trace. The epoch may be
	// its own.
	Purged int64 `json:"purged,omitempty"`
}

// Change is an item with its number in the change log of the node that stores it.
type Change struct {
	Seq int64
	merge.Item
	// Before is the former state of the item, and Write the number from Node.Begin. Both are zero unless a client's
	// request made the change. Only Observer.Prepared needs them.
	Before merge.Item
	Write  uint64
}

// ErrQuarantined is the error of a client's request that would change a quarantined item: this node does not have its
// current state. Stores return it from Put in transactions of clients.
var ErrQuarantined = errors.New("this node cannot store the current state of the item: see the quarantine")

// Quarantined is a received item that this node cannot store, for instance because its kind is unknown.
type Quarantined struct {
	Item   merge.Item
	Reason string
}

// Observer is told about all transactions of a store that change items, those of Update included, in the order of their
// numbers. Node implements it.
type Observer interface {
	// Prepared is called before the commit, so that peers commit at the same time. It does not block.
	Prepared(now Time, changes []Change)
	// Committed is called when all changes up to a number are durable.
	Committed(now Time, last int64)
	// Failed is called when a commit failed after Prepared. The store has then started a new epoch.
	Failed(now Time, s Start)
}
