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
	Class    Class
	// Client is the host from which the change has come, and Role the role of its node. A store tells at most one of them.
	Client, Role string
	// Transaction is equal for the changes that were made together. It is empty if the store does not tell.
	Transaction string
}

// Class says how a row can be taken back.
type Class int

// The classes.
const (
	// Stored rows belong to the application, which may cancel them with a mark.
	Stored Class = iota
	// An Object is at a provider, and stays until a call takes it back.
	Object
	// A Message cannot be taken back. A sender that has lost its confirmation must choose between a second one and none.
	Message
)

// Source follows one store. One goroutine uses it.
type Source interface {
	// Take returns the changes since the last call, in their order. It has each one whose writer had got its response before the call.
	Take(ctx context.Context) ([]Change, error)
	Close()
}
