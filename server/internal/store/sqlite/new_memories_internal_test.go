package sqlite

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/store"
)

func writeTo(t *testing.T, s *Store, do func(store.Tx) error) {
	t.Helper()
	if _, err := s.Write(t.Context(), 0, do); err != nil {
		t.Fatal(err)
	}
}

func createIn(t *testing.T, s *Store, n int, title, content string) {
	t.Helper()
	writeTo(t, s, func(tx store.Tx) error {
		_, err := tx.Create(newMemory(n, title, content))
		return err
	})
}

func deleteFrom(t *testing.T, s *Store, id string) {
	t.Helper()
	writeTo(t, s, func(tx store.Tx) error {
		_, err := tx.Delete(id, time.Now())
		return err
	})
}

// TestIndexAfterChangeOfNewMemory changes a memory before it has moved. Afterwards, the idle store must index it.
func TestIndexAfterChangeOfNewMemory(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	createIn(t, s, 1, "one", "text")
	writeTo(t, s, func(tx store.Tx) error {
		_, err := tx.Update("id-1", memory.Patch{Content: new("changed")}, time.Now())
		return err
	})
	for began := time.Now(); ; {
		indexed := int64(0)
		if err := s.readers.read(t.Context(), func(conn *connection) (err error) {
			indexed, err = queryInt(conn, "SELECT indexed FROM node")
			return err
		}); err != nil {
			t.Fatal(err)
		}
		if indexed > 0 {
			return
		}
		if time.Since(began) > 30*time.Second {
			t.Fatal("the idle store does not index the memory")
		}
		time.Sleep(10 * time.Millisecond)
	}
}

// deleteNewest opens a database twice. The first store has deleted its newest memory.
func deleteNewest(t *testing.T) (s, other *Store) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "memory.db")
	s, other = openStore(t, path), openStore(t, path)
	createIn(t, s, 1, "one", "apple")
	createIn(t, s, 2, "two", "banana")
	deleteFrom(t, s, "id-2")
	return s, other
}

// TestSearchAfterExternalWriteWithoutChange deletes the newest memory, lets another process commit something that is no item, and
// then stores a memory.
func TestSearchAfterExternalWriteWithoutChange(t *testing.T) {
	t.Parallel()
	s, other := deleteNewest(t)
	if err := other.UpdateSyncClock(t.Context(), "agent", "peer", "2026-01-01T00:00:00Z"); err != nil {
		t.Fatal(err)
	}
	createIn(t, s, 3, "three", "cherry")
	expectFound(t, s, "cherry")
}

func expectFound(t *testing.T, s *Store, text string) {
	t.Helper()
	found, err := s.Search(t.Context(), store.SearchQuery{Text: text, Query: store.Query{Limit: 5}})
	if err != nil || len(found) != 1 {
		t.Errorf("%d memories found for %s, %v, want 1", len(found), text, err)
	}
}

// TestSearchFindsMemoryInPlaceOfDeletedOne has another process store a memory after this one has deleted its newest.
func TestSearchFindsMemoryInPlaceOfDeletedOne(t *testing.T) {
	t.Parallel()
	s, other := deleteNewest(t)
	if _, err := other.CountMemories(t.Context()); err != nil { // with regular reads, it writes to the final table
		t.Fatal(err)
	}
	createIn(t, other, 3, "three", "cherry")
	expectFound(t, s, "cherry")
}

// lockForWrites has another process hold the write lock.
func lockForWrites(t *testing.T, path string) (release func()) {
	t.Helper()
	conn, err := connect(path)
	if err == nil {
		err = execute(conn.Conn, "BEGIN IMMEDIATE")
	}
	if err != nil {
		t.Fatal(err)
	}
	return func() {
		if err := errors.Join(execute(conn.Conn, "ROLLBACK"), conn.Close()); err != nil {
			t.Error(err)
		}
	}
}

// TestReadWhileAnotherProcessWrites reads new memories that cannot move, also while the idle writer tries to move them.
func TestReadWhileAnotherProcessWrites(t *testing.T) {
	path := filepath.Join(t.TempDir(), "memory.db")
	s := openStore(t, path)
	createIn(t, s, 1, "one", "apple")
	defer lockForWrites(t, path)()
	for began := time.Now(); time.Since(began) < 2*indexDelay; {
		expectAll(t, s, 1)
	}
}

// expectAll checks several kinds of reads. All memories must have the text apple. No read may wait for the lock of another process.
// Its callers are not parallel, because other tests could use up that time limit.
func expectAll(t *testing.T, s *Store, want int) {
	t.Helper()
	reads := map[string]func(context.Context) (int, error){
		"list": func(ctx context.Context) (int, error) {
			found, err := s.List(ctx, store.Query{Limit: 1000})
			return len(found), err
		},
		"search": func(ctx context.Context) (int, error) {
			found, err := s.Search(ctx, store.SearchQuery{Text: "apple", Query: store.Query{Limit: 1000}})
			return len(found), err
		},
		"get": func(ctx context.Context) (int, error) {
			m, err := s.Get(ctx, "id-1")
			if m.ID != "id-1" {
				return 0, err
			}
			return want, err
		},
		"changes": func(context.Context) (int, error) {
			changes, err := s.Changes(0, 1000, nil)
			return len(changes), err
		},
	}
	for range 2 { // the first one must leave the connection as it was
		for name, read := range reads {
			ctx, cancel := context.WithTimeout(t.Context(), busyTimeout-time.Second)
			if found, err := read(ctx); err != nil || found != want {
				t.Errorf("%s: %d memories, %v, want %d", name, found, err, want)
			}
			cancel()
		}
	}
}

// TestCloseWhileAnotherProcessWrites closes a store that has written nothing.
func TestCloseWhileAnotherProcessWrites(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "memory.db")
	s, err := Open(t.Context(), path, Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer lockForWrites(t, path)()
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

// TestReadWithFullDisk reads new memories when the database cannot grow.
func TestReadWithFullDisk(t *testing.T) {
	s := newStore(t)
	const count = 200
	for i := range count {
		createIn(t, s, i, fmt.Sprint("title ", i), "apple")
	}
	limit := func(pages string) {
		t.Helper()
		if err := s.writer.betweenTransactions(t.Context(), func(conn *connection) error {
			return execute(conn.Conn, "PRAGMA max_page_count = "+pages)
		}); err != nil {
			t.Fatal(err)
		}
	}
	limit("1") // SQLite raises it to the present size
	expectAll(t, s, count)
	limit("1000000")
	expectAll(t, s, count)
}
