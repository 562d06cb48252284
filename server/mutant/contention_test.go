//go:build integration

package main

import (
	"testing"
	"time"

	"chaosctl/server"
	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/store/storetest"
)

func TestUpdateWholeRows(t *testing.T) {
	t.Parallel()
	below := open(t)
	s := updateWholeRows(&server.Config{}).Store(below)
	createMemories(t, s, 2)
	id := newMemory(1).ID
	if _, err := storetest.Update(t.Context(), below, id, memory.Patch{Content: new("of another node")}, time.Now()); err != nil {
		t.Fatal(err)
	}
	updated, err := storetest.Update(t.Context(), s, id, memory.Patch{Tags: []string{"new"}}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	wantEqual(t, "tags", []string{"new"}, updated.Tags)
	wantEqual(t, "content", "content 1", updated.Content)
}

func TestSecondsTx(t *testing.T) {
	t.Parallel()
	const second = int64(time.Second)
	for created, want := range map[int64]int{4*second + 2: 0, 5 * second: 1} {
		s := peerTxStore{open(t), func(tx replication.Tx) replication.Tx { return newSecondsTx(tx) }}
		item := newItems(1)[0]
		item.Life = 4 * second
		receive(t, s, item)
		receive(t, s, merge.Delete(item, 4*second+1))
		item.Life, item.Origin.Seq = created, 9
		err := s.Update(func(tx replication.Tx) error {
			state, err := merge.Apply(tx, item)
			wantEqual(t, "origin in the answer", item.Origin, state.Origin)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		wantEqual(t, "stored", want, len(titles(t, s, queryNamespace("here", 10, 0))))
	}
}

func TestIgnoredConflicts(t *testing.T) {
	t.Parallel()
	scripted := newScriptedReplication(2, 0, replication.Retry, replication.Refused)
	r := ignoredConflicts{scripted}
	wantEqual(t, "conflict", replication.Acknowledged, r.Wait(7).Status)
	wantEqual(t, "cancelled", 7, <-scripted.cancelled)
	wantEqual(t, "refusal", replication.Refused, r.Wait(8).Status)
}

func TestOldTagsTx(t *testing.T) {
	t.Parallel()
	s := peerTxStore{open(t), func(tx replication.Tx) replication.Tx { return oldTagsTx{tx} }}
	item := newItems(1)[0]
	item.Memory.Tags = []string{"old"}
	receive(t, s, item)
	receive(t, s, merge.Update(item, memory.Patch{Tags: []string{"new"}, Content: new("new")}, 100))
	stored, err := s.Get(t.Context(), item.ID)
	if err != nil {
		t.Fatal(err)
	}
	wantEqual(t, "tags", []string{"old"}, stored.Tags)
	wantEqual(t, "content", "new", stored.Content)
}
