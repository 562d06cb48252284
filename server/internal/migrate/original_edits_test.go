//go:build integration

package migrate_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/migrate"
	"chaosctl/server/internal/store"
	"chaosctl/server/internal/store/postgres"
	testserver "chaosctl/test/support/postgres"
)

// destinations returns an empty database of each kind, and a function that opens it.
func destinations(t *testing.T) map[string]func(*testing.T) store.Store {
	t.Helper()
	sqliteURL, postgresURL := file(t, "to.db"), testserver.Start(t).NewDatabase(t, "to")
	return map[string]func(*testing.T) store.Store{
		sqliteURL: func(t *testing.T) store.Store { t.Helper(); return openFile(t, sqliteURL) },
		postgresURL: func(t *testing.T) store.Store {
			t.Helper()
			s, err := postgres.Open(t.Context(), postgresURL, postgres.Options{})
			if err != nil {
				t.Fatal(err)
			}
			return s
		},
	}
}

func get(t *testing.T, open func(*testing.T) store.Store, id string) memory.Memory {
	t.Helper()
	s := open(t)
	defer closeStore(t, s)
	m, err := s.Get(t.Context(), id)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// TestRepeatAfterEdits repeats a migration after clients of the old server changed all fields of a memory, also to lower values. Then a
// client of the new server changes some, and they stay.
func TestRepeatAfterEdits(t *testing.T) {
	t.Parallel()
	for to, open := range destinations(t) {
		from := newOriginal(t, `INSERT INTO memories (id, tier, namespace, title, content, tags, priority, source, created_at, updated_at, expires_at)
			VALUES ('a', 'mid', 'n', 'title', 'z', '["z"]', 9, 'user', '2026-04-20T12:00:00+00:00', '2026-04-20T12:00:00+00:00', '2099-02-01T00:00:00+00:00')`)
		run(t, migrate.Options{From: from, To: to, Verify: true})
		execute(t, from, `UPDATE memories SET content = 'a', tags = '["a"]', priority = 1, confidence = 0.1, source = 'api', metadata = '{"x":1}',
			updated_at = '2026-04-21T12:00:00+00:00', expires_at = '2099-01-01T00:00:00+00:00'`)
		for range 2 {
			run(t, migrate.Options{From: from, To: to, Verify: true})
		}
		s := open(t)
		_, err := s.Write(t.Context(), 0, func(tx store.Tx) error {
			later, priority := "later", int32(3)
			_, err := tx.Update("a", memory.Patch{Content: &later, Priority: &priority}, time.Now())
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		closeStore(t, s)
		want := get(t, open, "a")
		execute(t, from, `UPDATE memories SET content = 'b', priority = 8, confidence = 0.2, updated_at = '2026-04-22T12:00:00+00:00'`)
		for range 2 {
			run(t, migrate.Options{From: from, To: to})
		}
		want.Confidence = 0.2
		if diff := cmp.Diff(want, get(t, open, "a")); diff != "" || want.Content != "later" || want.Priority != 3 {
			t.Errorf("%s (-want +got):\n%s", migrate.Redact(to), diff)
		}
	}
}

// TestRepeatAfterReplacement repeats a migration after memories were deleted without a trace, and others got their titles: one that was
// stored later, a chat that was imported again, and an older memory that was renamed.
func TestRepeatAfterReplacement(t *testing.T) {
	t.Parallel()
	for to, open := range destinations(t) {
		from := newOriginal(t, `INSERT INTO memories (id, tier, namespace, title, content, metadata, priority, created_at, updated_at)
			SELECT value, 'long', 'n', 'title of ' || value, 'old', '{"agent_id":"ai:old"}', 9, '2026-01-02T00:00:00+00:00', '2026-01-02T00:00:00+00:00'
				FROM json_each('["stored", "mined", "covered"]')
			UNION ALL SELECT 'renamed', 'long', 'n', 'another title', 'text', '{}', 5, '2026-01-01T00:00:00+00:00', '2026-01-01T00:00:00+00:00'`)
		run(t, migrate.Options{From: from, To: to})
		execute(t, from, `DELETE FROM memories WHERE id <> 'renamed';
			INSERT INTO memories (id, tier, namespace, title, content, metadata, created_at, updated_at) VALUES
				('z-stored', 'short', 'n', 'title of stored', 'new', '{"agent_id":"ai:new"}', '2026-01-03T00:00:00+00:00', '2026-01-03T00:00:00+00:00'),
				('z-mined', 'short', 'n', 'title of mined', 'new', '{"agent_id":"ai:new"}', '2026-01-02T00:00:00+00:00', '2026-01-03T00:00:00+00:00');
			UPDATE memories SET title = 'title of covered', updated_at = '2026-01-03T00:00:00+00:00' WHERE id = 'renamed'`)
		for range 2 {
			run(t, migrate.Options{From: from, To: to, Verify: true}) // it compares all fields
		}
		s := open(t)
		_, err := s.Get(t.Context(), "stored")
		if n, countErr := s.CountMemories(t.Context()); err == nil || countErr != nil || n != 3 {
			t.Errorf("%s: %d memories, %v, want 3, and no deleted one", migrate.Redact(to), n, countErr)
		}
		closeStore(t, s)
	}
}

// TestRepeatAfterRecall repeats a migration after recalls, which change a memory but not always its updated_at.
func TestRepeatAfterRecall(t *testing.T) {
	t.Parallel()
	from, to := newOriginal(t, `INSERT INTO memories (id, tier, namespace, title, content, created_at, updated_at, expires_at) VALUES
		('recalled', 'mid', 'n', 'recalled', 'text', '2026-01-01T00:00:00+00:00', '2026-01-01T00:00:00+00:00', '2099-01-08T00:00:00+00:00'),
		('promoted', 'mid', 'n', 'promoted', 'text', 'the date of a chat', '2026-01-01T00:00:00+00:00', '2099-01-08T00:00:00+00:00')`), file(t, "to.db")
	run(t, migrate.Options{From: from, To: to, Verify: true})
	execute(t, from, `UPDATE memories SET access_count = 10, last_accessed_at = '2026-01-02T00:00:00+00:00', priority = 6;
		UPDATE memories SET expires_at = '2099-01-03T00:00:00+00:00' WHERE id = 'recalled';
		UPDATE memories SET tier = 'long', expires_at = NULL, updated_at = '2026-01-02T00:00:00+00:00' WHERE id = 'promoted'`)
	run(t, migrate.Options{From: from, To: to, Verify: true})
	open := func(t *testing.T) store.Store { t.Helper(); return openFile(t, to) }
	recalled, promoted := get(t, open, "recalled"), get(t, open, "promoted")
	if recalled.Priority != 6 || recalled.AccessCount != 10 || promoted.Tier != memory.TierLong || promoted.ExpiresAt != nil {
		t.Errorf("recalled: %+v\npromoted: %+v", recalled, promoted)
	}
}
