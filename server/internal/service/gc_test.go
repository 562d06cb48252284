package service_test

import (
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/service"
	"chaosctl/server/internal/store"
)

// clusterClock is a replication whose clock is not reliable at first.
type clusterClock struct {
	fakeReplication
	isReliable atomic.Bool
	reads      atomic.Int32
}

func (c *clusterClock) Now() (time.Time, bool) {
	defer c.reads.Add(1)
	return time.Now(), c.isReliable.Load()
}

// TestExpiredBeforeClockIsReliable checks a node that has just started. It receives the archived copy of an expired memory
// before it knows the time of the cluster.
func TestExpiredBeforeClockIsReliable(t *testing.T) {
	t.Parallel()
	clock := &clusterClock{}
	a, b := newNode(t), newNodeWith(t, clock)
	past := "2026-02-01T00:00:00+00:00"
	seed(t, a.Service, testMemory("old", func(m *memory.Memory) { m.ExpiresAt = &past }))
	a.sendTo(t, b)
	if gc, err := a.RunGC(t.Context()); err != nil || gc.Count != 1 {
		t.Fatalf("garbage collection removed %d memories: %v", gc.Count, err)
	}
	a.sendTo(t, b)
	await(t, "the node reads the clock", func() bool { return clock.reads.Load() > 0 })
	if n := countMemories(t, b.Service); n != 1 {
		t.Errorf("%d memories without a reliable clock, want 1", n)
	}
	clock.isReliable.Store(true)
	await(t, "the node removes the expired memory", func() bool { return countMemories(t, b.Service) == 0 })
	if got := archivedIDs(t, b.Service); !slices.Equal(got, []string{"old"}) {
		t.Errorf("archived %v, want the expired memory", got)
	}
}

// TestExpiryAfterWrongClock checks a node whose clock was ahead when it wrote something. Its hybrid clock then stays ahead.
func TestExpiryAfterWrongClock(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 5, 6, 0, 0, 0, 0, time.UTC)
	options := service.DefaultOptions()
	options.ArchiveMaxDays = 3
	s, _ := newServiceWith(t, &fakeReplication{}, func() time.Time { return now }, options)
	create(t, s, func(d *service.Draft) { d.Title = "early" })
	now = now.AddDate(0, 0, -5)

	in := func(d time.Duration) *string { return new(memory.FormatTime(now.Add(d))) }
	seed(t, s,
		testMemory("live", func(m *memory.Memory) { m.ExpiresAt = in(time.Hour) }),
		testMemory("expired", func(m *memory.Memory) { m.ExpiresAt = in(-time.Hour) }))
	if n, err := s.PreviewGC(t.Context()); err != nil || n != 1 {
		t.Errorf("%d memories to remove (%v), want 1", n, err)
	}
	if gc, err := s.RunGC(t.Context()); err != nil || gc.Count != 1 {
		t.Errorf("removed %d memories (%v), want 1", gc.Count, err)
	}
	if got, want := exportedTitles(t, s), []string{"title live", "early"}; !slices.Equal(got, want) {
		t.Errorf("exported %v, want %v", got, want)
	}

	ttl := int64(3600)
	for name, change := range map[string]func(*service.Draft){
		"ttl":    func(d *service.Draft) { d.TTLSecs = &ttl },
		"expiry": func(d *service.Draft) { d.ExpiresAt = in(time.Hour) },
	} {
		created := create(t, s, func(d *service.Draft) {
			d.Title = name
			change(d)
		})
		if got := getMemory(t, s, created.ID).ExpiresAt; got == nil || *got != *in(time.Hour) {
			t.Errorf("%s: expires at %v, want %s", name, got, *in(time.Hour))
		}
	}

	if done, err := s.PurgeArchive(t.Context(), new(int64(3))); err != nil || done.Count != 0 {
		t.Errorf("purged %d memories (%v) that have just been archived", done.Count, err)
	}
	now = now.AddDate(0, 0, 10) // later than the wrong clock
	if _, purged, err := s.Maintain(t.Context()); err != nil || purged != 1 {
		t.Errorf("purged %d memories (%v), want 1", purged, err)
	}
}

// TestExpiredTooEarly checks that a node with a wrong clock gets the memories back that it removed.
func TestExpiredTooEarly(t *testing.T) {
	t.Parallel()
	a, b := newNode(t), newNode(t)
	seed(t, a.Service, testMemory("live", func(m *memory.Memory) { m.ExpiresAt = new(memory.FormatTime(time.Now().Add(time.Hour))) }))
	a.sendTo(t, b)
	_, err := b.store.Write(t.Context(), 0, func(tx store.Tx) error {
		return tx.Archive("live", memory.ArchiveReasonExpired, time.Now().AddDate(0, 0, 5))
	})
	if err != nil || countMemories(t, b.Service) != 0 {
		t.Fatalf("%d memories left: %v", countMemories(t, b.Service), err)
	}
	sent := a.changes(t)
	b.sendTo(t, a)
	var resent []replication.Change
	await(t, "the other node sends the memory again", func() bool {
		resent = slices.DeleteFunc(a.changes(t), func(c replication.Change) bool { return c.Kind != "" || c.Seq <= sent[len(sent)-1].Seq })
		return len(resent) > 0
	})
	b.merge(t, resent)
	if got, want := getMemory(t, b.Service, "live"), getMemory(t, a.Service, "live"); !memory.Equal(got, want) {
		t.Errorf("got back %+v, want %+v", got, want)
	}
	if got := archivedIDs(t, b.Service); len(got) != 0 {
		t.Errorf("archived %v, want nothing", got)
	}
}

// TestExpiryIsLeftToServers checks a command-line tool, which does not know the time of the cluster.
func TestExpiryIsLeftToServers(t *testing.T) {
	t.Parallel()
	options := service.DefaultOptions()
	options.LeaveExpiryToServers = true
	s, database := newServiceWith(t, nil, time.Now, options)
	collect := func(title string, want int) {
		t.Helper()
		seed(t, s, testMemory(title, func(m *memory.Memory) { m.ExpiresAt = new("2026-02-01T00:00:00Z") }))
		preview, err := s.PreviewGC(t.Context())
		if err != nil || preview != want {
			t.Errorf("%d memories to remove (%v), want %d", preview, err, want)
		}
		if gc, err := s.RunGC(t.Context()); err != nil || gc.Count != want {
			t.Errorf("removed %d memories (%v), want %d", gc.Count, err, want)
		}
	}
	collect("alone", 1)
	if err := database.Update(func(tx replication.Tx) error { return tx.SetCursor(replication.Cursor{Epoch: 1}) }); err != nil {
		t.Fatal(err)
	}
	collect("in-a-cluster", 0)
	if got, want := exportedTitles(t, s), []string{"title in-a-cluster"}; !slices.Equal(got, want) {
		t.Errorf("exported %v, want %v", got, want)
	}
	if _, err := s.PurgeArchive(t.Context(), new(int64(1))); !errors.Is(err, service.ErrNoClusterTime) {
		t.Errorf("purging by age: %v", err)
	}
	if done, err := s.PurgeArchive(t.Context(), nil); err != nil || done.Count != 1 {
		t.Errorf("purged %d memories (%v), want 1", done.Count, err)
	}
}

func exportedTitles(t *testing.T, s *service.Service) (titles []string) {
	t.Helper()
	export, err := s.Export(t.Context())
	if err == nil {
		err = export.EachMemory(t.Context(), func(m memory.Memory) error {
			titles = append(titles, m.Title)
			return nil
		})
	}
	if err != nil {
		t.Fatal(err)
	}
	return titles
}

func await(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !holds(); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("timeout: %s", what)
		}
	}
}
