package sqlite

import (
	"fmt"
	"math"
	"time"

	"zombiezen.com/go/sqlite"

	"chaosctl/server/internal/merge"
)

// A new memory takes three steps, because the indexes of the table of memories cost several times as much as a row:
//
//  1. It waits in tx.unstored until the transaction has told the observer of its changes, so that other nodes store it at the same
//     time as this one.
//  2. The commit writes it to the table new_memories, which has no indexes.
//  3. It moves to the table of memories before the next read of that table. Without reads, it moves while no write is waiting.
//
// While there are regular reads, which would have to wait, the commit writes it to the table of memories. After any read, it does so with
// many memories at once, because another one may follow, and each of them costs less than with a transaction of its own.

const (
	moveStep = 512 // memories that move in one transaction, unless a read waits
	maxDelay = 256 // memories of one transaction; more go to their final table at once
)

// unstoredMemories are memories that a transaction is about to insert.
type unstoredMemories struct {
	rows []*row
	ids  map[string]bool
	err  error // of an insertion: the transaction cannot be committed any more
}

func (u *unstoredMemories) add(r *row) {
	if u.ids == nil {
		u.ids = map[string]bool{}
	}
	u.rows, u.ids[r.ID] = append(u.rows, r), true
}

// newRow is a row of the table new_memories.
type newRow struct {
	rowid int64
	key   merge.Key
	id    string
}

// newMemories lists the table new_memories after the last commit.
type newMemories struct {
	oldest []newRow // by rowid; some may have moved
	byKey  map[merge.Key]newRow
	keys   map[string]merge.Key // by id
}

func (n *newMemories) add(m newRow) {
	n.oldest, n.byKey[m.key], n.keys[m.id] = append(n.oldest, m), m, m.key
}

func (n *newMemories) remove(m newRow) {
	if n.byKey[m.key] == m {
		delete(n.byKey, m.key)
		delete(n.keys, m.id)
	}
}

func (n *newMemories) load(conn *connection) error {
	*n = newMemories{byKey: map[merge.Key]newRow{}, keys: map[string]merge.Key{}}
	return run(conn, "SELECT rowid, title, namespace, id FROM new_memories ORDER BY rowid", func(stmt *sqlite.Stmt) error {
		n.add(newRow{stmt.ColumnInt64(0), merge.Key{Name: stmt.ColumnText(1), Namespace: stmt.ColumnText(2)}, stmt.ColumnText(3)})
		return nil
	})
}

// committed updates the list after a transaction.
func (n *newMemories) committed(t *tx) {
	for len(n.oldest) > 0 && n.oldest[0].rowid <= t.movedUpto {
		n.remove(n.oldest[0])
		n.oldest = n.oldest[1:]
	}
	for _, m := range t.moved {
		n.remove(m)
	}
	for _, m := range t.delayed {
		n.add(m)
	}
}

// findNew returns the row of a memory in the table new_memories.
func (t *tx) findNew(key merge.Key) (m newRow, found bool) {
	m, found = t.writer.newMemories.byKey[key]
	_, hasMoved := t.moved[key]
	return m, found && !hasMoved && m.rowid > t.movedUpto
}

// addNew adds a memory with an unused key. A large merge inserts its memories as soon as they make a group.
func (t *tx) addNew(r *row) error {
	t.unstored.add(r)
	if t.isLargeMerge() && len(t.unstored.rows) >= groupSize {
		return t.storeNew(intoMemories)
	}
	return nil
}

// prepareChange makes sure that the table of memories has the stored state of an item.
func (t *tx) prepareChange(r *row) error {
	switch {
	case r.Memory == nil:
		return nil
	case r.rowid == 0:
		return t.storeAll()
	default:
		return t.moveOne(r.Key)
	}
}

// storeAll adds all new memories to the table of memories. Every statement that reads this table needs it, except look-ups by key or
// id.
func (t *tx) storeAll() error {
	if err := t.moveUpto(math.MaxInt64); err != nil {
		return err
	}
	return t.storeNew(intoMemories)
}

// storeLast inserts the new memories of the transaction before the commit.
func (t *tx) storeLast() error {
	if t.writer.noIndexing || len(t.changes) > maxDelay || t.writer.reading.isExpected(time.Now(), len(t.unstored.rows)) {
		return t.storeNew(intoMemories)
	}
	return t.storeNew(intoNewMemories)
}

func (t *tx) storeNew(into string) error {
	u := &t.unstored
	if err := t.insertRows(into, u.rows); err != nil {
		t.writes++ // so that no further job uses the transaction
		u.err = fmt.Errorf("inserting new memories: %w", err)
	}
	u.rows = u.rows[:0]
	clear(u.ids)
	return u.err
}

func (t *tx) insertRows(into string, rows []*row) error {
	for ; into == intoMemories && len(rows) >= groupSize; rows = rows[groupSize:] {
		if err := t.insertGroup(rows[:groupSize]); err != nil {
			return err
		}
	}
	for _, r := range rows {
		if err := t.insertMemory(into, r); err != nil {
			return err
		}
		if into == intoNewMemories {
			t.delayed = append(t.delayed, newRow{r.rowid, r.Key, r.ID})
		}
	}
	return nil
}

// moveUpto moves the memories of earlier transactions up to a rowid.
func (t *tx) moveUpto(rowid int64) error {
	if len(t.writer.newMemories.oldest) == 0 || rowid <= t.movedUpto {
		return nil
	}
	t.movedUpto = rowid
	if rowid == math.MaxInt64 { // SQLite empties a table faster without a condition
		return t.move("")
	}
	return t.move(" WHERE rowid <= ?", rowid)
}

// moveOne moves a memory of an earlier transaction, if it has not moved yet.
func (t *tx) moveOne(key merge.Key) error {
	m, found := t.findNew(key)
	if !found {
		return nil
	}
	if t.moved == nil {
		t.moved = map[merge.Key]newRow{}
	}
	t.moved[key] = m
	return t.move(" WHERE rowid = ?", m.rowid)
}

const (
	allColumns = `id, tier, namespace, title, content, tags, priority, confidence, source, access_count, created_at, updated_at,
		last_accessed_at, expires_at, metadata, rowid, updated_ns, expires_ns, life, details, origin_epoch, origin_seq, seq`
	copyNew   = "INSERT INTO memories (" + allColumns + ") SELECT " + allColumns + " FROM new_memories"
	removeNew = "DELETE FROM new_memories"
)

func (t *tx) move(where string, args ...any) error {
	err := run(t.conn, copyNew+where, nil, args...)
	if err == nil {
		err = run(t.conn, removeNew+where, nil, args...)
	}
	if err != nil {
		t.unstored.err = fmt.Errorf("moving new memories: %w", err)
	}
	return t.unstored.err
}

// moveNew moves the new memories up to a rowid.
func (w *writer) moveNew(rowid int64) error {
	return w.transact(func(t *tx) error { return t.moveUpto(rowid) })
}

// moveSome moves a number of new memories, or fewer if there are not so many.
func (w *writer) moveSome(count int) error {
	waiting := w.newMemories.oldest
	return w.moveNew(waiting[min(count, len(waiting))-1].rowid)
}
