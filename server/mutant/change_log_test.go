//go:build integration

package main

import (
	"testing"
	"time"

	"chaosctl/server"
	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/store"
)

// startLog returns a store whose change log has n changes of this run, and the interceptors of the mutant.
func startLog(t *testing.T, breaks intercept, n int) (store.Store, server.Interceptors) {
	t.Helper()
	i := breaks(&server.Config{})
	s := i.Store(open(t))
	if _, err := s.Start(7); err != nil {
		t.Fatal(err)
	}
	s.Observe(&preparedChanges{})
	createMemories(t, s, n)
	return s, i
}

// position returns how far a peer that has nothing seems to be.
func position(i server.Interceptors, epoch uint64) replication.Cursor {
	for _, c := range i.Receive(0, &replication.Welcome{}).(*replication.Welcome).Cursors {
		if c.Epoch == epoch {
			return c
		}
	}
	return replication.Cursor{}
}

func TestSkipOldLog(t *testing.T) {
	t.Parallel()
	s, i := startLog(t, inWelcome(skipOldLog), 3)
	wantEqual(t, "before a restart", replication.Cursor{}, position(i, 7))
	if _, err := s.Start(8); err != nil {
		t.Fatal(err)
	}
	wantEqual(t, "after a restart", replication.Cursor{Epoch: 8, Own: 3, All: 3}, position(i, 8))
	wantEqual(t, "comparison", replication.Message(&replication.Compare{}), i.Send(0, &replication.Compare{Items: make([]replication.Summary, 1)}))
}

func TestOverflowBacklog(t *testing.T) {
	t.Parallel()
	_, i := startLog(t, inWelcome(overflowBacklog), maxBacklog+5)
	wantEqual(t, "position", replication.Cursor{Epoch: 7, Own: 5, All: 5}, position(i, 7))
}

func TestForgetAbsent(t *testing.T) {
	t.Parallel()
	_, i := startLog(t, inWelcome(forgetAbsent), 3)
	wantEqual(t, "first connection", replication.Cursor{}, position(i, 7))
	wantEqual(t, "short absence", replication.Cursor{}, position(i, 7))
	time.Sleep(maxAbsence + time.Millisecond)
	wantEqual(t, "long absence", replication.Cursor{Epoch: 7, Own: 3, All: 3}, position(i, 7))
}
