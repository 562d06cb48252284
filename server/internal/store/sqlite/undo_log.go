package sqlite

import (
	"encoding/json"
	"fmt"

	"zombiezen.com/go/sqlite"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
)

const undoOfKey = " FROM undo_log WHERE kind = ? AND namespace = ? AND name = ?"

func keyArgs(key merge.Key) []any { return []any{string(key.Kind), key.Namespace, key.Name} }

// AddUndo appends an entry to the undo log.
func (t *tx) AddUndo(e replication.UndoEntry) error {
	const insert = "INSERT INTO undo_log (kind, namespace, name, entry) VALUES (?, ?, ?, ?)"
	t.writes++
	text, err := memory.EncodeJSON(e)
	if err == nil {
		err = run(t.conn, insert, nil, append(keyArgs(e.Item.Key), string(text))...)
	}
	if err != nil {
		return fmt.Errorf("writing the undo log: %w", err)
	}
	return nil
}

// UndoEntries returns the latest entries of a key, newest first.
func (t *tx) UndoEntries(key merge.Key, limit int) ([]replication.UndoEntry, error) {
	entries, err := queryAll(t.conn, func(stmt *sqlite.Stmt) (e replication.UndoEntry, err error) {
		err = json.Unmarshal([]byte(stmt.ColumnText(0)), &e)
		return e, err
	}, "SELECT entry"+undoOfKey+" ORDER BY number DESC LIMIT ? + 0", append(keyArgs(key), limit)...)
	if err != nil {
		return nil, fmt.Errorf("reading the undo log: %w", err)
	}
	return entries, nil
}

// TrimUndo removes the entries up to a number, except for the oldest ones.
func (t *tx) TrimUndo(upto int64, keep int) (int64, error) {
	const trim = "DELETE FROM undo_log WHERE number IN (SELECT number FROM undo_log WHERE number <= ? ORDER BY number LIMIT -1 OFFSET ? + 0)"
	t.writes++
	if err := run(t.conn, trim, nil, upto, keep); err != nil {
		return 0, fmt.Errorf("trimming the undo log: %w", err)
	}
	return queryInt(t.conn, "SELECT max(number) FROM undo_log")
}

func (t *tx) removeUndo(key merge.Key) error {
	return run(t.conn, "DELETE"+undoOfKey, nil, keyArgs(key)...)
}
