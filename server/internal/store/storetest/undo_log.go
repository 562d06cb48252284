package storetest

import (
	"errors"
	"testing"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/store"
)

func undoEntries(t *testing.T, s store.Store, key merge.Key, limit int) (entries []replication.UndoEntry) {
	t.Helper()
	must(t, 0, s.Update(func(tx replication.Tx) (err error) {
		entries, err = tx.UndoEntries(key, limit)
		return err
	}))
	return entries
}

func testUndoLog(t *testing.T, open OpenFunc) {
	dir := t.TempDir()
	s := open(t, dir)
	key, other := merge.Key{Namespace: "n", Name: "a\x00ä"}, merge.Key{Namespace: "m", Name: "a\x00ä"}
	entry := func(key merge.Key, life int64) replication.UndoEntry {
		return replication.UndoEntry{Item: merge.Item{Key: key, Life: life}, ReplacedBy: merge.Origin{Epoch: 1<<64 - 1, Seq: life}}
	}
	trim := func(upto int64, keep int) (last int64) {
		must(t, 0, s.Update(func(tx replication.Tx) (err error) {
			last, err = tx.TrimUndo(upto, keep)
			return err
		}))
		return last
	}
	add := func(a, b replication.UndoEntry) {
		must(t, 0, s.Update(func(tx replication.Tx) error { return errors.Join(tx.AddUndo(a), tx.AddUndo(b)) }))
	}
	add(entry(key, 1), entry(key, 2))
	mark := trim(0, 0)
	add(entry(other, 3), entry(key, 4))
	must(t, 0, s.Close())
	s = open(t, dir)
	diff(t, "latest entries", []replication.UndoEntry{entry(key, 4), entry(key, 2)}, undoEntries(t, s, key, 2))

	last := trim(mark, 1)
	diff(t, "entries after trimming", []replication.UndoEntry{entry(key, 4), entry(key, 1)}, undoEntries(t, s, key, 9))
	must(t, 0, s.Update(func(tx replication.Tx) error { return tx.Put(merge.Item{Key: key}) }))
	diff(t, "entries of a removed key", 0, len(undoEntries(t, s, key, 9)))
	diff(t, "entries of another key", 1, len(undoEntries(t, s, other, 9)))
	diff(t, "end of an empty log", int64(0), trim(last, 0))

	add(entry(key, 5), entry(key, 6))
	trim(last, 0)
	diff(t, "entries after an old mark", 2, len(undoEntries(t, s, key, 9)))
	must(t, 0, s.Close())
}

func testUndoOfClients(t *testing.T, open OpenFunc) {
	s := newStore(t, open)
	create(t, s, newMemory("a", 1, func(m *memory.Memory) { m.Metadata = []byte(`{"x":"<a>&"}`) }))
	before := changes(t, s, 0)[0].Item
	_, err := s.Write(t.Context(), 1, func(tx store.Tx) error {
		_, err := tx.Update(before.ID, memory.Patch{Content: new("changed")}, timeAt(2))
		_, again := tx.Update(before.ID, memory.Patch{Content: new("twice")}, timeAt(3))
		return errors.Join(err, again)
	})
	must(t, 0, err)
	want := []replication.UndoEntry{{Item: before, ReplacedBy: merge.Origin{Epoch: before.Origin.Epoch, Seq: 2}}}
	diff(t, "undo log", want, undoEntries(t, s, before.Key, 9))
}

func testWithdrawnRecord(t *testing.T, open OpenFunc) {
	s := newStore(t, open)
	unused := merge.Item{Key: merge.Key{Kind: memory.KindArchived, Name: "id"}}
	want := merge.Withdraw(unused, merge.Item{Key: unused.Key, Life: 8}, []int64{8})
	must(t, 0, s.Update(func(tx replication.Tx) error { return tx.Put(want) }))
	diff(t, "details", &merge.Details{Withdrawn: []int64{8}}, changes(t, s, 0)[0].Details)
}
