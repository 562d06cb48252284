package sqlite

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"zombiezen.com/go/sqlite"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
)

// nextCursor is the number of a new row in the table of cursors.
const nextCursor = "(SELECT coalesce(max(number), 0) + 1 FROM cursors)"

// SetCursor replaces Own and All of the cursor with the same epoch.
func (t *tx) SetCursor(c replication.Cursor) error {
	const upsert = "INSERT INTO cursors (number, epoch, own, whole, purged) VALUES (" + nextCursor +
		", ?, ?, ?, 0) ON CONFLICT (epoch) DO UPDATE SET own = excluded.own, whole = excluded.whole"
	t.writes++
	if err := run(t.conn, upsert, nil, int64(c.Epoch), c.Own, c.All); err != nil { //nolint:gosec // any bits
		return fmt.Errorf("writing a cursor: %w", err)
	}
	return nil
}

// SetPurged notes that the trace of a deletion is removed.
func (t *tx) SetPurged(c replication.Change) error {
	const upsert = "INSERT INTO cursors (number, epoch, own, whole, purged) VALUES (" + nextCursor +
		", ?, 0, 0, ?) ON CONFLICT (epoch) DO UPDATE SET purged = max(purged, excluded.purged)"
	t.writes++
	err := run(t.conn, upsert, nil, int64(c.Origin.Epoch), c.Origin.Seq) //nolint:gosec // any bits
	if err == nil {
		err = run(t.conn, "UPDATE node SET purged = max(purged, ?)", nil, c.Seq)
	}
	if err != nil {
		return fmt.Errorf("writing a cursor: %w", err)
	}
	return nil
}

// SetJoined sets replication.Start.HasJoined.
func (t *tx) SetJoined() error {
	t.writes++
	if err := run(t.conn, "UPDATE node SET joined = 1", nil); err != nil {
		return fmt.Errorf("noting that the node has joined: %w", err)
	}
	return nil
}

// Deleted returns items that were deleted before a time.
func (s *Store) Deleted(before int64, limit int) (found []replication.Change, err error) {
	err = s.readers.read(context.Background(), func(conn *connection) error {
		rows, err := queryAll(conn, scanDeletion, selectDeletions+" WHERE version < ? LIMIT ? + 0", before, limit)
		if err != nil {
			return err
		}
		records, err := queryAll(conn, scanRecord, selectRecords+" WHERE deleted = 1 AND life < ? LIMIT ? + 0", before, limit-len(rows))
		for _, r := range slices.Concat(rows, records) {
			found = append(found, toChange(r))
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("reading deleted items: %w", err)
	}
	return found, nil
}

func scanQuarantined(stmt *sqlite.Stmt) (q replication.Quarantined, err error) {
	q.Reason = stmt.ColumnText(1)
	return q, json.Unmarshal([]byte(stmt.ColumnText(0)), &q.Item)
}

const selectQuarantined = "SELECT item, reason FROM quarantine WHERE kind = ? AND namespace = ? AND name = ?"

// Quarantine keeps a received item that this node cannot store, joined with a former state of it.
func (t *tx) Quarantine(q replication.Quarantined) error {
	const replace = "INSERT OR REPLACE INTO quarantine (kind, namespace, name, item, reason) VALUES (?, ?, ?, ?, ?)"
	t.writes++
	t.hasQuarantine = true
	key := keyArgs(q.Item.Key)
	former, err := queryAll(t.conn, scanQuarantined, selectQuarantined, key...)
	for _, f := range former {
		q.Item = merge.Join(f.Item, q.Item)
	}
	text, jsonErr := memory.EncodeJSON(q.Item)
	if err = errors.Join(err, jsonErr); err == nil {
		err = run(t.conn, replace, nil, append(key, string(text), q.Reason)...)
	}
	if err != nil {
		return fmt.Errorf("quarantining %s %q: %w", q.Item.Kind, q.Item.Name, err)
	}
	return nil
}

func (t *tx) isQuarantined(key merge.Key) (bool, error) {
	if !t.hasQuarantine {
		return false, nil
	}
	const query = "SELECT EXISTS (SELECT 1 FROM quarantine WHERE kind = ? AND namespace = ? AND name = ?)"
	n, err := queryInt(t.conn, query, keyArgs(key)...)
	return n > 0, err
}

// Release removes an item from the quarantine if the stored state has all of its changes.
func (t *tx) Release(stored merge.Item) error {
	if !t.hasQuarantine {
		return nil
	}
	key := keyArgs(stored.Key)
	quarantined, err := queryAll(t.conn, scanQuarantined, selectQuarantined, key...)
	if err != nil || len(quarantined) == 0 || !merge.Equal(merge.Join(quarantined[0].Item, stored), stored) {
		return err
	}
	t.writes++
	const remove = "DELETE FROM quarantine WHERE kind = ? AND namespace = ? AND name = ?"
	return run(t.conn, remove, nil, key...)
}

// Quarantine returns the items that tx.Quarantine stored.
func (s *Store) Quarantine() (found []replication.Quarantined, err error) {
	err = s.readers.read(context.Background(), func(conn *connection) error {
		found, err = queryAll(conn, scanQuarantined, "SELECT item, reason FROM quarantine ORDER BY kind, namespace, name")
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("reading the quarantine: %w", err)
	}
	return found, nil
}
