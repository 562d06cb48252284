//go:build integration

package migrate_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/migrate"
	"chaosctl/server/internal/store"
	"chaosctl/test/support/needs"
)

func change(t *testing.T, open func(*testing.T) store.Store, do func(store.Tx) error) {
	t.Helper()
	s := open(t)
	defer closeStore(t, s)
	write(t, s, do)
}

func write(t *testing.T, s store.Store, do func(store.Tx) error) {
	t.Helper()
	if _, err := s.Write(t.Context(), 0, do); err != nil {
		t.Fatal(err)
	}
}

const expiredID = "expired"

// storeExpired stores a memory that has expired, and that is the standard of its namespace.
func storeExpired(tx store.Tx) error {
	past := "2026-01-01T00:00:00Z"
	_, err := tx.Create(memory.Memory{
		ID: expiredID, Tier: memory.TierShort, Namespace: "n", Title: "title", Content: "text", Priority: 5, Confidence: 1, Source: memory.SourceAPI,
		CreatedAt: past, UpdatedAt: past, ExpiresAt: &past, Metadata: []byte("{}"),
	})
	return cmp.Or(err, tx.PutRecord(memory.Standard{Namespace: "n", StandardID: expiredID}.Record(1)))
}

// collections are the ways in which a server removes expired memories.
func collections() map[string]func(store.Tx) error {
	clearStandard := func(tx store.Tx) error {
		return tx.PutRecord(memory.Standard{Namespace: "n", StandardID: expiredID}.Record(1).AsDeleted(time.Now().UnixNano()))
	}
	return map[string]func(store.Tx) error{
		"": func(store.Tx) error { return nil },
		"archive": func(tx store.Tx) error {
			return cmp.Or(tx.Archive(expiredID, memory.ArchiveReasonExpired, time.Now()), clearStandard(tx))
		},
		"delete": func(tx store.Tx) error { return cmp.Or(tx.Expire(expiredID, time.Now()), clearStandard(tx)) },
	}
}

// TestVerifyAfterExpiry removes an expired memory on any side. That is no difference unless the destination lacks what the source has
// in its archive.
func TestVerifyAfterExpiry(t *testing.T) {
	t.Parallel()
	for here, collectHere := range collections() {
		for there, collectThere := range collections() {
			from, to := file(t, "from.db"), file(t, "to.db")
			openFrom := func(t *testing.T) store.Store { t.Helper(); return openFile(t, from) }
			openTo := func(t *testing.T) store.Store { t.Helper(); return openFile(t, to) }
			change(t, openFrom, storeExpired)
			run(t, migrate.Options{From: from, To: to, Verify: true})
			change(t, openTo, collectThere)
			change(t, openFrom, collectHere)
			want := int64(0)
			if here == "archive" && there == "delete" {
				want = 1
			}
			r, err := migrate.Run(t.Context(), migrate.Options{From: from, To: to, Batch: 10, Verify: true, DryRun: true})
			if err != nil || *r.Differences != want {
				t.Errorf("after %q in the source and %q in the destination: %q, %v, want %d differences", here, there, r.Errors, err, want)
			}
			run(t, migrate.Options{From: from, To: to, Verify: true})
		}
	}
}

// TestVerifyOriginalAfterExpiry is TestVerifyAfterExpiry for a file of ai-memory 0.6.0, which leaves no trace of the memory.
func TestVerifyOriginalAfterExpiry(t *testing.T) {
	t.Parallel()
	for there, collect := range collections() {
		from, to := newOriginal(t, `INSERT INTO memories (id, tier, namespace, title, content, created_at, updated_at, expires_at)
			VALUES ('expired', 'short', 'n', 'title', 'text', '2026-01-01T00:00:00Z', '2026-01-01T00:00:00Z', '2026-01-02T00:00:00Z');
			INSERT INTO namespace_meta VALUES ('n', 'expired', NULL, '2026-01-01T00:00:00Z')`), file(t, "to.db")
		run(t, migrate.Options{From: from, To: to, Verify: true})
		change(t, func(t *testing.T) store.Store { t.Helper(); return openFile(t, to) }, collect)
		verify := func() {
			t.Helper()
			run(t, migrate.Options{From: from, To: to, Verify: true, DryRun: there != "delete"})
			run(t, migrate.Options{From: from, To: to, Verify: true})
		}
		verify()
		execute(t, from, `INSERT INTO archived_memories (id, tier, namespace, title, content, created_at, updated_at, expires_at, archived_at)
			SELECT id, tier, namespace, title, content, created_at, updated_at, expires_at, '2026-01-03T00:00:00Z' FROM memories;
			DELETE FROM memories`)
		verify()
	}
}

// TestVerifyFindsLosses removes or changes what expiry does not.
func TestVerifyFindsLosses(t *testing.T) {
	t.Parallel()
	from, to := file(t, "from.db"), file(t, "to.db")
	openTo := func(t *testing.T) store.Store { t.Helper(); return openFile(t, to) }
	fill(t, from, 10) // id-0001 is in the archive, and id-0005 expires later
	run(t, migrate.Options{From: from, To: to, Verify: true})
	change(t, openTo, func(tx store.Tx) error {
		archived, err := tx.Record(memory.KindArchived, "id-0001")
		return cmp.Or(err, tx.PutRecord(archived.AsDeleted(time.Now().UnixNano())), tx.Expire("id-0005", time.Now()))
	})
	r, err := migrate.Run(t.Context(), migrate.Options{From: from, To: to, Batch: 10, Verify: true, DryRun: true})
	if err != nil || *r.Differences != 2 {
		t.Errorf("differences: %q, %v, want 2", r.Errors, err)
	}
}

// TestVerifyWhileSourceChanges writes to the source after the migration has begun to read it.
func TestVerifyWhileSourceChanges(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	full := file(t, "full.db")
	fill(t, full, 100)
	for from, open := range destinations(t) {
		run(t, migrate.Options{From: full, To: from})
		server, isChanged := open(t), false
		run(t, migrate.Options{From: from, To: file(t, "to.db"), Batch: 10, Verify: true, Progress: func(int64, int64) {
			if isChanged {
				return
			}
			isChanged = true
			write(t, server, func(tx store.Tx) error {
				title, content := "another title", "another content"
				_, renamed := tx.Update("id-0002", memory.Patch{Title: &title}, time.Now())
				_, updated := tx.Update("id-0098", memory.Patch{Content: &content}, time.Now())
				_, deleted := tx.Delete("id-0003", time.Now())
				return cmp.Or(renamed, updated, deleted, storeExpired(tx))
			})
		}})
		closeStore(t, server)
	}
}

// TestVerifyNamesField changes one field in the destination. Some exist only there.
func TestVerifyNamesField(t *testing.T) {
	t.Parallel()
	from := newOriginal(t, sixMemories)
	for field, value := range map[string]string{
		"expires_at": "2099-01-01T00:00:00Z", "last_accessed_at": "2026-01-02T00:00:00Z", "source": "user", "priority": "7",
	} {
		to := file(t, "to.db")
		run(t, migrate.Options{From: from, To: to})
		execute(t, to, fmt.Sprintf("UPDATE memories SET %s = '%s' WHERE id = 'same'", field, value))
		r, err := migrate.Run(t.Context(), migrate.Options{From: from, To: to, Batch: 10, Verify: true, DryRun: true})
		if err != nil || !slices.Equal(r.Errors, []string{`memory same "title of same" in "n" differs: ` + field}) {
			t.Errorf("%s: %s, %v", field, strings.Join(r.Errors, "\n"), err)
		}
	}
}
