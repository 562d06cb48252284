package sqlite

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"
	"zombiezen.com/go/sqlite"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/store"
	"chaosctl/server/internal/store/sqlite/cmemory"
)

// failReads runs a function while some reads of all databases fail. They are numbered from 1. It reports whether one has failed.
func failReads(t *testing.T, fails func(number int64) bool, do func()) bool {
	t.Helper()
	type preadFunc = func(tls *libc.TLS, fd int32, buffer uintptr, size libc.Tsize_t, offset libc.Toff_t) libc.Tssize_t
	tls := libc.NewTLS()
	defer tls.Close()
	name, err := libc.CString("pread")
	if err != nil {
		t.Fatal(err)
	}
	defer libc.Xfree(tls, name)
	vfs := sqlite3.Xsqlite3_vfs_find(tls, 0)
	methods := cmemory.At[sqlite3.Tsqlite3_vfs](vfs)
	get := cmemory.Method[func(*libc.TLS, uintptr, uintptr) uintptr](&methods.FxGetSystemCall)
	set := cmemory.Method[func(*libc.TLS, uintptr, uintptr, uintptr) int32](&methods.FxSetSystemCall)
	original := get(tls, vfs, name)

	var reads atomic.Int64
	var hit atomic.Bool
	pread := func(tls *libc.TLS, fd int32, buffer uintptr, size libc.Tsize_t, offset libc.Toff_t) libc.Tssize_t {
		if fails(reads.Add(1)) {
			hit.Store(true)
			fd = -1 // the kernel refuses it
		}
		return cmemory.Method[preadFunc](&original)(tls, fd, buffer, size, offset)
	}
	t.Cleanup(func() { runtime.KeepAlive(pread) }) // SQLite has only its address, so it must stay on the heap
	var replacement uintptr
	cmemory.SetMethod(&replacement, pread)
	set(tls, vfs, name, replacement)
	defer set(tls, vfs, name, original)
	do()
	return hit.Load()
}

// An edit changes the content of a memory. An empty content stands for a memory that does not exist.
type edit struct {
	number        int
	before, after string
}

func (e edit) id() string { return fmt.Sprint("id-", e.number) }

func (e edit) apply(tx store.Tx) (err error) {
	switch {
	case e.after == "":
		_, err = tx.Delete(e.id(), time.Now())
	case e.before == "":
		_, err = tx.Create(newMemory(e.number, e.id(), e.after))
	default:
		_, err = tx.Update(e.id(), memory.Patch{Content: &e.after}, time.Now())
	}
	return err
}

// shareTransaction makes edits in one transaction, in their order and with an empty page cache. It returns the error of each.
func shareTransaction(t *testing.T, s *Store, edits []edit) []error {
	t.Helper()
	var calls sync.WaitGroup
	allWait := make(chan struct{})
	s.writer.maintenance <- func(conn *connection) {
		if err := execute(conn.Conn, "PRAGMA shrink_memory"); err != nil {
			t.Error(err)
		}
		<-allWait
	}
	errs := make([]error, len(edits))
	for i, e := range edits {
		calls.Go(func() { _, errs[i] = s.Write(t.Context(), 0, e.apply) })
		synctest.Wait()
	}
	close(allWait)
	calls.Wait()
	synctest.Wait()
	return errs
}

// TestFailedReadsLeaveNoPartOfAWrite lets each read of a shared transaction fail in turn. SQLite then rolls it back by itself.
func TestFailedReadsLeaveNoPartOfAWrite(t *testing.T) { //nolint:paralleltest // the reads of all databases fail
	edits := []edit{{1, "apple", "apricot"}, {2, "banana", ""}, {3, "", "cherry"}, {4, "date", "damson"}}
	for _, count := range []int64{1, 1000} {
		for nth, hit := int64(1), true; hit; nth++ {
			hit = false
			t.Run(fmt.Sprint(count, " from ", nth), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					s := storeBefore(t, edits)
					var errs []error
					fails := func(number int64) bool { return number >= nth && number < nth+count }
					hit = failReads(t, fails, func() { errs = shareTransaction(t, s, edits) })
					if nth == 1 && !hit {
						t.Fatal("no read failed")
					}
					for i, e := range edits {
						expectAllOrNothing(t, s, e, errs[i])
					}
					expectIntact(t, s)
				})
			})
		}
	}
}

// TestFailedReadsStoreNoWrongTotals lets each read of the indexing fail in turn. The next attempt must store an intact index.
func TestFailedReadsStoreNoWrongTotals(t *testing.T) { //nolint:paralleltest // the reads of all databases fail
	for nth, hit := int64(1), true; hit; nth++ {
		synctest.Test(t, func(t *testing.T) {
			s := storeBefore(t, []edit{{number: 1, before: "apple"}})
			createIn(t, s, 2, "two", "banana")
			shareTransaction(t, s, nil) // empties the page cache
			fails := func(number int64) bool { return number == nth }
			hit = failReads(t, fails, func() { _ = s.awaitIndex(t.Context()) })
			if nth == 1 && !hit {
				t.Fatal("no read failed")
			}
			expectIntact(t, s)
		})
	}
}

// TestFailedReadsAreNoDamage also hits searches, the indexing, and the recovery from earlier errors.
func TestFailedReadsAreNoDamage(t *testing.T) { //nolint:paralleltest // the reads of all databases fail
	for seed := range uint64(8) {
		synctest.Test(t, func(t *testing.T) {
			edits := []edit{{number: 1, before: "apple"}, {number: 2, before: "banana"}, {number: 3}}
			s := storeBefore(t, edits)
			random := rand.New(rand.NewPCG(seed, 0))
			rarity := 5 + random.IntN(60)
			fails := func(int64) bool { return random.IntN(rarity) == 0 }
			var errs []error
			hit := failReads(t, fails, func() {
				for round := range 20 {
					errs = append(errs, editAndSearch(t, s, edits, fmt.Sprint("round ", round))...)
				}
			})
			if !hit {
				t.Errorf("seed %d: no read failed", seed)
			}
			for _, err := range errs {
				if err != nil && strings.Contains(err.Error(), "malformed") {
					t.Errorf("seed %d: %v", seed, err)
				}
			}
			for _, e := range edits {
				expectContent(t, s, e.id(), e.before)
			}
			expectIntact(t, s)
		})
	}
}

// editAndSearch gives memories a new content, indexes them and searches them. It notes in each edit what is stored now.
func editAndSearch(t *testing.T, s *Store, edits []edit, content string) []error {
	t.Helper()
	for i := range edits {
		edits[i].after = content
	}
	errs := shareTransaction(t, s, edits)
	for i, err := range errs {
		if err == nil {
			edits[i].before = content
		}
	}
	indexErr := s.awaitIndex(t.Context())
	_, searchErr := s.Search(t.Context(), store.SearchQuery{Text: content, Query: store.Query{Limit: 5}})
	s.titles.Reset()
	_, similarErr := s.Similar(t.Context(), "n", edits[0].id())
	return append(errs, indexErr, searchErr, similarErr, s.CheckHealth(t.Context()))
}

// storeBefore returns a store with the memories that edits will change, also in its full-text index.
func storeBefore(t *testing.T, edits []edit) *Store {
	t.Helper()
	s := openStore(t, filepath.Join(t.TempDir(), "memory.db"))
	for _, e := range edits {
		if e.before != "" {
			createIn(t, s, e.number, e.id(), e.before)
		}
	}
	expectIntact(t, s)
	return s
}

// expectAllOrNothing checks that an edit is stored unless it has failed, and that a failed one can be repeated.
func expectAllOrNothing(t *testing.T, s *Store, e edit, failure error) {
	t.Helper()
	if failure != nil {
		if sqlite.ErrCode(failure).ToPrimary() != sqlite.ResultIOErr {
			t.Errorf("%s: %v, want an I/O error", e.id(), failure)
		}
		expectContent(t, s, e.id(), e.before)
		writeTo(t, s, e.apply)
	}
	expectContent(t, s, e.id(), e.after)
}

func expectContent(t *testing.T, s *Store, id, want string) {
	t.Helper()
	m, err := s.Get(t.Context(), id)
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		t.Fatal(err)
	}
	if m.Content != want {
		t.Errorf("%s has the content %q, want %q", id, m.Content, want)
	}
}

// expectIntact completes the full-text index, and lets SQLite compare it with the memories.
func expectIntact(t *testing.T, s *Store) {
	t.Helper()
	err := s.writer.betweenTransactions(t.Context(), func(conn *connection) error {
		if err := s.writer.index(indexStep); err != nil {
			return err
		}
		return execute(conn.Conn, "INSERT INTO memories_fts (memories_fts, rank) VALUES ('integrity-check', 1)")
	})
	if err != nil {
		t.Error(err)
	}
}
