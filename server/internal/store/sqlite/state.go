package sqlite

import (
	"context"
	"fmt"
	"math/rand/v2"

	"zombiezen.com/go/sqlite"

	"chaosctl/server/internal/replication"
)

// state holds numbers from the tables that the writer needs for each write. Only the writer uses it.
type state struct {
	epoch         uint64 // current one, or 0 if the next change must begin one
	last          int64  // number of the last change
	clock         int64  // latest time in an item
	indexed       int64  // the full-text index has the memories up to this rowid
	lastRowid     int64  // highest rowid that a memory ever had
	hasDeletions  bool
	hasAliases    bool
	hasQuarantine bool
}

const (
	maxEpochs  = 1000
	maxCursors = 1000
)

// load reads the state, and resets the caches if the items have changed.
func (w *writer) load() error {
	var s state
	err := run(w.conn, `SELECT last, clock, indexed, last_rowid,
		EXISTS (SELECT 1 FROM deletions), EXISTS (SELECT 1 FROM aliases), EXISTS (SELECT 1 FROM quarantine),
		coalesce((SELECT id FROM epochs ORDER BY number DESC LIMIT 1), 0) FROM node`, func(stmt *sqlite.Stmt) error {
		s = state{
			last: stmt.ColumnInt64(0), clock: stmt.ColumnInt64(1), indexed: stmt.ColumnInt64(2), lastRowid: stmt.ColumnInt64(3),
			hasDeletions: stmt.ColumnBool(4), hasAliases: stmt.ColumnBool(5),
			hasQuarantine: stmt.ColumnBool(6),
			epoch:         uint64(stmt.ColumnInt64(7)), //nolint:gosec // stored so
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("reading the state of the node: %w", err)
	}
	if w.epoch == 0 {
		s.epoch = 0 // the last one may be older than a restored backup
	}
	// Otherwise, another process has only moved new memories, because it had to read them.
	hasChanged := w.newMemories.byKey == nil || s.last != w.last || s.indexed != w.indexed
	if err := w.newMemories.load(w.conn); err != nil {
		return fmt.Errorf("reading new memories: %w", err)
	}
	w.state, w.usedKeys = s, usedKeys{}
	if !hasChanged {
		return nil
	}
	w.titles.Reset()
	w.loaded.Store(true)
	w.hasIndexed.Store(s.indexed > 0)
	w.filters.reset(s.lastRowid + 1)
	return w.recordKinds.load(w.conn)
}

// Start appends an epoch and returns the state to continue from.
func (s *Store) Start(epoch uint64) (start replication.Start, err error) {
	err = s.writer.betweenTransactions(context.Background(), func(*connection) error {
		return s.writer.transact(func(t *tx) error {
			start, err = t.startEpoch(epoch)
			return err
		})
	})
	return start, err
}

func (t *tx) startEpoch(epoch uint64) (replication.Start, error) {
	err := run(t.conn, "INSERT INTO epochs (id, start) VALUES (?, ?)", nil, int64(epoch), t.last) //nolint:gosec // any bits
	if err != nil {
		return replication.Start{}, fmt.Errorf("starting an epoch: %w", err)
	}
	t.epoch = epoch
	t.writes++
	start, err := readStart(t.conn, t.state)
	if err != nil || len(start.Epochs) <= maxEpochs && len(start.Cursors) <= maxCursors {
		return start, err
	}
	for table, limit := range map[string]int{"epochs": maxEpochs, "cursors": maxCursors} {
		const surplus = " WHERE number <= (SELECT number FROM %s ORDER BY number DESC LIMIT 1 OFFSET ? + 0)"
		if err := run(t.conn, "DELETE FROM "+table+fmt.Sprintf(surplus, table), nil, limit); err != nil {
			return start, fmt.Errorf("removing old %s: %w", table, err)
		}
	}
	return readStart(t.conn, t.state)
}

func readStart(conn *connection, s state) (start replication.Start, err error) {
	start.Last, start.Clock = s.last, s.clock
	err = run(conn, "SELECT id, start FROM epochs ORDER BY number", func(stmt *sqlite.Stmt) error {
		start.Epochs = append(start.Epochs, replication.Epoch{ID: uint64(stmt.ColumnInt64(0)), Start: stmt.ColumnInt64(1)}) //nolint:gosec // any bits
		return nil
	})
	if err == nil {
		err = run(conn, "SELECT epoch, own, whole, purged FROM cursors ORDER BY number", func(stmt *sqlite.Stmt) error {
			start.Cursors = append(start.Cursors, replication.Cursor{
				Epoch: uint64(stmt.ColumnInt64(0)), Own: stmt.ColumnInt64(1), All: stmt.ColumnInt64(2), Purged: stmt.ColumnInt64(3), //nolint:gosec // any bits
			})
			return nil
		})
	}
	if err == nil {
		err = run(conn, "SELECT purged, joined FROM node", func(stmt *sqlite.Stmt) error {
			start.Purged, start.HasJoined = stmt.ColumnInt64(0), stmt.ColumnBool(1)
			return nil
		})
	}
	if err != nil {
		return start, fmt.Errorf("reading the epochs: %w", err)
	}
	return start, nil
}

// beginEpoch starts a random epoch if this process has not begun one, or if a commit has failed.
func (t *tx) beginEpoch() error {
	if t.epoch != 0 {
		return nil
	}
	start, err := t.startEpoch(rand.Uint64() | 1) //nolint:gosec // it need not be secret
	t.restarted = &start
	return err
}
