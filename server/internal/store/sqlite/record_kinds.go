package sqlite

import (
	"context"
	"fmt"
	"sync"

	"chaosctl/server/internal/memory"
)

// recordKinds caches the kinds of all records that ever existed.
type recordKinds struct {
	mu    sync.RWMutex
	kinds map[memory.RecordKind]bool
}

func newRecordKinds() *recordKinds { return &recordKinds{kinds: map[memory.RecordKind]bool{}} }

// load adds the kinds in the database. It skips from kind to kind in the index, because SELECT DISTINCT
// would read all records, and writes wait for it.
func (r *recordKinds) load(conn *connection) error {
	for last := ""; ; {
		next, err := queryAll(conn, scanText, "SELECT kind FROM records WHERE kind > ? ORDER BY kind LIMIT 1", last)
		if err != nil || len(next) == 0 {
			return err
		}
		last = next[0]
		r.add(memory.RecordKind(last))
	}
}

func (r *recordKinds) add(kind memory.RecordKind) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.kinds[kind] = true
}

func (r *recordKinds) has(kind memory.RecordKind) bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.kinds[kind]
}

// HasRecords reports whether records of a kind may exist. It sees records of other processes after the next write.
func (s *Store) HasRecords(kind memory.RecordKind) bool { return s.recordKinds.has(kind) }

// LookUpRecords reports whether records of a kind may exist. It sees the records of other processes.
func (s *Store) LookUpRecords(ctx context.Context, kind memory.RecordKind) (bool, error) {
	if s.HasRecords(kind) {
		return true, nil
	}
	var found int64
	err := s.readers.query(ctx, func(conn *connection) (err error) {
		found, err = queryInt(conn, "SELECT EXISTS (SELECT 1 FROM records WHERE kind = ?)", string(kind))
		return err
	})
	if err != nil {
		return false, fmt.Errorf("looking for records: %w", err)
	}
	if found > 0 {
		s.recordKinds.add(kind)
	}
	return found > 0, nil
}
