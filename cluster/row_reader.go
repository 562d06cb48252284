package cluster

import (
	"context"
	"errors"
)

// ErrNotLeader matches the error of a Read or ReadAll that only the leader would serve. Clients then ask another node.
var ErrNotLeader = errors.New("the node is not the leader")

// RowReader is a System from which clients can read one row.
type RowReader interface {
	System
	// Read returns one row, with its fields if it has any. It is not found if the node has no row with this id.
	Read(ctx context.Context, n NodeConfig, id string) (row Row, found bool, err error)
}

// Swapper is a System that can replace a value on the condition that it is still the expected one.
type Swapper interface {
	RowReader
	// Swap replaces the value of a row. If the row has another value or does not exist, the result has Mismatch.
	Swap(ctx context.Context, n NodeConfig, s Swap) WriteResult
}

// Swap is a conditional change, also known as compare-and-set.
type Swap struct {
	ID       string // from the WriteResult of the row's write
	Expected string
	Value    string
	Sent     func() // as in Write
}
