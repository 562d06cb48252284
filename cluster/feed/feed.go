// Package feed defines the one form in which the sweep sees the state of an application: as changes of rows. A key in Redis, a document
// and a charge at a provider are rows too. Each kind of store has a Source in a package of its own.
package feed

import "context"

// Change is a committed change of one row. It has values, so it must not be stored.
type Change struct {
	Table string
	// Key has the columns that identify a row in its table.
	Key []string
	// Old and New are JSON objects. Old is nil for an insert, and New for a deletion.
	Old, New []byte
	// Client is the host from which the change has come, if the store tells.
	Client string
	// Transaction is equal for the changes that were made together. It is empty if the store does not tell.
	Transaction string
}

// Source follows one store. One goroutine uses it.
type Source interface {
	// Take returns the changes since the last call, in their order. It has each one whose writer had got its response before the call.
	Take(ctx context.Context) ([]Change, error)
	Close()
}
