package sqlite

import (
	"encoding/json"
	"fmt"

	"zombiezen.com/go/sqlite"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
)

// row is an item as it is stored.
type row struct {
	merge.Item
	seq    int64
	rowid  int64  // of a memory
	tags   string // of a memory as stored, because the full-text index needs the indexed text
	change int    // index in tx.changes plus 1; 0 if the transaction has not changed the item
}

// These statements select the columns that the scan functions read, in their order.
const (
	itemColumns = "life, details, origin_epoch, origin_seq, seq"

	memoryColumns = itemColumns + `, title, namespace, id, tier, content, tags, priority, confidence, source, access_count,
		created_at, updated_at, last_accessed_at, expires_at, metadata, rowid`

	selectMemories  = "SELECT " + memoryColumns + " FROM memories"
	selectNew       = "SELECT " + memoryColumns + " FROM new_memories"
	selectDeletions = "SELECT " + itemColumns + ", title, namespace, id FROM deletions"
	selectRecords   = "SELECT " + itemColumns + ", kind, key, deleted, value FROM records"
)

func scanItem(stmt *sqlite.Stmt) (r row, err error) {
	r.Life = stmt.ColumnInt64(0)
	r.seq, r.Origin = scanOrigin(stmt)
	if !stmt.ColumnIsNull(1) {
		if err := json.Unmarshal([]byte(stmt.ColumnText(1)), &r.Details); err != nil {
			return r, fmt.Errorf("invalid details of item %d: %w", r.seq, err)
		}
	}
	return r, nil
}

func scanOrigin(stmt *sqlite.Stmt) (seq int64, o merge.Origin) {
	return stmt.ColumnInt64(4), merge.Origin{Epoch: uint64(stmt.ColumnInt64(2)), Seq: stmt.ColumnInt64(3)} //nolint:gosec // stored so
}

func scanDeletion(stmt *sqlite.Stmt) (row, error) {
	r, err := scanItem(stmt)
	r.Name, r.Namespace, r.ID = stmt.ColumnText(5), stmt.ColumnText(6), stmt.ColumnText(7)
	return r, err
}

func scanMemory(stmt *sqlite.Stmt) (row, error) {
	r, err := scanItem(stmt)
	if err != nil {
		return r, err
	}
	m, err := scanFields(stmt)
	r.Name, r.Namespace, r.ID, r.Memory = m.Title, m.Namespace, m.ID, m
	r.tags, r.rowid = stmt.ColumnText(10), stmt.ColumnInt64(20)
	return r, err
}

// scanFields reads the fields of a memory that clients see.
func scanFields(stmt *sqlite.Stmt) (*memory.Memory, error) {
	m := &memory.Memory{
		Title:          stmt.ColumnText(5),
		Namespace:      stmt.ColumnText(6),
		ID:             stmt.ColumnText(7),
		Tier:           memory.Tier(stmt.ColumnText(8)),
		Content:        stmt.ColumnText(9),
		Tags:           []string{},
		Priority:       stmt.ColumnInt32(11),
		Confidence:     stmt.ColumnFloat(12),
		Source:         stmt.ColumnText(13),
		AccessCount:    stmt.ColumnInt64(14),
		CreatedAt:      stmt.ColumnText(15),
		UpdatedAt:      stmt.ColumnText(16),
		LastAccessedAt: columnTextPtr(stmt, 17),
		ExpiresAt:      columnTextPtr(stmt, 18),
		Metadata:       make(json.RawMessage, stmt.ColumnLen(19)),
	}
	stmt.ColumnBytes(19, m.Metadata)
	if tags := stmt.ColumnText(10); tags != "[]" {
		if err := json.Unmarshal([]byte(tags), &m.Tags); err != nil {
			return m, fmt.Errorf("invalid tags of memory %s: %w", m.ID, err)
		}
	}
	return m, nil
}

func scanRecord(stmt *sqlite.Stmt) (row, error) {
	r, err := scanItem(stmt)
	record := memory.Record{
		Kind: memory.RecordKind(stmt.ColumnText(5)), Key: stmt.ColumnText(6), Timestamp: r.Life, Deleted: stmt.ColumnBool(7),
	}
	if !record.Deleted {
		record.Value = json.RawMessage(stmt.ColumnText(8))
	}
	r.Key, r.Record = merge.Key{Kind: record.Kind, Name: record.Key}, &record
	return r, err
}

func columnTextPtr(stmt *sqlite.Stmt, column int) *string {
	if stmt.ColumnIsNull(column) {
		return nil
	}
	text := stmt.ColumnText(column)
	return &text
}

// queryMemories returns the memories that a query of memoryColumns selects.
func queryMemories(conn *connection, query string, args ...any) ([]memory.Memory, error) {
	found, err := queryAll(conn, scanFields, query, args...)
	memories := make([]memory.Memory, len(found))
	for i, m := range found {
		memories[i] = *m
	}
	return memories, err
}

func toChange(r row) replication.Change { return replication.Change{Seq: r.seq, Item: r.Item} }

// writeItem runs a statement whose parameters are itemColumns and then further values.
func (t *tx) writeItem(statement string, r *row, values ...any) error {
	call := t.conn.call(statement)
	call.bindItem(r)
	call.bind(values...)
	return call.run(nil)
}

// bindItem sets the parameters for itemColumns.
func (c *call) bindItem(r *row) {
	var details any
	if r.Details != nil {
		text, err := memory.EncodeJSON(r.Details)
		if err != nil {
			c.err = fmt.Errorf("encoding details: %w", err)
		}
		details = string(text)
	}
	c.bind(r.Life, details, int64(r.Origin.Epoch), r.Origin.Seq, r.seq) //nolint:gosec // any bits
}

func nullable(text *string) any {
	if text == nil {
		return nil
	}
	return *text
}

func nullableNanos(text *string) any {
	if text == nil {
		return nil
	}
	return memory.UnixNanos(*text)
}
