package storetest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp/cmpopts"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/store"
)

// changes returns the change log after a number.
func changes(t *testing.T, s store.Store, after int64) []replication.Change {
	t.Helper()
	found, err := s.Changes(after, 1_000_000, nil)
	return must(t, found, err)
}

// namesOf returns the names of items. Deleted ones have a minus in front.
func namesOf(changes []replication.Change) []string {
	names := []string{}
	for _, c := range changes {
		if c.Exists() {
			names = append(names, c.Name)
		} else {
			names = append(names, "-"+c.Name)
		}
	}
	return names
}

// contents returns the contents of all memories by title, and by namespace if that is not "n".
func contents(t *testing.T, s store.Store) map[string]string {
	t.Helper()
	found := map[string]string{}
	for _, c := range changes(t, s, 0) {
		switch {
		case c.Memory == nil:
		case c.Namespace == "n":
			found[c.Name] = c.Memory.Content
		default:
			found[c.Name+" in "+c.Namespace] = c.Memory.Content
		}
	}
	return found
}

func testChangeLog(t *testing.T, open OpenFunc) {
	s := newStore(t, open)
	for _, title := range []string{"a", "b", "c"} {
		create(t, s, newMemory(title, 1))
	}
	create(t, s, newMemory("a", 2))
	remove(t, s, "id-b", 3)
	write(t, s, func(tx store.Tx) error { return tx.PutRecord(newLink("id-a", "id-c", 4)) })
	link := newLink("id-a", "id-c", 4).Key
	for _, test := range []struct {
		after int64
		limit int
		want  []string
	}{
		{0, 10, []string{"c", "a", "-b", link}},
		{0, 2, []string{"c", "a"}},
		{4, 2, []string{"-b", link}},
		{5, 1, []string{link}},
		{6, 10, []string{}},
		{0, 0, []string{}},
	} {
		found, err := s.Changes(test.after, test.limit, nil)
		diff(t, fmt.Sprintf("at most %d after %d", test.limit, test.after), test.want, namesOf(must(t, found, err)))
	}
	all := changes(t, s, 0)
	for _, c := range all {
		diff(t, "origin", merge.Origin{Epoch: all[0].Origin.Epoch, Seq: c.Seq}, c.Origin)
	}
	if all[0].Origin.Epoch == 0 {
		t.Error("the epoch is 0")
	}
	created := newMemory("a", 1)
	want := merge.Item{Key: merge.Key{Namespace: "n", Name: "a"}, ID: "id-a", Life: timeAt(2).UnixNano(), Origin: all[1].Origin}
	want.Details = &merge.Details{Upserted: timeAt(1).UnixNano()}
	created.UpdatedAt = timestamp(2)
	want.Memory = &created
	diff(t, "item", want, all[1].Item)
	diff(t, "deletion", int64(0), max(0, timeAt(3).UnixNano()-all[2].Version()))

	// A merged item keeps its origin.
	other := newStore(t, open)
	send(t, s, other)
	diff(t, "merged items", all, changes(t, other, 0), cmpopts.IgnoreFields(replication.Change{}, "Seq"))
}

// testItems reads pages of all sizes in the order of the keys.
func testItems(t *testing.T, open OpenFunc) {
	s := newStore(t, open)
	long := strings.Repeat("é", 600)
	for i, title := range []string{"b", "a", "é", long + "b", long + "a", long, "B", "c"} {
		create(t, s, newMemory(title, i))
		create(t, s, newMemory(title, i, func(m *memory.Memory) { m.ID, m.Namespace = "m-"+title, "m" }))
	}
	remove(t, s, "id-a", 9)
	remove(t, s, "id-c", 9)
	write(t, s, func(tx store.Tx) error {
		return errors.Join(tx.PutRecord(newLink("id-b", "id-B", 1)), tx.PutRecord(newLink("id-a", "id-B", 1)))
	})
	all := changes(t, s, 0)
	slices.SortFunc(all, func(a, b replication.Change) int { return merge.Compare(a.Key, b.Key) })
	for limit := 1; limit <= len(all)+1; limit++ {
		var got []replication.Change
		for after := (merge.Key{}); ; after = got[len(got)-1].Key {
			page, err := s.Items(after, limit)
			if len(must(t, page, err)) == 0 {
				break
			}
			got = append(got, page...)
		}
		diff(t, fmt.Sprintf("pages of %d", limit), all, got)
	}
}

// testRemovedItem undoes the creation of items. Their numbers are never used again.
func testRemovedItem(t *testing.T, open OpenFunc) {
	dir := t.TempDir()
	s := open(t, dir)
	create(t, s, newMemory("a", 1))
	write(t, s, func(tx store.Tx) error { return tx.PutRecord(newLink("id-a", "id-c", 4)) })
	for _, c := range changes(t, s, 0) {
		must(t, 0, s.Update(func(tx replication.Tx) error { return tx.Put(merge.Item{Key: c.Key}) }))
	}
	diff(t, "items", 0, len(changes(t, s, 0)))
	must(t, 0, s.Close())
	s = open(t, dir)
	create(t, s, newMemory("a", 1))
	diff(t, "number after reopening", int64(5), lastChange(t, s))
	must(t, 0, s.Close())
}

func testStart(t *testing.T, open OpenFunc) {
	dir := t.TempDir()
	s := open(t, dir)
	hasPeers := func(want bool) {
		t.Helper()
		got, err := s.HasPeers(t.Context())
		diff(t, "has peers", want, must(t, got, err))
	}
	start := func(epoch uint64, want replication.Start) {
		t.Helper()
		got, err := s.Start(epoch)
		diff(t, fmt.Sprint("epoch ", epoch), want, must(t, got, err))
	}
	setCursors := func(cursors ...replication.Cursor) {
		t.Helper()
		must(t, 0, s.Update(func(tx replication.Tx) error {
			for _, c := range cursors {
				if err := tx.SetCursor(c); err != nil {
					return err
				}
			}
			return nil
		}))
	}
	const large = uint64(1) << 63
	start(large, replication.Start{Epochs: []replication.Epoch{{ID: large}}})
	create(t, s, newMemory("a", 5))
	create(t, s, newMemory("b", 3))
	diff(t, "origin", merge.Origin{Epoch: large, Seq: 2}, changes(t, s, 1)[0].Origin)
	hasPeers(false)
	setCursors(replication.Cursor{Epoch: 7, Own: 1, All: 2}, replication.Cursor{Epoch: large + 8, Own: 3})
	setCursors(replication.Cursor{Epoch: 7, Own: 4, All: 5})
	hasPeers(true)
	must(t, 0, s.Close())
	s = open(t, dir)
	want := replication.Start{
		Epochs:  []replication.Epoch{{ID: large}, {ID: 2, Start: 2}},
		Cursors: []replication.Cursor{{Epoch: 7, Own: 4, All: 5}, {Epoch: large + 8, Own: 3}},
		Last:    2, Clock: timeAt(5).UnixNano(),
	}
	start(2, want)

	// A process that does not call Start begins an epoch by itself.
	must(t, 0, s.Close())
	s = open(t, dir)
	create(t, s, newMemory("c", 1))
	if epoch := changes(t, s, 2)[0].Origin.Epoch; epoch == 2 || epoch == 0 {
		t.Errorf("a new process wrote in epoch %d", epoch)
	}
	must(t, 0, s.Close())
}

func testQuarantine(t *testing.T, open OpenFunc) {
	s := newStore(t, open)
	item := func(name string) merge.Item {
		return merge.Item{Key: merge.Key{Kind: "future", Name: name}, Life: 1, Record: &memory.Record{Kind: "future", Key: name, Timestamp: 1}}
	}
	a, b := replication.Quarantined{Item: item("a"), Reason: "one"}, replication.Quarantined{Item: item("b"), Reason: "two"}
	quarantine := func(do func(tx replication.Tx) error, want ...replication.Quarantined) {
		t.Helper()
		must(t, 0, s.Update(do))
		got, err := s.Quarantine()
		diff(t, "quarantine", want, must(t, got, err))
	}
	quarantine(func(tx replication.Tx) error { return tx.Release(a.Item) })
	quarantine(func(tx replication.Tx) error { return errors.Join(tx.Quarantine(a), tx.Quarantine(b)) }, a, b)
	later := item("a")
	later.Life, later.Record.Timestamp = 2, 2
	quarantine(func(tx replication.Tx) error {
		return errors.Join(tx.Quarantine(replication.Quarantined{Item: later, Reason: "two"}), tx.Quarantine(a))
	}, replication.Quarantined{Item: later, Reason: "one"}, b)
	a.Item, a.Reason = later, "three"
	quarantine(func(tx replication.Tx) error { return tx.Quarantine(a) }, a, b)
	quarantine(func(tx replication.Tx) error { return tx.Release(item("a")) }, a, b) // an older state
	quarantine(func(tx replication.Tx) error { return tx.Release(a.Item) }, b)

	// Clients cannot change a quarantined item.
	m := newMemory("m", 1)
	key := merge.Key{Namespace: m.Namespace, Name: m.Title}
	c := replication.Quarantined{Item: merge.Item{Key: key, Life: 1}}
	quarantine(func(tx replication.Tx) error { return tx.Quarantine(c) }, c, b)
	create := func() error {
		_, err := s.Write(t.Context(), 1, func(tx store.Tx) error { _, err := tx.Create(m); return err })
		return err
	}
	if err := create(); !errors.Is(err, replication.ErrQuarantined) {
		t.Errorf("a quarantined item was changed: %v, want ErrQuarantined", err)
	}
	quarantine(func(tx replication.Tx) error { return tx.Release(c.Item) }, b)
	must(t, 0, create())
}

func testJoined(t *testing.T, open OpenFunc) {
	s := newStore(t, open)
	started, err := s.Start(9)
	diff(t, "a new store has joined", false, must(t, started, err).HasJoined)
	must(t, 0, s.Update(replication.Tx.SetJoined))
	started, err = s.Start(10)
	diff(t, "has joined", true, must(t, started, err).HasJoined)
}

// testPurge removes the traces of deletions like package replication.
func testPurge(t *testing.T, open OpenFunc) {
	s := newStore(t, open)
	started, err := s.Start(9)
	must(t, started, err)
	fill(t, s, 4)
	remove(t, s, "id-row 001", 10)
	remove(t, s, "id-row 002", 20)
	link := newLink("id-row 000", "id-row 003", 10).AsDeleted(0)
	write(t, s, func(tx store.Tx) error { return tx.PutRecord(link) })
	deleted := func(seconds, limit int, want ...string) []replication.Change {
		t.Helper()
		found, err := s.Deleted(timeAt(seconds).UnixNano(), limit)
		diff(t, fmt.Sprint("deleted before ", seconds), append([]string{}, want...), namesOf(must(t, found, err)))
		return found
	}
	deleted(5, 9)
	deleted(25, 1, "-row 001")
	for _, c := range append(deleted(15, 9, "-row 001", "-"+link.Key), replication.Change{Seq: 2, Item: merge.Item{Origin: merge.Origin{Epoch: 5, Seq: 3}}}) {
		must(t, 0, s.Update(func(tx replication.Tx) error { return errors.Join(tx.SetPurged(c), tx.Put(merge.Item{Key: c.Key})) }))
	}
	deleted(25, 9, "-row 002")
	must(t, 0, s.Update(func(tx replication.Tx) error { return tx.SetCursor(replication.Cursor{Epoch: 5, Own: 8, All: 9}) }))
	started, err = s.Start(10)
	diff(t, "purged", int64(7), must(t, started, err).Purged)
	diff(t, "cursors", []replication.Cursor{{Epoch: 9, Purged: 7}, {Epoch: 5, Own: 8, All: 9, Purged: 3}}, started.Cursors)
	create(t, s, newMemory("row 001", 30))
	diff(t, "next number", int64(11), lastChange(t, s))
}
