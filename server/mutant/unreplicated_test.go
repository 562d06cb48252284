//go:build integration

package main

import (
	"testing"
	"time"

	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/store"
	"chaosctl/server/internal/store/storetest"
)

// preparedChanges records the titles that replication sees at once.
type preparedChanges struct{ titles []string }

func (p *preparedChanges) Prepared(changes []replication.Change) {
	p.titles = append(p.titles, titlesOf(changes)...)
}
func (*preparedChanges) Committed(int64)          {}
func (*preparedChanges) Failed(replication.Start) {}

func titlesOf(changes []replication.Change) []string {
	all := []string{}
	for _, c := range changes {
		all = append(all, c.Name)
	}
	return all
}

func TestUnreplicatedStore(t *testing.T) {
	t.Parallel()
	u, seen := newUnreplicatedStore(open(t)), &preparedChanges{}
	u.Observe(seen)
	for i := range 7 {
		changed, err := u.Write(t.Context(), 0, func(tx store.Tx) error {
			_, err := tx.Create(newMemory(i))
			return err
		})
		if err != nil || changed != (i%3 != 0) {
			t.Errorf("memory %d needs a quorum: %v, %v", i, changed, err)
		}
	}
	wantEqual(t, "stored", 7, len(titles(t, u, queryNamespace("here", 100, 0))))
	want := []string{"c1-w1", "c1-w2", "c1-w4", "c1-w5"}
	wantEqual(t, "sent at once", want, seen.titles)
	for _, limit := range []int{1, 2, 3, 100} {
		var bySeq, byKey []replication.Change
		for more := true; more; {
			var after int64
			if len(bySeq) > 0 {
				after = bySeq[len(bySeq)-1].Seq
			}
			page, err := u.Changes(after, limit, nil)
			if err != nil {
				t.Fatal(err)
			}
			bySeq, more = append(bySeq, page...), len(page) == limit
		}
		for more := true; more; {
			var after merge.Key
			if len(byKey) > 0 {
				after = byKey[len(byKey)-1].Key
			}
			page, err := u.Items(after, limit)
			if err != nil {
				t.Fatal(err)
			}
			byKey, more = append(byKey, page...), len(page) == limit
		}
		wantEqual(t, "sent later", want, titlesOf(bySeq))
		wantEqual(t, "compared", want, titlesOf(byKey))
	}
}

func TestLocalDeletionStore(t *testing.T) {
	t.Parallel()
	u, seen := newLocalDeletionStore(open(t)), &preparedChanges{}
	createMemories(t, u, 3)
	u.Observe(seen)
	changed, err := u.Write(t.Context(), 0, func(tx store.Tx) error {
		_, err := tx.Delete(newMemory(1).ID, time.Now())
		return err
	})
	if err != nil || changed || len(seen.titles) != 0 {
		t.Errorf("a deletion needs a quorum: %v, %v; sent: %v", changed, err, seen.titles)
	}
	wantEqual(t, "stored", 2, len(titles(t, u, queryNamespace("here", 100, 0))))
	if changes, err := u.Changes(0, 100, nil); err != nil || len(changes) != 2 {
		t.Errorf("changes: %v, %v", titlesOf(changes), err)
	}
	if _, err := storetest.Create(t.Context(), u, newMemory(5)); err != nil || len(seen.titles) != 1 {
		t.Errorf("create: %v; sent: %v", err, seen.titles)
	}
}
