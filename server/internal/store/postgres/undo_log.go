package postgres

import (
	"encoding/json"
	"fmt"

	"github.com/jackc/pgx/v5"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
)

const undoOfKey = " FROM undo_log" + byItemKey + " AND hashtext(name) = hashtext($3)"

// AddUndo appends an entry to the undo log.
func (t *tx) AddUndo(e replication.UndoEntry) error {
	t.writes++
	text, err := memory.EncodeJSON(e)
	if err != nil {
		return fmt.Errorf("writing the undo log: %w", err)
	}
	t.exec("INSERT INTO undo_log (kind, namespace, name, entry) VALUES ($1, $2, $3, $4)", encodeArgs(append(itemKeyArgs(e.Item.Key), string(text)))...)
	return t.err
}

// UndoEntries returns the latest entries of a key, newest first.
func (t *tx) UndoEntries(key merge.Key, limit int) ([]replication.UndoEntry, error) {
	entries, err := queryAll(t.query, func(rows pgx.Rows) (e replication.UndoEntry, err error) {
		text := ""
		if err = rows.Scan(&text); err == nil {
			err = json.Unmarshal([]byte(decodeText(text)), &e)
		}
		return e, err
	}, "SELECT entry"+undoOfKey+" ORDER BY number DESC LIMIT $4", append(itemKeyArgs(key), limit)...)
	if err != nil {
		return nil, fmt.Errorf("reading the undo log: %w", err)
	}
	return entries, nil
}

// TrimUndo removes the entries up to a number, except for the oldest ones.
func (t *tx) TrimUndo(upto int64, keep int) (int64, error) {
	t.writes++
	t.exec("DELETE FROM undo_log WHERE number IN (SELECT number FROM undo_log WHERE number <= $1 ORDER BY number OFFSET $2)", upto, keep)
	return queryValue[int64](t.query, "SELECT coalesce(max(number), 0) FROM undo_log")
}

func (t *tx) removeUndo(key merge.Key) {
	t.exec("DELETE"+undoOfKey, encodeArgs(itemKeyArgs(key))...)
}
