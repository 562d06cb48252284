package sqlite

import (
	"slices"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
)

// putMemory replaces the state of a memory or a deletion.
func (t *tx) putMemory(old, r *row) error {
	if err := t.putAliases(old.Item, r.Item); err != nil {
		return err
	}
	switch {
	case r.Memory != nil && old.Memory != nil:
		return t.updateMemory(old, r)
	case r.Memory != nil:
		if old.Life != 0 {
			if err := t.removeDeletion(r.Key); err != nil {
				return err
			}
		}
		return t.insertMemory(intoMemories, r)
	case old.Memory != nil:
		if err := t.removeMemory(old); err != nil {
			return err
		}
	}
	if r.Life == 0 {
		return t.removeDeletion(r.Key)
	}
	return t.putDeletion(r)
}

const (
	insertedColumns = `life, details, origin_epoch, origin_seq, seq, id, tier, content, tags, priority, confidence, source, access_count,
		created_at, updated_at, last_accessed_at, expires_at, metadata, updated_ns, expires_ns, title, namespace`
	insertedValues = "?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?"

	withRowid       = " (" + insertedColumns + ", rowid) VALUES (" + insertedValues + ", ?)"
	intoMemories    = "INSERT INTO memories" + withRowid
	intoNewMemories = "INSERT INTO new_memories" + withRowid
)

// insertMemory adds a memory with the statement intoMemories or intoNewMemories.
func (t *tx) insertMemory(into string, r *row) error {
	r.tags = jsonList(r.Memory.Tags)
	t.assignRowid(r)
	return t.writeMemory(into, r, r.Name, r.Namespace, r.rowid)
}

// bindMemory sets the parameters for the columns that insertMemory and updateMemory write first.
func (c *call) bindMemory(r *row) {
	m := r.Memory
	c.bindItem(r)
	c.bind(m.ID, string(m.Tier), m.Content, r.tags, int64(m.Priority), m.Confidence, m.Source, m.AccessCount,
		m.CreatedAt, m.UpdatedAt, nullable(m.LastAccessedAt), nullable(m.ExpiresAt), string(m.Metadata),
		memory.UnixNanos(m.UpdatedAt), nullableNanos(m.ExpiresAt))
}

// writeMemory runs a statement whose parameters are those of bindMemory, and then further values.
func (t *tx) writeMemory(statement string, r *row, values ...any) error {
	call := t.conn.call(statement)
	call.bindMemory(r)
	call.bind(values...)
	return call.run(nil)
}

func (t *tx) updateMemory(old, r *row) error {
	const (
		update = `UPDATE memories SET life = ?, details = ?, origin_epoch = ?, origin_seq = ?, seq = ?, id = ?, tier = ?, content = ?,
			tags = ?, priority = ?, confidence = ?, source = ?, access_count = ?, created_at = ?, updated_at = ?,
			last_accessed_at = ?, expires_at = ?, metadata = ?, updated_ns = ?, expires_ns = ?`
		where = " WHERE rowid = ?"
	)
	if onlyTouched(*old.Memory, *r.Memory) {
		return t.touchMemory(old, r)
	}
	r.rowid, r.tags = old.rowid, jsonList(r.Memory.Tags)
	if old.Memory.Content == r.Memory.Content && old.tags == r.tags {
		return t.writeMemory(update+where, r, r.rowid)
	}
	if old.rowid <= t.indexed {
		if err := t.removeFromIndex(old); err != nil {
			return err
		}
	}
	t.assignRowid(r)
	return t.writeMemory(update+", rowid = ?"+where, r, r.rowid, old.rowid)
}

// assignRowid gives a memory with a new text the next rowid.
func (t *tx) assignRowid(r *row) {
	t.lastRowid++
	r.rowid = t.lastRowid
	t.texts = append(t.texts, indexedText{r.Name, r.Memory.Content, r.tags})
}

func onlyTouched(a, b memory.Memory) bool {
	a.AccessCount, a.LastAccessedAt, a.ExpiresAt = b.AccessCount, b.LastAccessedAt, b.ExpiresAt
	return memory.Equal(a, b)
}

// touchMemory is a fast update for a memory that was only read. It names few columns, because SQLite updates the index of
// every column that a statement names.
func (t *tx) touchMemory(old, r *row) error {
	const (
		set       = `UPDATE memories SET life = ?, details = ?, origin_epoch = ?, origin_seq = ?, seq = ?, access_count = ?, last_accessed_at = ?`
		setExpiry = ", expires_at = ?, expires_ns = ?"
		where     = " WHERE rowid = ?"
	)
	r.rowid, r.tags = old.rowid, old.tags
	m := r.Memory
	if nullable(m.ExpiresAt) == nullable(old.Memory.ExpiresAt) {
		return t.writeItem(set+where, r, m.AccessCount, nullable(m.LastAccessedAt), r.rowid)
	}
	return t.writeItem(set+setExpiry+where, r, m.AccessCount, nullable(m.LastAccessedAt), nullable(m.ExpiresAt), nullableNanos(m.ExpiresAt), r.rowid)
}

func (t *tx) removeMemory(r *row) error {
	if r.rowid <= t.indexed {
		if err := t.removeFromIndex(r); err != nil {
			return err
		}
	}
	return run(t.conn, "DELETE FROM memories WHERE rowid = ?", nil, r.rowid)
}

func (t *tx) putDeletion(r *row) error {
	const upsert = `INSERT OR REPLACE INTO deletions (life, details, origin_epoch, origin_seq, seq, title, namespace, id, version)
		VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)`
	t.hasDeletions = true
	return t.writeItem(upsert, r, r.Name, r.Namespace, r.ID, r.Version())
}

func (t *tx) removeDeletion(key merge.Key) error {
	return run(t.conn, "DELETE FROM deletions WHERE title = ? AND namespace = ?", nil, key.Name, key.Namespace)
}

func (t *tx) putRecord(r *row) error {
	const upsert = `INSERT INTO records (` + itemColumns + `, kind, key, deleted, value, ref, ref2)
		VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT DO UPDATE SET deleted = excluded.deleted, value = excluded.value,
		ref = excluded.ref, ref2 = excluded.ref2, life = excluded.life, details = excluded.details,
		origin_epoch = excluded.origin_epoch, origin_seq = excluded.origin_seq, seq = excluded.seq`
	if r.Life == 0 {
		return t.removeRecord(r.Key)
	}
	record, refs, err := r.Record.Validate() // it is valid; this returns its lookup keys
	if err != nil {
		return err
	}
	r.Record = &record
	t.writer.recordKinds.add(record.Kind)
	return t.writeItem(upsert, r, string(r.Kind), r.Name, record.Deleted, string(record.Value), refs[0], refs[1])
}

func (t *tx) removeRecord(key merge.Key) error {
	return run(t.conn, "DELETE FROM records WHERE kind = ? AND key = ?", nil, string(key.Kind), key.Name)
}

func aliasesOf(i merge.Item) []string {
	if i.Memory == nil || i.Details == nil {
		return nil
	}
	return i.Details.Aliases
}

func (t *tx) putAliases(old, i merge.Item) error {
	before, after := aliasesOf(old), aliasesOf(i)
	if slices.Equal(before, after) {
		return nil
	}
	if err := run(t.conn, "DELETE FROM aliases WHERE alias IN (SELECT value FROM json_each(?)) AND title = ? AND namespace = ?",
		nil, jsonList(before), i.Name, i.Namespace); err != nil {
		return err
	}
	t.hasAliases = t.hasAliases || len(after) > 0
	return run(t.conn, "INSERT INTO aliases SELECT value, ?, ? FROM json_each(?)", nil, i.Name, i.Namespace, jsonList(after))
}
