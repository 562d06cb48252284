package sqlite

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/store"
)

// tx is a running transaction. It implements store.Rows and replication.Tx. Several jobs may share it, one after the
// other.
type tx struct {
	writer *writer
	conn   *connection
	state

	began     time.Time
	number    uint64 // of the client's request whose job runs
	first     int    // index of the job's first change
	changes   []replication.Change
	items     map[merge.Key]*row // that the transaction has found or written
	lastItem  *row               // that it has read or written; unlike in items, its key may be unused
	texts     []indexedText      // of the memories that got a new rowid, in their order
	writes    int                // rises with each change of the database
	unstored  unstoredMemories
	movedUpto int64                // new memories up to this rowid are in their final table now
	moved     map[merge.Key]newRow // the same for these
	delayed   []newRow             // that the transaction has added to the table new_memories
	restarted *replication.Start   // set if the transaction had to begin an epoch
}

var (
	_ store.Rows     = (*tx)(nil)
	_ replication.Tx = (*tx)(nil)
)

// Begin prepares the transaction for the next job.
func (t *tx) Begin(number uint64) { t.number, t.first = number, len(t.changes) }

// Writes returns the number of changes so far.
func (t *tx) Writes() int { return t.writes }

// Write runs a function in a transaction.
func (s *Store) Write(ctx context.Context, number uint64, do func(store.Tx) error) (changed bool, err error) {
	err = s.writer.queue.Write(ctx, number, func(t *tx) error {
		err := do(store.NewTx(t, number != 0))
		changed = len(t.changes) > t.first
		return err
	})
	return changed && err == nil, err
}

// Update runs a function in a transaction.
func (s *Store) Update(do func(replication.Tx) error) error {
	return s.writer.queue.Write(context.Background(), 0, func(t *tx) error { return do(t) })
}

// Get returns the item of a key.
func (t *tx) Get(key merge.Key) (merge.Item, error) {
	r, err := t.get(key)
	if err != nil {
		return merge.Item{}, err
	}
	return r.Item, nil
}

func (t *tx) get(key merge.Key) (*row, error) {
	if t.lastItem != nil && t.lastItem.Key == key {
		return t.lastItem, nil
	}
	if r, ok := t.items[key]; ok {
		return r, nil
	}
	r, err := t.read(key)
	if err != nil {
		return nil, fmt.Errorf("reading %s %q: %w", key.Kind, key.Name, err)
	}
	if t.lastItem = r; r.Life != 0 {
		t.remember(r)
	}
	return r, nil
}

func (t *tx) remember(r *row) {
	if t.items == nil {
		t.items = make(map[merge.Key]*row, t.writer.expectedItems)
	}
	t.items[r.Key], t.lastItem = r, r
}

const withKey = " WHERE title = ? AND namespace = ?"

// read reads an item from the database. The result has only the key if there is none.
func (t *tx) read(key merge.Key) (*row, error) {
	var found []row
	var err error
	if key.Kind != "" {
		found, err = queryAll(t.conn, scanRecord, selectRecords+" WHERE kind = ? AND key = ?", string(key.Kind), key.Name)
	} else if !t.writer.usedKeys.lacksKey(key) {
		found, err = t.readMemory(key)
	}
	if err == nil && len(found) == 0 && key.Kind == "" && t.hasDeletions {
		found, err = queryAll(t.conn, scanDeletion, selectDeletions+withKey, key.Name, key.Namespace)
	}
	if err != nil || len(found) == 0 {
		return &row{Item: merge.Item{Key: key}}, err
	}
	return &found[0], nil
}

func (t *tx) readMemory(key merge.Key) ([]row, error) {
	if m, isNew := t.findNew(key); isNew {
		return queryAll(t.conn, scanMemory, selectNew+" WHERE rowid = ?", m.rowid)
	}
	found, err := queryAll(t.conn, scanMemory, selectMemories+withKey, key.Name, key.Namespace)
	if len(found) == 0 {
		t.writer.usedKeys.misses++
	}
	return found, err
}

// KeyOf returns the key of the memory with an id or an alias.
func (t *tx) KeyOf(id string) (merge.Key, bool, error) {
	if t.writer.usedKeys.lacksID(id) {
		return keyOfAlias(t.conn, id, t.hasAliases)
	}
	var err error
	if t.unstored.ids[id] {
		err = t.storeAll()
	} else if key, isNew := t.writer.newMemories.keys[id]; isNew {
		err = t.moveOne(key)
	}
	if err != nil {
		return merge.Key{}, false, err
	}
	return keyOf(t.conn, id, t.hasAliases)
}

// Find returns the item of the memory with an id, an alias or a unique id prefix.
func (t *tx) Find(idOrPrefix string) (merge.Item, error) {
	key, found, err := t.KeyOf(idOrPrefix)
	if err == nil && !found {
		if err = t.storeAll(); err == nil {
			key, err = findKey(t.conn, idOrPrefix, t.hasAliases)
		}
	}
	if err != nil {
		return merge.Item{}, err
	}
	return t.Get(key)
}

// Select returns memories in storage order.
func (t *tx) Select(f store.Filter) ([]memory.Memory, error) {
	if err := t.storeAll(); err != nil {
		return nil, err
	}
	if f.Text != nil {
		if err := t.indexAll(); err != nil {
			return nil, err
		}
	}
	query, args := selectQuery(selectMemories, "rowid", f)
	return queryMemories(t.conn, query, args...)
}

// HasRecords reports whether records of a kind may exist.
func (t *tx) HasRecords(kind memory.RecordKind) bool { return t.writer.recordKinds.has(kind) }

// Records returns the records that a query selects.
func (t *tx) Records(q store.RecordQuery) ([]memory.Record, error) {
	if q.Kind == memory.KindArchived { // the query may ask which memories exist
		if err := t.storeAll(); err != nil {
			return nil, err
		}
	}
	return queryRecords(t.conn, q)
}

// Put replaces the state of an item.
func (t *tx) Put(i merge.Item) error {
	old, err := t.get(i.Key)
	if err != nil {
		return err
	}
	if t.number != 0 {
		if quarantined, err := t.isQuarantined(i.Key); quarantined || err != nil {
			return cmp.Or(err, replication.ErrQuarantined)
		}
	}
	t.writes++
	if err := t.beginEpoch(); err != nil {
		return err
	}
	t.last++
	if i.Origin == (merge.Origin{}) {
		i.Origin = merge.Origin{Epoch: t.epoch, Seq: t.last}
	}
	t.clock = max(t.clock, i.Version())
	r := &row{Item: i, seq: t.last}
	if i.Memory != nil {
		t.writer.usedKeys.add(i.Key, i.Memory.ID)
	}
	t.giveWay()
	switch {
	case i.Kind != "":
		err = t.putRecord(r)
	case old.Life == 0 && i.Memory != nil && len(aliasesOf(i)) == 0:
		err = t.addNew(r)
	default:
		if err = t.prepareChange(old); err == nil {
			err = t.putMemory(old, r)
		}
	}
	if err == nil && i.Life == 0 {
		err = t.removeUndo(i.Key)
	}
	if err != nil {
		return fmt.Errorf("writing %s %q: %w", i.Kind, i.Name, err)
	}
	t.addChange(old, r)
	t.remember(r)
	if t.number == 0 || old.change > t.first {
		return nil
	}
	return replication.LogReplaced(t, old.Item, i)
}

// addChange reports a change to the observer. If the job has changed the item before, the new state replaces the one in
// the list.
func (t *tx) addChange(old, r *row) {
	c := replication.Change{Seq: r.seq, Item: r.Item}
	if t.number != 0 {
		c.Write, c.Before = t.number, old.Item
	}
	if old.change > t.first { // otherwise this transaction has not changed it
		former := &t.changes[old.change-1]
		c.Before, former.Seq = former.Before, 0
	}
	if len(t.changes) == cap(t.changes) { // append grows a long slice by only a quarter
		t.changes = slices.Grow(t.changes, len(t.changes))
	}
	t.changes = append(t.changes, c)
	r.change = len(t.changes)
}

// flush stores the state of the node, if it has changed.
func (t *tx) flush() error {
	if t.last == t.writer.last {
		return nil
	}
	if err := run(t.conn, "UPDATE node SET last = ?, clock = ?, last_rowid = ?", nil, t.last, t.clock, t.lastRowid); err != nil {
		return fmt.Errorf("writing the state of the node: %w", err)
	}
	return nil
}
