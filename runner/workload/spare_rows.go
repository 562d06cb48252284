package workload

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"chaosctl/cluster"
	"chaosctl/runner/load"
)

// spareRows keeps one row per node outside the history. Each liveness check changes and deletes the rows that the one before has
// left, so they are older than the last fault. It is safe for concurrent use.
type spareRows struct {
	system cluster.System
	nodes  []cluster.NodeConfig
	names  atomic.Int64

	mu     sync.Mutex // guards byNode
	byNode map[int]spareRow
}

type spareRow struct {
	rowKey
	knownRow
	owner        int
	mayBeDeleted bool // by a delete that has failed
}

func (s *spareRows) newName() string { return fmt.Sprint("liveness-", s.names.Add(1)) }

// create writes a row for a node, unless it has one.
func (s *spareRows) create(ctx context.Context, node int, namespace string) load.Attempt {
	if row, exists := s.find(node); exists && row.owner == node {
		return load.Attempt{IsSkipped: true}
	}
	row := spareRow{rowKey: rowKey{namespace, s.newName()}, owner: node}
	result := s.write(ctx, node, &row)
	s.keep(row, result)
	return load.Attempt{WriteResult: result}
}

func (s *spareRows) overwrite(ctx context.Context, node int) load.Attempt {
	return s.with(node, func(row spareRow) cluster.WriteResult {
		result := s.write(ctx, node, &row)
		s.keep(row, result)
		return result
	})
}

func (s *spareRows) swap(ctx context.Context, node int) load.Attempt {
	return s.with(node, func(row spareRow) cluster.WriteResult {
		swap := cluster.Swap{ID: row.id, Expected: row.value, Value: s.newName(), Sent: func() {}}
		return s.system.(cluster.Swapper).Swap(ctx, s.nodes[node], swap)
	})
}

func (s *spareRows) update(ctx context.Context, node int) load.Attempt {
	return s.with(node, func(row spareRow) cluster.WriteResult {
		update := cluster.Update{ID: row.id, Field: cluster.ValueField, Value: s.newName(), Sent: func() {}}
		return s.system.(cluster.FieldStore).Update(ctx, s.nodes[node], update)
	})
}

// delete takes a new row if a failed delete has removed the old one. Its absence does not show that a delete can succeed.
func (s *spareRows) delete(ctx context.Context, node int) load.Attempt {
	return s.with(node, func(row spareRow) cluster.WriteResult {
		result := s.deleteRow(ctx, node, row)
		if !result.NotFound || !row.mayBeDeleted {
			return result
		}
		fresh := spareRow{rowKey: rowKey{row.namespace, s.newName()}, owner: row.owner}
		if written := s.write(ctx, node, &fresh); written.Outcome != cluster.Acknowledged {
			return written
		}
		return s.deleteRow(ctx, node, fresh)
	})
}

func (s *spareRows) deleteRow(ctx context.Context, node int, row spareRow) cluster.WriteResult {
	s.markDeleted(row) // before the request, because the next attempt does not wait for one that hangs
	result := s.system.Delete(ctx, s.nodes[node], cluster.Deletion{ID: row.id, Sent: func() {}})
	if result.Outcome == cluster.Acknowledged || result.NotFound && !row.mayBeDeleted {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.byNode, row.owner)
	}
	return result
}

func (s *spareRows) markDeleted(row spareRow) {
	s.mu.Lock()
	defer s.mu.Unlock()
	row.mayBeDeleted = true
	s.byNode[row.owner] = row
}

// write gives a row a new value.
func (s *spareRows) write(ctx context.Context, node int, row *spareRow) cluster.WriteResult {
	row.value = s.newName()
	result := s.system.Write(ctx, s.nodes[node], cluster.Write{Namespace: row.namespace, Key: row.key, Value: row.value, Sent: func() {}})
	row.id = cmp.Or(result.ID, row.id)
	return result
}

func (s *spareRows) keep(row spareRow, result cluster.WriteResult) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if result.Outcome == cluster.Acknowledged {
		s.byNode[row.owner] = row
	}
}

// find returns the row of a node. A follower or a new leader has none, and uses that of another node.
func (s *spareRows) find(node int) (spareRow, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if row, exists := s.byNode[node]; exists || len(s.byNode) == 0 {
		return row, exists
	}
	return s.byNode[slices.Min(slices.Collect(maps.Keys(s.byNode)))], true
}

// with sends a request for the row of a node. An adapter may panic in a method that its workload never calls.
func (s *spareRows) with(node int, send func(spareRow) cluster.WriteResult) (a load.Attempt) {
	row, exists := s.find(node)
	if !exists {
		return load.Attempt{IsSkipped: true}
	}
	defer func() {
		if cause := recover(); cause != nil {
			a.Err = fmt.Errorf("the adapter panicked: %v", cause)
		}
	}()
	return load.Attempt{WriteResult: send(row)}
}
