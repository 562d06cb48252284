package workload

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"chaosctl/cluster"
	"chaosctl/runner/load"
)

// oldRows reads the rows that the workload had when a liveness check began. It is safe for concurrent use.
type oldRows struct {
	rows   *rows
	spare  *spareRows
	keys   []rowKey
	ids    []string
	served []atomic.Int64 // by node
	mayLag []atomic.Bool  // by node: it may really lack rows

	// mustFind makes a missing spare row a failure. A server without a route for single rows always responds with "not found",
	// and would otherwise owe reads after the faults.
	mustFind bool
}

func newOldRows(r *rows, spare *spareRows) *oldRows {
	nodes := len(r.env.Nodes)
	o := &oldRows{rows: r, spare: spare, served: make([]atomic.Int64, nodes), mayLag: make([]atomic.Bool, nodes)}
	for _, key := range r.created {
		if id := r.known[key].id; id != "" {
			o.keys = append(o.keys, key)
			o.ids = append(o.ids, id)
		}
	}
	return o
}

// read reads one row, or a spare row while there is none. A node stays with a row until it has served it.
func (o *oldRows) read(ctx context.Context, node int) load.Attempt {
	if len(o.ids) == 0 {
		return o.spare.with(node, func(row spareRow) cluster.WriteResult {
			isFound, err := readOne(ctx, o.rows, node, row.id)
			if err == nil && !isFound && o.mustFind {
				err = fmt.Errorf("%s: not found", row.id)
			}
			return resultOf(err)
		})
	}
	const stride = 7919 // a prime, so that a sample spreads over old and new rows
	i := (node + stride*int(o.served[node].Load())) % len(o.ids)
	isFound, err := readOne(ctx, o.rows, node, o.ids[i])
	if err == nil && !isFound && o.isListed(ctx, node, i) {
		isFound, err = readOne(ctx, o.rows, node, o.ids[i]) // it may have just arrived
		if err == nil && !isFound {
			err = fmt.Errorf("%s: not found, although the node lists it", o.ids[i])
		}
	}
	if err == nil {
		o.served[node].Add(1)
	}
	return load.Attempt{WriteResult: resultOf(err)}
}

// isListed tells a broken read from a missing row, which other checkers judge. Lists are costly, so it stops after one without its row.
func (o *oldRows) isListed(ctx context.Context, node, i int) bool {
	if o.mayLag[node].Swap(true) {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, o.rows.env.Timeout)
	defer cancel()
	contents, err := o.rows.system.ReadAll(ctx, o.rows.env.Nodes[node], o.keys[i].namespace)
	isListed := err == nil && slices.ContainsFunc(contents.Rows, func(row cluster.Row) bool { return row.ID == o.ids[i] })
	o.mayLag[node].Store(!isListed)
	return isListed
}

func readOne(ctx context.Context, r *rows, node int, id string) (isFound bool, err error) {
	_, isFound, err = r.system.(cluster.RowReader).Read(ctx, r.env.Nodes[node], id)
	if err != nil {
		return false, fmt.Errorf("%s: %w", id, err)
	}
	return isFound, nil
}

func resultOf(err error) cluster.WriteResult {
	if err != nil {
		return cluster.WriteResult{Err: err, NotLeader: errors.Is(err, cluster.ErrNotLeader)}
	}
	return cluster.WriteResult{Outcome: cluster.Acknowledged}
}
