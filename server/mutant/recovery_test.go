//go:build integration

package main

import (
	"path/filepath"
	"testing"
	"time"

	"chaosctl/server"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/store"
	"chaosctl/server/internal/store/storetest"
)

func TestOneEpochStore(t *testing.T) {
	t.Parallel()
	s := oneEpochStore{open(t)}
	first, err := s.Start(1)
	if err != nil {
		t.Fatal(err)
	}
	createMemories(t, s, 1)
	second, err := s.Start(2)
	if err != nil {
		t.Fatal(err)
	}
	wantEqual(t, "epochs after a restart", first.Epochs, second.Epochs)
}

// countDeletions returns how many traces of deletions a store has.
func countDeletions(t *testing.T, s store.Store) int {
	t.Helper()
	deleted, err := s.Deleted(time.Now().Add(time.Hour).UnixNano(), 100)
	if err != nil {
		t.Fatal(err)
	}
	return len(deleted)
}

// deleteMemories creates two memories and deletes one.
func deleteMemory(t *testing.T, s store.Store) {
	t.Helper()
	createMemories(t, s, 2)
	if _, err := storetest.Delete(t.Context(), s, newMemory(1).ID, time.Now()); err != nil {
		t.Fatal(err)
	}
}

func TestNoTombstonesStore(t *testing.T) {
	t.Parallel()
	s := noTombstonesStore{open(t)}
	deleteMemory(t, s)
	wantEqual(t, "before a restart", 1, countDeletions(t, s))
	if _, err := s.Start(2); err != nil {
		t.Fatal(err)
	}
	wantEqual(t, "after a restart", 0, countDeletions(t, s))
	wantEqual(t, "memories", []string{"c1-w0"}, titles(t, s, queryNamespace("here", 10, 0)))
}

func TestExpiringTombstones(t *testing.T) {
	t.Parallel()
	below := open(t)
	s := newExpiringTombstonesStore(keepOpen{below})
	deleteMemory(t, s)
	wantEqual(t, "at first", 1, countDeletions(t, s))
	waitFor(t, func() bool { return countDeletions(t, s) == 0 })
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

// keepOpen lets a wrapper be closed before the store.
type keepOpen struct{ store.Store }

func (keepOpen) Close() error { return nil }

func waitFor(t *testing.T, holds func() bool) {
	t.Helper()
	for began := time.Now(); !holds(); time.Sleep(10 * time.Millisecond) {
		if time.Since(began) > time.Minute { // even a busy machine is faster
			t.Fatal("timeout")
		}
	}
}

func TestTruncateLog(t *testing.T) {
	t.Parallel()
	below, c := open(t), server.Config{DB: filepath.Join(t.TempDir(), "m.db")}
	start := func() truncatingLogStore {
		s := truncateLog(&c).Store(keepOpen{below}).(truncatingLogStore)
		if _, err := s.Start(1); err != nil {
			t.Fatal(err)
		}
		s.Observe(&preparedChanges{})
		return s
	}
	stored := func() int { return len(titles(t, below, queryNamespace("here", 10, 0))) }
	killed := start()
	createMemories(t, killed, 2)
	if err := killed.checkpoint(); err != nil {
		t.Fatal(err)
	}
	if err := killed.backgroundStore.Close(); err != nil { // without a checkpoint
		t.Fatal(err)
	}
	createMemories(t, below, 5)
	restarted := start()
	wantEqual(t, "after a crash", 0, stored()) // the first two were written again
	createMemories(t, restarted, 3)
	if err := restarted.Close(); err != nil {
		t.Fatal(err)
	}
	if err := start().Close(); err != nil {
		t.Fatal(err)
	}
	wantEqual(t, "after a regular end", 3, stored())
}

func TestFollowEmptyPrimary(t *testing.T) {
	t.Parallel()
	epochs := []replication.Epoch{{ID: 1}}
	for name, test := range map[string]struct {
		port   int
		answer replication.Welcome
		want   int
	}{
		"empty first node":   {2, replication.Welcome{Epochs: epochs}, 0},
		"empty other node":   {0, replication.Welcome{Epochs: epochs}, 3},
		"first node is back": {2, replication.Welcome{Epochs: epochs, Cursors: []replication.Cursor{{Epoch: 7}}}, 3},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, i := startLog(t, func(*server.Config) server.Interceptors {
				return followEmptyPrimary(&server.Config{Port: test.port, QuorumPeers: new("http://a:1,http://a:3")})
			}, 3)
			i.Receive(0, &test.answer)
			waitFor(t, func() bool { return len(titles(t, s, queryNamespace("here", 10, 0))) == test.want })
		})
	}
}

func TestRemove(t *testing.T) {
	t.Parallel()
	s := open(t)
	createMemories(t, s, 2)
	items, err := s.Items(merge.Key{}, 1)
	if err != nil {
		t.Fatal(err)
	}
	if err := remove(s, items); err != nil {
		t.Fatal(err)
	}
	wantEqual(t, "left", []string{"c1-w1"}, titles(t, s, queryNamespace("here", 10, 0)))
	wantEqual(t, "traces", 0, countDeletions(t, s))
}
