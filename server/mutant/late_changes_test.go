//go:build integration

package main

import (
	"context"
	"testing"
	"time"

	"chaosctl/server"
	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/store"
	"chaosctl/server/internal/store/storetest"
)

func TestRetryLater(t *testing.T) {
	t.Parallel()
	below, i := open(t), retryLater(&server.Config{})
	s := i.Store(keepOpen{below})
	peers := newScriptedReplication(2, 1, replication.Acknowledged, replication.Acknowledged)
	r := i.Replication(peers)
	write := func(number uint64, content string) {
		m := newMemory(1)
		m.Content = content
		if _, err := s.Write(t.Context(), number, func(tx store.Tx) error { _, err := tx.Create(m); return err }); err != nil {
			t.Fatal(err)
		}
		r.Wait(number)
	}
	peers.connected = false
	write(1, "old")
	peers.connected = true
	write(2, "new")
	content := func() string {
		m, err := below.Get(t.Context(), newMemory(1).ID)
		if err != nil {
			t.Fatal(err)
		}
		return m.Content
	}
	wantEqual(t, "at first", "new", content())
	waitFor(t, func() bool { return content() == "old" })
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

func TestCleanUpStore(t *testing.T) {
	t.Parallel()
	s := newCleanUpStore(keepOpen{open(t)})
	createMemories(t, s, 2)
	if _, err := storetest.Delete(context.Background(), s, newMemory(1).ID, time.Now()); err != nil {
		t.Fatal(err)
	}
	again := newMemory(1)
	again.ID = memory.NewID()
	if _, err := storetest.Create(t.Context(), s, again); err != nil {
		t.Fatal(err)
	}
	wantEqual(t, "at first", 2, len(titles(t, s, queryNamespace("here", 10, 0))))
	waitFor(t, func() bool { return len(titles(t, s, queryNamespace("here", 10, 0))) == 1 })
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}
