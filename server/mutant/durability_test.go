//go:build integration

package main

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"chaosctl/server"
	"chaosctl/server/internal/store"
	"chaosctl/server/internal/store/sqlite"
	"chaosctl/server/internal/store/storetest"
)

func TestEarlyAckStore(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "m.db")
	below, err := sqlite.Open(t.Context(), path, sqlite.Options{})
	if err != nil {
		t.Fatal(err)
	}
	h := newEarlyAckStore(below)
	changed, err := h.Write(t.Context(), 0, func(tx store.Tx) error {
		_, err := tx.Create(newMemory(1))
		return err
	})
	if err != nil || changed {
		t.Errorf("needs a quorum: %v, %v", changed, err)
	}
	if _, err := below.Get(t.Context(), newMemory(1).ID); !errors.Is(err, store.ErrNotFound) {
		t.Errorf("the memory was stored before the acknowledgement: %v", err)
	}
	if err := h.Close(); err != nil {
		t.Fatal(err)
	}
	again, err := sqlite.Open(t.Context(), path, sqlite.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer again.Close()
	if _, err := again.Get(t.Context(), newMemory(1).ID); err != nil {
		t.Errorf("a regular close lost the memory: %v", err)
	}
}

func TestDeleteAfterKill(t *testing.T) {
	t.Parallel()
	db := filepath.Join(t.TempDir(), "m.db")
	exists := func() bool { _, err := os.Stat(db); return err == nil }
	closed, err := deleteAfterKill(db)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(db, []byte("rows"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := closed(); err != nil {
		t.Fatal(err)
	}
	if _, err := deleteAfterKill(db); err != nil || !exists() {
		t.Errorf("a regular close deleted the database: %v", err)
	}
	if _, err := deleteAfterKill(db); err != nil || exists() {
		t.Errorf("a kill did not delete the database: %v", err)
	}
}

func TestClockOffset(t *testing.T) {
	t.Parallel()
	peers := "http://a:19077,http://b:19079"
	for port, want := range map[int]time.Duration{19076: 2 * clockSkew, 19078: clockSkew, 19080: 0} {
		if got := clockOffset(server.Config{Port: port, QuorumPeers: &peers}); got != want {
			t.Errorf("port %d: %v, want %v", port, got, want)
		}
	}
	if got := clockOffset(server.Config{Port: 1}); got != 0 {
		t.Errorf("without peers: %v", got)
	}
}

func TestSkewedClockTx(t *testing.T) {
	t.Parallel()
	below := open(t)
	withOffset := func(offset time.Duration) store.Store {
		return clientTxStore{below, func(tx store.Tx) store.Tx { return skewedClockTx{tx, offset} }}
	}
	ahead, correct := withOffset(time.Hour), withOffset(0)
	write := func(s store.Store, content string) string {
		m := newMemory(1)
		m.Content = content
		if _, err := storetest.Create(t.Context(), s, m); err != nil {
			t.Fatal(err)
		}
		got, err := below.Get(t.Context(), m.ID)
		if err != nil {
			t.Fatal(err)
		}
		return got.Content
	}
	wantEqual(t, "the first write", "a", write(correct, "a"))
	wantEqual(t, "a later write", "b", write(correct, "b"))
	wantEqual(t, "a write with a clock ahead", "c", write(ahead, "c"))
	wantEqual(t, "a later write with an earlier time", "c", write(correct, "d"))
	wantEqual(t, "another write with a clock ahead", "e", write(ahead, "e"))
}
