package sqlite

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/store"
)

// read calls a function within one snapshot of the database that has all memories in their final table.
func (s *Store) read(ctx context.Context, do func(*connection) error) error {
	return s.readIfMissing(ctx, func(*connection) (bool, error) { return false, nil }, do)
}

// readIfMissing is like read, but before it waits for new memories, it calls find for the others. If that succeeds, it does not call
// do.
func (s *Store) readIfMissing(ctx context.Context, find func(*connection) (bool, error), do func(*connection) error) error {
	s.writer.reading.add(time.Now())
	return s.readers.read(ctx, func(conn *connection) error {
		for {
			isComplete, err := hasNoNew(conn)
			if err == nil && isComplete {
				return do(conn)
			}
			if err == nil {
				isComplete, err = find(conn)
			}
			if isComplete || err != nil {
				return err
			}
			err = s.writer.betweenTransactions(ctx, func(*connection) error { return s.writer.moveAll(conn) })
			switch {
			case ctx.Err() != nil || errors.Is(err, store.ErrClosed):
				return err
			case err != nil:
				return readBoth(conn, do)
			}
		}
	})
}

// moveTimeout is how long a read waits for the writes of another process.
const moveTimeout = 50 * time.Millisecond

// unlessLocked runs work that can be postponed. It fails soon if another process has the lock, because reads may wait for the writer.
func (w *writer) unlessLocked(work func() error) error {
	w.conn.SetBusyTimeout(moveTimeout)
	defer w.conn.SetBusyTimeout(busyTimeout)
	return work()
}

// moveAll moves all new memories, and has a reading transaction continue from there.
func (w *writer) moveAll(reader *connection) error {
	err := w.unlessLocked(func() error { return w.moveNew(math.MaxInt64) })
	if err != nil {
		return err
	}
	for _, statement := range []string{"ROLLBACK", "BEGIN"} {
		if err := run(reader, statement, nil); err != nil {
			return err
		}
	}
	_, err = hasNoNew(reader) // before the next write
	return err
}

// viewOfAll makes the table of memories include the new ones. They have no indexes.
const viewOfAll = "CREATE TEMP VIEW memories AS SELECT " + allColumns + " FROM main.memories" +
	" UNION ALL SELECT " + allColumns + " FROM main.new_memories"

// readBoth calls a function with a connection that finds the new memories in the table of memories, too. This works while the
// database cannot be written, for instance because the disk is full. It is slower, because the new ones have no indexes.
func readBoth(conn *connection, do func(*connection) error) (err error) {
	if err := executeAll(conn.Conn, "PRAGMA query_only = OFF", viewOfAll); err != nil {
		return err
	}
	defer func() {
		err = errors.Join(err, executeAll(conn.Conn, "DROP VIEW temp.memories", "PRAGMA query_only = ON"))
	}()
	return do(conn)
}

// hasNoNew reports whether the table new_memories is empty. SQLite takes the snapshot of a transaction at its first query.
func hasNoNew(conn *connection) (bool, error) {
	found, err := queryInt(conn, "SELECT EXISTS (SELECT 1 FROM new_memories)")
	return found == 0, err
}

// Get returns the memory with an id, an alias or a unique id prefix.
func (s *Store) Get(ctx context.Context, idOrPrefix string) (memory.Memory, error) {
	return s.getMemory(ctx, func(conn *connection) (merge.Key, error) {
		key, _, err := keyOf(conn, idOrPrefix, false)
		return key, err
	}, func(conn *connection) (merge.Key, error) { return findKey(conn, idOrPrefix, true) })
}

// GetByTitle returns the memory with a title and namespace.
func (s *Store) GetByTitle(ctx context.Context, title, namespace string) (memory.Memory, error) {
	key := func(*connection) (merge.Key, error) { return merge.Key{Namespace: namespace, Name: title}, nil }
	return s.getMemory(ctx, key, key)
}

// getMemory returns the memory with a key. The first function finds the key of most memories, the second one that of all.
func (s *Store) getMemory(ctx context.Context, findMost, findAll func(*connection) (merge.Key, error)) (memory.Memory, error) {
	var found []row
	get := func(conn *connection, find func(*connection) (merge.Key, error)) (err error) {
		key, err := find(conn)
		if err == nil {
			found, err = queryAll(conn, scanMemory, selectMemories+" WHERE title = ? AND namespace = ?", key.Name, key.Namespace)
		}
		return err
	}
	err := s.readIfMissing(ctx, func(conn *connection) (bool, error) {
		err := get(conn, findMost)
		return len(found) > 0, err
	}, func(conn *connection) error {
		err := get(conn, findAll)
		if err == nil && len(found) == 0 {
			err = store.ErrNotFound
		}
		return err
	})
	if err != nil {
		return memory.Memory{}, fmt.Errorf("getting a memory: %w", err)
	}
	return *found[0].Memory, nil
}

// IDs returns the ids of the selected memories, ordered by created_at.
func (s *Store) IDs(ctx context.Context, f store.Filter) (ids []string, err error) {
	if f.Text != nil {
		if err := s.awaitIndex(ctx); err != nil {
			return nil, err
		}
	}
	query, args := selectQuery("SELECT id FROM memories", "created_at, rowid", f)
	err = s.read(ctx, func(conn *connection) error {
		ids, err = queryAll(conn, scanText, query, args...)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("selecting memories: %w", err)
	}
	return ids, nil
}

// selectMany needs a list of ids.
const selectMany = "SELECT " + memoryColumns + ` FROM (SELECT key AS position, value AS wanted FROM json_each(?))
	CROSS JOIN memories ON id = wanted ORDER BY position`

// GetMany returns the memories with the given ids, in that order.
func (s *Store) GetMany(ctx context.Context, ids []string) ([]memory.Memory, error) {
	return s.readMemories(ctx, selectMany, jsonList(ids))
}

// List returns unexpired memories by priority, then by updated_at, both descending.
func (s *Store) List(ctx context.Context, q store.Query) ([]memory.Memory, error) {
	query, args := listQuery(q, s.now())
	return s.readMemories(ctx, query, args...)
}

// longSkip is the offset from which a list skips rows in the index alone.
const longSkip = 1000

func listQuery(q store.Query, now time.Time) (query string, args []any) {
	const order = " ORDER BY priority DESC, updated_ns DESC, rowid LIMIT ? + 0 OFFSET ? + 0"
	live := unexpired
	if q.Offset >= longSkip {
		live = unexpiredByIndex
	}
	f := newFilterWith(live, q, now.UnixNano())
	return selectMemories + " WHERE " + f.String() + order, append(f.args, max(q.Limit, 0), max(q.Offset, 0))
}

// UpdatedSince returns memories updated after a time, oldest first.
func (s *Store) UpdatedSince(ctx context.Context, since string, limit int) ([]memory.Memory, error) {
	if since == "" {
		return s.readMemories(ctx, oldestQuery(">="), int64(math.MinInt64), max(limit, 0))
	}
	return s.readMemories(ctx, oldestQuery(">"), memory.UnixNanos(since), max(limit, 0))
}

// oldestQuery selects the oldest memories whose time compares with the first parameter. The index memories_priority has those of each
// priority in this order, and SQLite merges the ranges.
func oldestQuery(comparison string) string {
	const order = " ORDER BY updated_ns, rowid"
	part := "SELECT updated_ns, rowid FROM memories WHERE updated_ns " + comparison + " ?1 AND priority "
	parts := []string{fmt.Sprint(part, "< ", memory.MinPriority), fmt.Sprint(part, "> ", memory.MaxPriority)} // written by other programs
	for priority := memory.MinPriority; priority <= memory.MaxPriority; priority++ {
		parts = append(parts, fmt.Sprint(part, "= ", priority))
	}
	return selectMemories + " WHERE rowid IN (SELECT rowid FROM (" + strings.Join(parts, " UNION ALL ") + order + " LIMIT ?2 + 0))" + order
}

func (s *Store) readMemories(ctx context.Context, query string, args ...any) (found []memory.Memory, err error) {
	err = s.read(ctx, func(conn *connection) (err error) {
		found, err = queryMemories(conn, query, args...)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("reading memories: %w", err)
	}
	return found, nil
}
