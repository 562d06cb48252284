//go:build integration

package migrate_test

import (
	"cmp"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"zombiezen.com/go/sqlite"
	"zombiezen.com/go/sqlite/sqlitex"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/migrate"
	"chaosctl/server/internal/store"
)

// newOriginal creates a file of ai-memory 0.6.0.
func newOriginal(t *testing.T, rows string) (url string) {
	t.Helper()
	url = file(t, "old.db")
	schema, err := os.ReadFile("../store/original/testdata/schema.sql")
	if err != nil {
		t.Fatal(err)
	}
	execute(t, url, string(schema)+rows)
	return url
}

func execute(t *testing.T, url, script string) {
	t.Helper()
	conn, err := sqlite.OpenConn(strings.TrimPrefix(url, "sqlite://"))
	if err != nil {
		t.Fatal(err)
	}
	if err := cmp.Or(sqlitex.ExecuteScript(conn, script, nil), conn.Close()); err != nil {
		t.Fatal(err)
	}
}

// TestOriginalFile copies a file of ai-memory 0.6.0, which cannot be the destination.
func TestOriginalFile(t *testing.T) {
	t.Parallel()
	to := file(t, "to.db")
	old := newOriginal(t, `
		INSERT INTO memories (id, tier, namespace, title, content, created_at, updated_at) VALUES
			('a', 'long', 'n', 'one', 'text', '2026-01-01T00:00:00+00:00', '2026-01-02T00:00:00+00:00'),
			('b', 'long', 'n', 'two', 'text', '2026-01-01T00:00:00+00:00', '2026-01-02T00:00:00+00:00');
		INSERT INTO memory_links VALUES ('a', 'b', 'related_to', '2026-01-01T00:00:00+00:00');`)
	for range 2 {
		if r := run(t, migrate.Options{From: old, To: to, Verify: true}); r.MemoriesWritten != 2 || r.OthersWritten != 1 || *r.Differences != 0 {
			t.Errorf("report = %+v", r)
		}
	}
	if _, err := migrate.Run(t.Context(), migrate.Options{From: to, To: old, Batch: 10}); err == nil || !strings.Contains(err.Error(), "schema 13") {
		t.Errorf("migrating into the old file: %v", err)
	}
}

// TestLargeOriginalFile reads large memories in more batches, because they must fit into memory.
func TestLargeOriginalFile(t *testing.T) {
	t.Parallel()
	from := newOriginal(t, `INSERT INTO memories (id, tier, namespace, title, content, created_at, updated_at)
		WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 300)
		SELECT n, 'long', 'n', 'title ' || n, hex(zeroblob(32768)), '2026-01-01T00:00:00Z', '2026-01-01T00:00:00Z' FROM numbers`)
	if r := run(t, migrate.Options{From: from, To: file(t, "to.db"), Batch: 1000, Verify: true}); r.MemoriesWritten != 300 || r.Batches < 4 {
		t.Errorf("report = %+v, want at least 4 batches for 19 MiB", r)
	}
}

const sixMemories = `
	INSERT INTO memories (id, tier, namespace, title, content, created_at, updated_at)
		SELECT value, 'long', 'n', 'title of ' || value, 'content of ' || value, '2026-01-01T00:00:00+00:00', '2026-01-02T00:00:00+00:00'
		FROM json_each('["archived", "renamed", "moved", "left", "right", "same"]');`

// changes does what the server of 0.6.0 does when clients forget, rename and move memories. The title of one is used again, by a
// memory that is older than the last change of the former one. Two exchange their titles.
const changes = `
	INSERT INTO archived_memories (id, tier, namespace, title, content, created_at, updated_at, archived_at, archive_reason)
		SELECT id, tier, namespace, title, content, created_at, updated_at, '2026-01-03T00:00:00+00:00', 'forget' FROM memories WHERE id = 'archived';
	DELETE FROM memories WHERE id = 'archived';
	UPDATE memories SET title = 'a new title', updated_at = '2026-01-05T00:00:00+00:00' WHERE id = 'renamed';
	INSERT INTO memories (id, tier, namespace, title, content, created_at, updated_at) VALUES
		('second', 'long', 'n', 'title of renamed', 'another', '2026-01-04T00:00:00+00:00', '2026-01-04T00:00:00+00:00'),
		('third', 'long', 'n', 'title of archived', 'another', '2026-01-04T00:00:00+00:00', '2026-01-04T00:00:00+00:00');
	UPDATE memories SET namespace = 'other', updated_at = '2026-01-03T00:00:00+00:00' WHERE id = 'moved';
	UPDATE memories SET title = 'between', updated_at = '2026-01-03T00:00:00+00:00' WHERE id = 'left';
	UPDATE memories SET title = 'title of left', updated_at = '2026-01-03T00:00:00+00:00' WHERE id = 'right';
	UPDATE memories SET title = 'title of right', updated_at = '2026-01-03T00:00:00+00:00' WHERE id = 'left';`

// contents returns what a database has: the live memories, and the ids in its archive.
func contents(t *testing.T, s store.Store) (live, archived []string) {
	t.Helper()
	records, err := s.Records(t.Context(), store.RecordQuery{Kind: memory.KindArchived})
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range records {
		archived = append(archived, r.Key)
	}
	for _, id := range []string{"archived", "renamed", "moved", "left", "right", "same", "second", "third"} {
		if m, err := s.Get(t.Context(), id); err == nil {
			live = append(live, m.ID+": "+m.Namespace+"/"+m.Title+": "+m.Content)
		}
	}
	if n, err := s.CountMemories(t.Context()); err != nil || n != int64(len(live)) {
		t.Errorf("%d memories, %v, want only %q", n, err, live)
	}
	return live, archived
}

// TestRepeatOriginalFile repeats a migration after clients of the old server changed memories.
func TestRepeatOriginalFile(t *testing.T) {
	t.Parallel()
	from, to := newOriginal(t, sixMemories), file(t, "to.db")
	run(t, migrate.Options{From: from, To: to})
	execute(t, from, changes)
	for range 2 {
		if r := run(t, migrate.Options{From: from, To: to, Batch: 2, Verify: true}); *r.Differences != 0 {
			t.Errorf("report = %+v", r)
		}
		s := openFile(t, to)
		live, archived := contents(t, s)
		want := []string{
			"renamed: n/a new title: content of renamed", "moved: other/title of moved: content of moved", "left: n/title of right: content of left",
			"right: n/title of left: content of right", "same: n/title of same: content of same", "second: n/title of renamed: another",
			"third: n/title of archived: another",
		}
		if !slices.Equal(live, want) || !slices.Equal(archived, []string{"archived"}) {
			t.Errorf("live: %q\nwant: %q\narchived: %q", live, want, archived)
		}
		closeStore(t, s)
	}
}

// TestRepeatKeepsLaterChanges repeats a migration after clients of both servers changed the same memories.
func TestRepeatKeepsLaterChanges(t *testing.T) {
	t.Parallel()
	from, to := newOriginal(t, sixMemories), file(t, "to.db")
	run(t, migrate.Options{From: from, To: to})
	s := openFile(t, to)
	_, err := s.Write(t.Context(), 0, func(tx store.Tx) error {
		later, title := "later", "a later title"
		_, archivedErr := tx.Update("archived", memory.Patch{Content: &later}, time.Now())
		_, renamedErr := tx.Update("renamed", memory.Patch{Content: &later}, time.Now())
		_, movedErr := tx.Update("moved", memory.Patch{Title: &title}, time.Now())
		return cmp.Or(archivedErr, renamedErr, movedErr)
	})
	if err != nil {
		t.Fatal(err)
	}
	closeStore(t, s)
	execute(t, from, changes+"DELETE FROM memories WHERE id = 'third'")
	for range 2 {
		run(t, migrate.Options{From: from, To: to})
		s = openFile(t, to)
		live, _ := contents(t, s)
		want := []string{
			"archived: n/title of archived: later", "renamed: n/a new title: later", "moved: n/a later title: content of moved",
			"left: n/title of right: content of left", "right: n/title of left: content of right", "same: n/title of same: content of same",
			"second: n/title of renamed: another",
		}
		if !slices.Equal(live, want) {
			t.Errorf("live: %q\nwant: %q", live, want)
		}
		closeStore(t, s)
	}
}
