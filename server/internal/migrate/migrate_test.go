//go:build integration

package migrate_test

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/migrate"
	"chaosctl/server/internal/store"
	"chaosctl/server/internal/store/sqlite"
)

const emoji = "👩‍👩‍👧‍👦 ünï\u202ecode"

// fill stores memories with unusual contents, and all kinds of other items.
func fill(t *testing.T, url string, memories int) {
	t.Helper()
	s := openFile(t, url)
	defer closeStore(t, s)
	at := time.Date(2026, 3, 1, 12, 0, 0, 123456789, time.FixedZone("", 5400))
	deep := strings.Repeat(`{"a":[`, 14) + "1" + strings.Repeat("]}", 14)
	tags := make([]string, memory.MaxTags)
	for i := range tags {
		tags[i] = fmt.Sprint("tag ", i)
	}
	_, err := s.Write(t.Context(), 0, func(tx store.Tx) error {
		for i := range memories {
			m := memory.Memory{
				ID: fmt.Sprintf("id-%04d", i), Tier: memory.TierLong, Namespace: fmt.Sprint("space-", i%3), Title: fmt.Sprintf("%s %04d", emoji, i),
				Content: "content", Tags: []string{}, Priority: int32(1 + i%10), Confidence: 0.1 + float64(i%9)/10, Source: memory.SourceAPI,
				AccessCount: int64(i), CreatedAt: at.Format(time.RFC3339Nano), UpdatedAt: at.Format(time.RFC3339Nano), Metadata: []byte("{}"),
			}
			switch i % 6 {
			case 1:
				m.Content = strings.Repeat("é", 32<<10)
			case 2:
				m.Tags = tags
			case 3:
				m.Metadata = []byte(`{"agent_id":"ann","deep":` + deep + `,"number":1e3,"text":"\u0000 \ufdd0"}`)
			case 4:
				m.Content = "\ufdd0 before \ufdd00 after"
			case 5:
				expires := memory.FormatTime(time.Now().Add(time.Hour))
				m.ExpiresAt, m.LastAccessedAt = &expires, &m.UpdatedAt
			}
			if _, err := tx.Create(m); err != nil {
				return err
			}
		}
		if _, err := tx.Delete("id-0000", at.Add(time.Hour)); err != nil {
			return err
		}
		return tx.Archive("id-0001", memory.ArchiveReasonExpired, at.Add(time.Hour))
	})
	if err != nil {
		t.Fatal(err)
	}
}

func openFile(t *testing.T, url string) store.Store {
	t.Helper()
	s, err := sqlite.Open(t.Context(), strings.TrimPrefix(url, "sqlite://"), sqlite.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func closeStore(t *testing.T, s store.Store) {
	t.Helper()
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

func run(t *testing.T, o migrate.Options) migrate.Report {
	t.Helper()
	o.Batch = cmp.Or(o.Batch, 64)
	r, err := migrate.Run(t.Context(), o)
	if err != nil || len(r.Errors) > 0 {
		t.Fatalf("%+v\n%v", r, err)
	}
	return r
}

// read returns all items of a file as text, in the order of their keys.
func read(t *testing.T, url string) (all []string) {
	t.Helper()
	s := openFile(t, url)
	defer closeStore(t, s)
	changes, err := s.Items(merge.Key{}, 1_000_000)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range changes {
		var text bytes.Buffer
		encoder := json.NewEncoder(&text)
		if err := encoder.Encode(c.Item); err != nil {
			t.Fatal(err)
		}
		all = append(all, text.String())
	}
	return all
}

func file(t *testing.T, name string) string { return "sqlite://" + filepath.Join(t.TempDir(), name) }

func TestRun(t *testing.T) {
	t.Parallel()
	from, to := file(t, "from.db"), file(t, "to.db")
	fill(t, from, 1000)
	for range 2 { // the second time, all exist
		r := run(t, migrate.Options{From: from, To: to, Verify: true})
		if r.MemoriesRead != 998 || r.MemoriesWritten != 998 || r.OthersWritten != 3 || *r.Differences != 0 {
			t.Errorf("report = %+v", r)
		}
	}
	if !slices.Equal(read(t, from), read(t, to)) {
		t.Error("the databases differ")
	}
}

func TestRunIntoUsedDatabase(t *testing.T) {
	t.Parallel()
	from, to := file(t, "from.db"), file(t, "to.db")
	fill(t, from, 100)
	run(t, migrate.Options{From: from, To: to, Namespace: "space-1"})
	s := openFile(t, to)
	_, err := s.Write(t.Context(), 0, func(tx store.Tx) error {
		content := "later"
		_, err := tx.Update("id-0004", memory.Patch{Content: &content}, time.Now())
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	closeStore(t, s)
	run(t, migrate.Options{From: from, To: to})
	s = openFile(t, to)
	defer closeStore(t, s)
	m, err := s.Get(t.Context(), "id-0004")
	if n, countErr := s.CountMemories(t.Context()); err != nil || countErr != nil || m.Content != "later" || n != 98 {
		t.Errorf("%d memories, %q, %v, %v: want 98 and the later content", n, m.Content, err, countErr)
	}
}

func TestNamespace(t *testing.T) {
	t.Parallel()
	from, to := file(t, "from.db"), file(t, "to.db")
	fill(t, from, 100)
	if r := run(t, migrate.Options{From: from, To: to, Namespace: "space-2", Verify: true}); r.MemoriesWritten != 33 || *r.Differences != 0 {
		t.Errorf("report = %+v, want 33 memories", r)
	}
}

// TestNamespaceWithPolicy copies a namespace whose policy is in a memory of another one.
func TestNamespaceWithPolicy(t *testing.T) {
	t.Parallel()
	from, to := file(t, "from.db"), file(t, "to.db")
	fill(t, from, 10)
	s := openFile(t, from)
	_, err := s.Write(t.Context(), 0, func(tx store.Tx) error {
		return cmp.Or(tx.PutRecord(memory.Standard{Namespace: "space-1", StandardID: "id-0005"}.Record(1)),
			tx.PutRecord(memory.Standard{Namespace: "space-0", StandardID: "id-0008"}.Record(1)))
	})
	if err != nil {
		t.Fatal(err)
	}
	closeStore(t, s)
	run(t, migrate.Options{From: from, To: to, Namespace: "space-1", Verify: true})
	s = openFile(t, to)
	defer closeStore(t, s)
	if m, err := s.Get(t.Context(), "id-0005"); err != nil || m.Namespace != "space-2" {
		t.Errorf("the memory with the policy: %+v, %v", m, err)
	}
	if _, err := s.Get(t.Context(), "id-0008"); err == nil {
		t.Error("the policy of another namespace was copied")
	}
}

func TestDryRun(t *testing.T) {
	t.Parallel()
	from, to := file(t, "from.db"), file(t, "to.db")
	fill(t, from, 10)
	if r := run(t, migrate.Options{From: from, To: to, DryRun: true}); r.MemoriesRead != 8 || r.MemoriesWritten != 0 || !r.DryRun {
		t.Errorf("report = %+v", r)
	}
	if _, err := os.Stat(strings.TrimPrefix(to, "sqlite://")); err == nil {
		t.Error("a dry run created the destination")
	}
}

// TestVerifyFindsDifferences changes the destination in three ways.
func TestVerifyFindsDifferences(t *testing.T) {
	t.Parallel()
	from, to := file(t, "from.db"), file(t, "to.db")
	fill(t, from, 20)
	run(t, migrate.Options{From: from, To: to})
	s := openFile(t, to)
	_, err := s.Write(t.Context(), 0, func(tx store.Tx) error {
		priority := int32(10)
		_, updateErr := tx.Update("id-0004", memory.Patch{Priority: &priority}, time.Now())
		_, deleteErr := tx.Delete("id-0005", time.Now())
		return cmp.Or(updateErr, deleteErr)
	})
	if err != nil {
		t.Fatal(err)
	}
	closeStore(t, s)
	r, err := migrate.Run(t.Context(), migrate.Options{From: from, To: to, Batch: 7, DryRun: true, Verify: true})
	if err != nil || *r.Differences != 2 || !strings.Contains(strings.Join(r.Errors, "\n"), `id-0004`) || !strings.Contains(strings.Join(r.Errors, "\n"), "differs: priority") {
		t.Errorf("report = %+v, %v", r, err)
	}
}

func TestRefusals(t *testing.T) {
	t.Parallel()
	from := file(t, "from.db")
	fill(t, from, 10)
	text := filepath.Join(t.TempDir(), "text.db")
	empty, link := filepath.Join(t.TempDir(), "empty.db"), filepath.Join(t.TempDir(), "link.db")
	if err := cmp.Or(os.WriteFile(text, []byte(strings.Repeat("no database ", 100)), 0o600), os.WriteFile(empty, nil, 0o600),
		os.Symlink(strings.TrimPrefix(from, "sqlite://"), link)); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct{ from, to, words string }{
		{"mysql://user:secret@host/db", from, "open source store: unrecognised store URL: mysql://user:xxxxx@host/db (expected sqlite:///path or postgres://...)"},
		{from, "db", "open destination store: unrecognised store URL: db "},
		{from, "postgres:ann:secret@h/x", "unrecognised store URL: … "},
		{from, "ann:secret@h/x", "unrecognised store URL: … "},
		{from, "host=h password=secret", "unrecognised store URL: … "},
		{from, "foo://h/x?password=secret", "unrecognised store URL: foo://h/x "},
		{from, "foo://ann:1/secret@h/x", "unrecognised store URL: … "},
		{from, from, "name another database"},
		{"postgres://ann:secret@127.0.0.1:1/db", from, "the server cannot be reached"},
		{from, "postgres://ann:secret@127.0.0.1:1/db", "the server cannot be reached"},
		{"sqlite:///missing/file.db", from, "no such file"},
		{from, "sqlite:///missing/file.db", "no such file"},
		{"sqlite://" + empty, from, "the file is empty"},
		{"sqlite://" + text, file(t, "to.db"), "not a database"},
		{from, "sqlite://" + text, "not a database"},
		{from, strings.Replace(from, "/from.db", "/./from.db", 1), "name another database"},
		{from, "sqlite://" + link, "name another database"},
	} {
		for _, dryRun := range []bool{false, true} {
			_, err := migrate.Run(t.Context(), migrate.Options{From: test.from, To: test.to, Batch: 10, DryRun: dryRun})
			if err == nil || !strings.Contains(err.Error(), test.words) || strings.Contains(err.Error(), "secret") || strings.Contains(err.Error(), "\n") {
				t.Errorf("from %s to %s, dry run %v: %v, want %q", test.from, test.to, dryRun, err, test.words)
			}
		}
	}
}

// TestCancelled stops a migration. Nothing of it remains, and it can be repeated.
func TestCancelled(t *testing.T) {
	t.Parallel()
	from, to := file(t, "from.db"), file(t, "to.db")
	fill(t, from, 500)
	ctx, cancel := context.WithCancel(t.Context())
	_, err := migrate.Run(ctx, migrate.Options{From: from, To: to, Batch: 10, Progress: func(done, _ int64) {
		if done > 100 {
			cancel()
		}
	}})
	if err == nil {
		t.Error("a cancelled migration succeeded")
	}
	if left, _ := filepath.Glob(strings.TrimPrefix(to, "sqlite://") + "*"); len(left) > 0 {
		t.Errorf("%v is left", left)
	}
	run(t, migrate.Options{From: from, To: to, Verify: true})
}
