package sqlite

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/store"
)

// numberedItem returns a new memory of another node. No other one has its words.
func numberedItem(n int) merge.Item {
	m := newMemory(n, fmt.Sprint("title", n), fmt.Sprint("word", n))
	return merge.Item{
		Key: merge.Key{Namespace: m.Namespace, Name: m.Title}, ID: m.ID, Memory: &m, Life: int64(2 * n),
		Origin: merge.Origin{Epoch: 7, Seq: int64(n)},
	}
}

func applyNumbered(tx replication.Tx, first, last int) error {
	for n := first; n <= last; n++ {
		if _, err := merge.Apply(tx, numberedItem(n)); err != nil {
			return err
		}
	}
	return nil
}

func mergeNumbered(t *testing.T, s *Store, first, last int) {
	t.Helper()
	if err := s.Update(func(tx replication.Tx) error { return applyNumbered(tx, first, last) }); err != nil {
		t.Fatal(err)
	}
}

// TestLargeMergeKeepsRowids checks that SQLite gives the memories of a group the rowids under which searches look for them, also if the
// table lacks the highest ones so far.
func TestLargeMergeKeepsRowids(t *testing.T) {
	t.Parallel()
	const last = 2*maxDelay + groupSize/2
	s := newStore(t)
	mergeNumbered(t, s, 1, 3)
	deleteFrom(t, s, "id-3")
	mergeNumbered(t, s, 4, last)
	for n := 4; n <= last; n++ {
		found, err := s.Search(t.Context(), store.SearchQuery{Text: fmt.Sprint("word", n), Query: store.Query{Limit: 5}})
		if err != nil || len(found) != 1 || !memory.Equal(found[0].Memory, *numberedItem(n).Memory) {
			t.Fatalf("the search for memory %d finds %+v, %v", n, found, err)
		}
	}
}

// TestLargeMergeChangesItsOwnMemories updates and deletes memories that wait for their group.
func TestLargeMergeChangesItsOwnMemories(t *testing.T) {
	t.Parallel()
	const last = maxDelay + groupSize + 5
	s := newStore(t)
	writeTo(t, s, func(tx store.Tx) error {
		for n := 1; n <= last; n++ {
			m, err := tx.Create(*numberedItem(n).Memory)
			if err == nil && n == maxDelay+3 {
				_, err = tx.Update(m.ID, memory.Patch{Content: new("changed")}, time.Now())
			}
			if err == nil && n == last {
				_, err = tx.Delete(m.ID, time.Now())
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
	expectFound(t, s, "changed")
	if n, err := s.CountMemories(t.Context()); n != last-1 || err != nil {
		t.Errorf("%d memories, %v, want %d", n, err, last-1)
	}
}

// TestLargeMergePostponesCheckpoint checks that the memories reach the database file when large merges have ended, and not before.
func TestLargeMergePostponesCheckpoint(t *testing.T) {
	t.Parallel()
	const count, size = 300, 60_000 // more than fit into the short log
	s := newStore(t)
	var during, after os.FileInfo
	err := s.writer.betweenTransactions(t.Context(), func(*connection) error { // so that the writer cannot end the pause by itself
		err := s.writer.transact(func(tx *tx) (err error) {
			for n := 1; n <= count && err == nil; n++ {
				item := numberedItem(n)
				item.Memory.Content = strings.Repeat("x", size)
				err = tx.Put(item)
			}
			return err
		})
		var duringErr, afterErr error
		during, duringErr = os.Stat(s.path)
		s.writer.shortenLog(time.Now().Add(2 * longLogTime))
		after, afterErr = os.Stat(s.path)
		return errors.Join(err, duringErr, afterErr)
	})
	if err != nil {
		t.Fatal(err)
	}
	if during.Size() > count*size || after.Size() < count*size {
		t.Errorf("the file has %d bytes after the merge and %d later, for %d in memories", during.Size(), after.Size(), count*size)
	}
}

// expectKnown checks that a transaction finds memories by their keys and ids.
func expectKnown(t *testing.T, s *Store, first, last int) {
	t.Helper()
	err := s.Update(func(tx replication.Tx) error {
		for n := first; n <= last; n++ {
			want := numberedItem(n)
			item, getErr := tx.Get(want.Key)
			key, _, err := tx.KeyOf(want.ID)
			if err = errors.Join(getErr, err); err != nil || item.ID != want.ID || key != want.Key {
				return errors.Join(fmt.Errorf("memory %d has the id %q and the key %v", n, item.ID, key), err)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func hasAllKeys(t *testing.T, s *Store) (isComplete bool) {
	t.Helper()
	if err := s.writer.betweenTransactions(t.Context(), func(*connection) error {
		isComplete = s.writer.usedKeys.isComplete()
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return isComplete
}

// TestUsedKeys checks that the filter hides no memory: while it is being filled, afterwards, and after another process has written.
func TestUsedKeys(t *testing.T) {
	t.Parallel()
	const old = (readsForMisses + 2) * minMisses
	path := filepath.Join(t.TempDir(), "memory.db")
	other, err := Open(t.Context(), path, Options{NoIndexing: true}) // each of its transactions would empty the filter
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	mergeNumbered(t, other, 1, old)
	s := openStore(t, path)

	mergeNumbered(t, s, old+1, old+minMisses)
	if hasAllKeys(t, s) {
		t.Fatal("one step has read all memories")
	}
	refused := errors.New("refused")
	if _, err := s.Write(t.Context(), 0, func(tx store.Tx) error {
		_, err := tx.Delete(numberedItem(old-1).ID, time.Now())
		return errors.Join(err, refused)
	}); !errors.Is(err, refused) {
		t.Fatal(err)
	}
	expectKnown(t, s, old-2, old-1)

	last := old + 2*minMisses
	mergeNumbered(t, s, old+minMisses+1, last)
	if !hasAllKeys(t, s) {
		t.Fatal("two steps have not read all memories")
	}
	mergeNumbered(t, s, last+1, last+1)
	expectKnown(t, s, 1, last+1)

	mergeNumbered(t, other, last+2, last+2)
	expectKnown(t, s, last, last+2)
}

// TestUsedKeysOfNewMemories fills the filter while a memory is in the table new_memories.
func TestUsedKeysOfNewMemories(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	mergeNumbered(t, s, 1, 1)
	err := s.Update(func(tx replication.Tx) (err error) {
		for n := 0; n < minMisses && err == nil; n++ {
			_, err = tx.Get(numberedItem(2 + n).Key)
		}
		return err
	})
	if err != nil || !hasAllKeys(t, s) {
		t.Fatalf("the filter is not complete, %v", err)
	}
	expectKnown(t, s, 1, 1)
}
