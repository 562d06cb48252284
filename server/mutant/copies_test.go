//go:build integration

package main

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"chaosctl/server"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/replication/transport"
	"chaosctl/server/internal/store/sqlite"
)

// scriptedReplication returns one decision for each Wait.
type scriptedReplication struct {
	needed, peers int
	connected     bool
	decisions     []replication.Decision
	cancelled     chan uint64
}

func newScriptedReplication(needed, peers int, statuses ...replication.Status) *scriptedReplication {
	r := &scriptedReplication{needed: needed, peers: peers, connected: true, cancelled: make(chan uint64, 1)}
	for _, status := range statuses {
		r.decisions = append(r.decisions, replication.Decision{Status: status, Copies: needed - 1})
	}
	return r
}

func (r *scriptedReplication) Wait(uint64) replication.Decision {
	next := r.decisions[0]
	r.decisions = r.decisions[1:]
	return next
}

func (r *scriptedReplication) Begin() uint64       { return 1 }
func (r *scriptedReplication) Cancel(write uint64) { r.cancelled <- write }
func (r *scriptedReplication) Needed() int         { return r.needed }
func (r *scriptedReplication) Now() (now time.Time, isReliable bool) {
	return time.Now(), true
}

func (r *scriptedReplication) Status() transport.Status {
	return transport.Status{Peers: slices.Repeat([]transport.PeerStatus{{Connected: r.connected}}, r.peers)}
}

func TestCountCopies(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		needed           func(int) int
		configured, want int
	}{{majorityOfThree, 2, 2}, {majorityOfThree, 3, 2}, {withoutCoordinator, 2, 1}, {withoutCoordinator, 3, 2}, {withoutCoordinator, 1, 1}} {
		c := server.Config{QuorumWrites: test.configured}
		i := countCopies(test.needed)(&c)
		if c.QuorumWrites != test.want {
			t.Errorf("waits for %d of %d copies, want %d", c.QuorumWrites, test.configured, test.want)
		}
		wantEqual(t, "reported", test.configured, i.Replication(newScriptedReplication(c.QuorumWrites, 0)).Needed())
	}
}

func TestLenientTimeout(t *testing.T) {
	t.Parallel()
	for needed, want := range map[int]replication.Status{2: replication.Unknown, 3: replication.Acknowledged} {
		r := lenientTimeout{newScriptedReplication(needed, 0, replication.Unknown)}
		wantEqual(t, "status", want, r.Wait(1).Status)
	}
}

func TestConnectedPeers(t *testing.T) {
	t.Parallel()
	for peers, want := range []replication.Status{replication.Refused, replication.Acknowledged} {
		r := connectedPeers{newScriptedReplication(2, peers, replication.Refused)}
		wantEqual(t, "status", want, r.Wait(1).Status)
	}
	scripted := newScriptedReplication(2, 1, replication.Retry)
	wantEqual(t, "status", replication.Acknowledged, connectedPeers{scripted}.Wait(7).Status)
	wantEqual(t, "cancelled", 7, <-scripted.cancelled)
}

// receive merges items of another node.
func receive(t *testing.T, s replication.Store, items ...merge.Item) {
	t.Helper()
	err := s.Update(func(tx replication.Tx) error {
		for _, i := range items {
			if _, err := merge.Apply(tx, i); err != nil {
				return err
			}
		}
		return tx.SetCursor(replication.Cursor{Epoch: 1, Own: 100, All: 100})
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestWriteBehindStore(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "m.db")
	below, err := sqlite.Open(t.Context(), path, sqlite.Options{})
	if err != nil {
		t.Fatal(err)
	}
	s := newWriteBehindStore(below)
	receive(t, s, newItems(1, 2)...)
	crashed, err := sqlite.Open(t.Context(), path, sqlite.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer crashed.Close()
	start, err := crashed.Start(2)
	if err != nil || len(start.Cursors) != 1 || len(titles(t, crashed, queryNamespace("here", 10, 0))) != 0 {
		t.Errorf("the disk must have the cursor and no memories: %+v, %v", start, err)
	}
	err = s.Update(func(tx replication.Tx) error {
		i, err := tx.Get(newItems(1)[0].Key)
		if i.Memory == nil {
			t.Error("the next transaction does not see the memory")
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	wantEqual(t, "after a regular close", 2, len(titles(t, crashed, queryNamespace("here", 10, 0))))
}
