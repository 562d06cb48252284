//go:build integration

package simulation

import (
	"errors"
	"slices"

	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
)

// disk is a replication.Store in memory. Changes are durable only after a sync: a crash loses the others.
type disk struct {
	node        *node
	image       image
	unsynced    []former // undoes the transactions that are not durable yet, oldest first
	commits     int      // counts transactions
	fails       bool     // the next commit
	saved       *image   // a copy to which the disk may return
	transaction transaction
	twin        *twin // usually nil
}

type change = replication.Change

// image is the content of a disk.
type image struct {
	items        []change // in no order; a history uses few keys
	epochs       []replication.Epoch
	cursors      []replication.Cursor
	quarantine   []replication.Quarantined
	undo         undoLog
	last, purged int64
	hasJoined    bool
}

// former is a state before an unsynced change.
type former struct {
	commit       int // number of the transaction
	last, purged int64
	hasJoined    bool
	quarantine   []replication.Quarantined
	undo         undoLog
	item         *change            // nil if another thing changed
	cursor       replication.Cursor // zero if another thing changed
}

func (i *image) clone() image {
	c := *i
	c.items, c.epochs, c.cursors = slices.Clone(i.items), slices.Clone(i.epochs), slices.Clone(i.cursors)
	c.quarantine = slices.Clone(i.quarantine)
	return c
}

func (i *image) find(key merge.Key) int {
	for at := range i.items {
		if i.items[at].Key == key {
			return at
		}
	}
	return -1
}

func (i *image) cursor(epoch uint64) *replication.Cursor {
	for at := range i.cursors {
		if i.cursors[at].Epoch == epoch {
			return &i.cursors[at]
		}
	}
	i.cursors = append(i.cursors, replication.Cursor{Epoch: epoch})
	return &i.cursors[len(i.cursors)-1]
}

func (i *image) set(c change) {
	if at := i.find(c.Key); at >= 0 {
		i.items[at] = c
	} else {
		i.items = append(i.items, c)
	}
}

// crash loses the changes that are not durable.
func (d *disk) crash() {
	for _, f := range slices.Backward(d.unsynced) {
		d.image.last, d.image.purged, d.image.quarantine, d.image.undo = f.last, f.purged, f.quarantine, f.undo
		d.image.hasJoined = f.hasJoined
		if f.cursor.Epoch != 0 {
			*d.image.cursor(f.cursor.Epoch) = f.cursor
		}
		if f.item != nil {
			d.image.set(*f.item)
		}
	}
	d.image.items = slices.DeleteFunc(d.image.items, func(c change) bool { return c.Seq == 0 })
	d.unsynced = nil
}

func (d *disk) Start(epoch uint64) (replication.Start, error) {
	i := &d.image
	i.epochs = append(i.epochs, replication.Epoch{ID: epoch, Start: i.last})
	s := replication.Start{Epochs: slices.Clone(i.epochs), Cursors: slices.Clone(i.cursors), Last: i.last, Purged: i.purged, HasJoined: i.hasJoined}
	for _, c := range i.items {
		s.Clock = max(s.Clock, c.Version())
	}
	if d.twin != nil {
		d.twin.start(epoch, s)
	}
	return s, nil
}

func (d *disk) Update(do func(replication.Tx) error) error {
	if d.twin == nil {
		return d.update(do)
	}
	return d.twin.update(func() error {
		err := d.update(do)
		d.unsynced = nil
		return err
	})
}

func (d *disk) update(do func(replication.Tx) error) error {
	t := &d.transaction
	*t = transaction{disk: d, changes: t.changes[:0]}
	d.commits++
	first := len(d.unsynced)
	if err := do(t); err != nil {
		d.rollback(first)
		return err
	}
	if len(t.changes) == 0 {
		return nil
	}
	d.node.prepared(t.changes)
	if d.fails {
		d.fails = false
		d.rollback(first)
		s, _ := d.Start(d.node.cluster.random.Uint64())
		d.node.core.Failed(d.node.time(), s)
		return errDisk
	}
	d.node.note(t.changes)
	return nil
}

var errDisk = errors.New("the disk is full")

// rollback undoes the changes after the first unsynced ones.
func (d *disk) rollback(first int) {
	kept := d.unsynced[:first]
	d.unsynced = d.unsynced[first:]
	d.crash()
	d.unsynced = kept
}

// save keeps a copy of what is durable.
func (d *disk) save() {
	saved := disk{image: d.image.clone(), unsynced: d.unsynced}
	saved.crash()
	d.saved = &saved.image
	d.twin.save()
}

func (d *disk) epoch() uint64 { return d.image.epochs[len(d.image.epochs)-1].ID }

// synced makes all transactions up to a number durable.
func (d *disk) synced(commit int) {
	count := 0
	for count < len(d.unsynced) && d.unsynced[count].commit <= commit {
		count++
	}
	d.unsynced = slices.Delete(d.unsynced, 0, count)
}

// committed returns the durable state of an item.
func (d *disk) committed(c change) change {
	for _, f := range d.unsynced {
		if f.item != nil && f.item.Key == c.Key {
			return *f.item
		}
	}
	return c
}

func (d *disk) Changes(after int64, limit int, skip func(int64, merge.Origin) bool) ([]change, error) {
	var found []change
	for _, c := range d.image.items {
		if c = d.committed(c); c.Seq > after && (skip == nil || !skip(c.Seq, c.Origin)) {
			found = append(found, c)
		}
	}
	slices.SortFunc(found, func(a, b change) int { return int(a.Seq - b.Seq) })
	found = found[:min(limit, len(found))]
	if d.twin != nil {
		got, err := d.twin.store.Changes(after, limit, skip)
		d.twin.changes("changes", slices.Clone(found), got, err)
	}
	return found, nil
}

func (d *disk) Items(after merge.Key, limit int) ([]change, error) {
	var found []change
	for _, c := range d.image.items {
		if c = d.committed(c); c.Seq > 0 && merge.Compare(c.Key, after) > 0 {
			found = append(found, c)
		}
	}
	slices.SortFunc(found, func(a, b change) int { return merge.Compare(a.Key, b.Key) })
	found = found[:min(limit, len(found))]
	if d.twin != nil {
		got, err := d.twin.store.Items(after, limit)
		d.twin.changes("items", slices.Clone(found), got, err)
	}
	return found, nil
}

func (d *disk) Quarantine() ([]replication.Quarantined, error) {
	return slices.Clone(d.image.quarantine), nil
}

func (d *disk) Deleted(before int64, limit int) ([]change, error) {
	var found []change
	for _, c := range d.image.items {
		if c = d.committed(c); c.Seq > 0 && !c.Exists() && c.Version() < before {
			found = append(found, c)
		}
	}
	return found[:min(limit, len(found))], nil
}

// transaction is the replication.Tx of a disk.
type transaction struct {
	*disk
	write   uint64
	changes []change
}

func (t *transaction) Get(key merge.Key) (merge.Item, error) {
	item := merge.Item{Key: key}
	if at := t.image.find(key); at >= 0 {
		item = t.image.items[at].Item
	}
	if t.twin != nil {
		t.twin.get(item)
	}
	return item, nil
}

func (t *transaction) KeyOf(id string) (merge.Key, bool, error) {
	key, found := t.keyOf(id)
	if t.twin != nil {
		t.twin.keyOf(id, key, found)
	}
	return key, found, nil
}

func (t *transaction) keyOf(id string) (key merge.Key, found bool) {
	for _, isWanted := range []func(change) bool{
		func(c change) bool { return c.ID == id },
		func(c change) bool { return c.Details != nil && slices.Contains(c.Details.Aliases, id) },
	} {
		for _, c := range t.image.items {
			if c.Memory != nil && isWanted(c) && (!found || merge.Compare(c.Key, key) < 0) {
				key, found = c.Key, true
			}
		}
		if found {
			break
		}
	}
	return key, found
}

// note keeps the state before a change.
func (t *transaction) note(f former) {
	f.commit, f.last, f.purged, f.quarantine, f.undo = t.commits, t.image.last, t.image.purged, t.image.quarantine, t.image.undo
	f.hasJoined = t.image.hasJoined
	t.unsynced = append(t.unsynced, f)
}

func (t *transaction) Put(item merge.Item) error {
	i := &t.image
	if t.write != 0 && slices.ContainsFunc(i.quarantine, func(q replication.Quarantined) bool { return q.Item.Key == item.Key }) {
		return replication.ErrQuarantined
	}
	if t.twin != nil {
		t.twin.check(t.twin.tx.Put(storable(item)))
	}
	before := change{Item: merge.Item{Key: item.Key}}
	if at := i.find(item.Key); at >= 0 {
		before = i.items[at]
	}
	t.note(former{item: &before})
	i.last++
	if item.Origin == (merge.Origin{}) {
		item.Origin = merge.Origin{Epoch: t.epoch(), Seq: i.last}
	}
	made := change{Seq: i.last, Item: item, Write: t.write}
	if i.set(made); item.Life == 0 {
		i.items = slices.DeleteFunc(i.items, func(c change) bool { return c.Key == item.Key })
		t.removeUndo(func(e undoEntry) bool { return e.Item.Key == item.Key })
	}
	if t.write != 0 {
		made.Before = before.Item
	}
	for at, c := range t.changes {
		if c.Key == item.Key {
			made.Before = c.Before
			t.changes = slices.Delete(t.changes, at, at+1)
			break
		}
	}
	t.changes = append(t.changes, made)
	if t.write == 0 || made.Before.Origin != before.Origin {
		return nil
	}
	return replication.LogReplaced(t, before.Item, item)
}

func (t *transaction) SetCursor(c replication.Cursor) error {
	cursor := t.cursor(c.Epoch)
	cursor.Own, cursor.All = c.Own, c.All
	if t.twin != nil {
		t.twin.check(t.twin.tx.SetCursor(c))
	}
	return nil
}

func (t *transaction) SetPurged(c change) error {
	cursor := t.cursor(c.Origin.Epoch)
	cursor.Purged = max(cursor.Purged, c.Origin.Seq)
	t.image.purged = max(t.image.purged, c.Seq)
	if t.twin != nil {
		t.twin.check(t.twin.tx.SetPurged(c))
	}
	return nil
}

func (t *transaction) SetJoined() error {
	t.note(former{})
	t.image.hasJoined = true
	if t.twin != nil {
		t.twin.check(t.twin.tx.SetJoined())
	}
	return nil
}

// cursor returns the cursor of an epoch, to be changed.
func (t *transaction) cursor(epoch uint64) *replication.Cursor {
	cursor := t.image.cursor(epoch)
	t.note(former{cursor: *cursor})
	return cursor
}

func (t *transaction) Quarantine(q replication.Quarantined) error {
	if t.twin != nil {
		t.twin.check(t.twin.tx.Quarantine(replication.Quarantined{Item: storable(q.Item), Reason: q.Reason}))
	}
	for _, earlier := range t.image.quarantine {
		if earlier.Item.Key == q.Item.Key {
			q.Item = merge.Join(earlier.Item, q.Item)
		}
	}
	t.release(q.Item.Key)
	t.note(former{})
	t.image.quarantine = append(slices.Clip(t.image.quarantine), q)
	return nil
}

func (t *transaction) Release(stored merge.Item) error {
	isKept := func(q replication.Quarantined) bool {
		return q.Item.Key == stored.Key && !merge.Equal(merge.Join(q.Item, stored), stored)
	}
	if !slices.ContainsFunc(t.image.quarantine, isKept) {
		t.release(stored.Key)
	}
	if t.twin != nil {
		t.twin.check(t.twin.tx.Release(storable(stored)))
	}
	return nil
}

func (t *transaction) release(key merge.Key) {
	isReleased := func(q replication.Quarantined) bool { return q.Item.Key == key }
	if slices.ContainsFunc(t.image.quarantine, isReleased) {
		t.note(former{})
		t.image.quarantine = slices.DeleteFunc(slices.Clone(t.image.quarantine), isReleased)
	}
}
