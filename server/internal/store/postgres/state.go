package postgres

import (
	"fmt"
	"math/rand/v2"

	"github.com/jackc/pgx/v5"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/replication"
)

// state is a copy of the columns of the table node that the writer needs for each write.
type state struct {
	epoch uint64 // current one, or 0 if the next change must begin one
	last  int64  // number of the last change
	clock int64  // latest time in an item
}

const (
	maxEpochs  = 1000
	maxCursors = 1000
)

// load reads the state of the database.
func (w *writer) load(run queryFunc) error {
	const (
		node = `SELECT last, clock, EXISTS (SELECT 1 FROM deletions), EXISTS (SELECT 1 FROM aliases), EXISTS (SELECT 1 FROM quarantine)
			FROM node`
		// SELECT DISTINCT would read all records.
		kinds = `WITH RECURSIVE kinds (kind) AS (
				SELECT min(kind) FROM records
				UNION ALL SELECT (SELECT min(kind) FROM records WHERE kind > kinds.kind) FROM kinds WHERE kind IS NOT NULL
			) SELECT kind FROM kinds WHERE kind IS NOT NULL`
	)
	w.state = state{}
	err := run(node, func(rows pgx.Rows) error {
		hasAliases := false
		err := rows.Scan(&w.last, &w.clock, &w.hasDeletions, &hasAliases, &w.hasQuarantine)
		w.hasAliases.Store(hasAliases)
		return err
	})
	if err == nil {
		err = run(kinds, func(rows pgx.Rows) error {
			kind, err := scanText(rows)
			w.recordKinds.Store(memory.RecordKind(kind), true)
			return err
		})
	}
	if err != nil {
		return fmt.Errorf("reading the state of the node: %w", err)
	}
	return nil
}

// Start appends an epoch and returns the state to continue from.
func (s *Store) Start(epoch uint64) (start replication.Start, err error) {
	err = s.update(func(t *tx) error {
		start, err = t.startEpoch(epoch)
		return err
	})
	return start, err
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

func (t *tx) startEpoch(epoch uint64) (replication.Start, error) {
	t.exec("INSERT INTO epochs (id, start) VALUES ($1, $2)", int64(epoch), t.last) //nolint:gosec // any bits
	t.exec("DELETE FROM epochs WHERE number <= (SELECT number FROM epochs ORDER BY number DESC LIMIT 1 OFFSET $1)", maxEpochs)
	t.exec("DELETE FROM cursors WHERE number <= (SELECT number FROM cursors ORDER BY number DESC LIMIT 1 OFFSET $1)", maxCursors)
	t.epoch = epoch
	t.writes++
	return t.readStart()
}

func (t *tx) readStart() (start replication.Start, err error) {
	start.Last, start.Clock = t.last, t.clock
	start.Epochs, err = queryAll(t.query, func(rows pgx.Rows) (e replication.Epoch, err error) {
		id := int64(0)
		err = rows.Scan(&id, &e.Start)
		e.ID = uint64(id) //nolint:gosec // stored so
		return e, err
	}, "SELECT id, start FROM epochs ORDER BY number")
	if err == nil {
		start.Cursors, err = queryAll(t.query, func(rows pgx.Rows) (c replication.Cursor, err error) {
			epoch := int64(0)
			err = rows.Scan(&epoch, &c.Own, &c.All, &c.Purged)
			c.Epoch = uint64(epoch) //nolint:gosec // stored so
			return c, err
		}, "SELECT epoch, own, whole, purged FROM cursors ORDER BY number")
	}
	if err == nil {
		start.Purged, err = queryValue[int64](t.query, "SELECT purged FROM node")
	}
	if err == nil {
		start.HasJoined, err = queryValue[bool](t.query, "SELECT joined FROM node")
	}
	if err != nil {
		return start, fmt.Errorf("starting an epoch: %w", err)
	}
	return start, nil
}
