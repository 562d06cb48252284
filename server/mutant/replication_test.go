//go:build integration

package main

import (
	"testing"

	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
)

func newItems(numbers ...int) []merge.Item {
	var all []merge.Item
	for _, n := range numbers {
		m := newMemory(n)
		all = append(all, merge.Item{
			Key: merge.Key{Namespace: m.Namespace, Name: m.Title}, Life: 1, ID: m.ID, Memory: &m, Origin: merge.Origin{Epoch: 1, Seq: int64(n + 1)},
		})
	}
	return all
}

func TestRejectingTx(t *testing.T) {
	t.Parallel()
	r := peerTxStore{open(t), func(tx replication.Tx) replication.Tx { return rejectingTx{tx} }}
	err := r.Update(func(tx replication.Tx) error {
		for _, item := range newItems(0, 1, 2, 3) {
			if _, err := merge.Apply(tx, item); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	wantEqual(t, "stored", 2, len(titles(t, r, queryNamespace("here", 100, 0))))
}

func TestIgnoreRefusals(t *testing.T) {
	t.Parallel()
	items := newItems(1)
	got := ignoreRefusals(0, &replication.Ack{Number: 3, Superseded: items, Quarantined: []merge.Key{items[0].Key}})
	wantEqual(t, "acknowledgement", replication.Message(&replication.Ack{Number: 3}), got)
}

func TestDropSome(t *testing.T) {
	t.Parallel()
	sent := &replication.Changes{Number: 3, Items: newItems(4, 5, 6, 15)}
	for peer, want := range [][]string{{"c1-w4", "c1-w6"}, {"c1-w4", "c1-w5", "c1-w15"}} {
		got := []string{}
		for _, item := range dropSome(peer, sent).(*replication.Changes).Items {
			got = append(got, item.Name)
		}
		wantEqual(t, "sent", want, got)
	}
	if len(sent.Items) != 4 {
		t.Error("the message for the other peers changed")
	}
	compare := dropSome(0, &replication.Compare{Items: make([]replication.Summary, 3)})
	wantEqual(t, "comparison", replication.Message(&replication.Compare{}), compare)
}
