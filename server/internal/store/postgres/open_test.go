//go:build integration

package postgres_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/store"
	"chaosctl/server/internal/store/postgres"
	"chaosctl/server/internal/store/storetest"
	testserver "chaosctl/test/support/postgres"
)

// TestServer tests what depends on the server. Its parts share one.
func TestServer(t *testing.T) {
	server := testserver.Start(t)
	t.Run("errors", func(t *testing.T) { testErrors(t, server) })
	t.Run("one process", func(t *testing.T) { testOneProcess(t, server.NewDatabase(t, "one_process")) })
	t.Run("lost connection", func(t *testing.T) { testLostConnection(t, server.NewDatabase(t, "lost_connection")) })
	t.Run("upgrade", func(t *testing.T) { testUpgrade(t, server.NewDatabase(t, "upgrade")) })
	t.Run("encoding", func(t *testing.T) { testEncoding(t, server) })
	t.Run("extension", func(t *testing.T) { testExtension(t, server.NewDatabase(t, "extension")) })
	t.Run("timeouts", func(t *testing.T) { testTimeouts(t, server.NewDatabase(t, "timeouts")) })
	t.Run("URL settings", func(t *testing.T) { testURLSettings(t, server.NewDatabase(t, "url_settings")) })
	t.Run("restart", func(t *testing.T) { testRestart(t, server) })
}

// waitFor polls a condition.
func waitFor(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !holds(); {
		if time.Now().After(deadline) {
			t.Fatalf("timeout: %s", what)
		}
		select {
		case <-time.After(2 * time.Millisecond):
		case <-t.Context().Done():
		}
	}
}

func testErrors(t *testing.T, server *testserver.Server) {
	const password = "s3cret"
	newer, foreign, readOnly := server.NewDatabase(t, "newer"), server.NewDatabase(t, "foreign"), server.NewDatabase(t, "read_only")
	open(t, newer).Close()
	testserver.Execute(t, newer, "UPDATE schema_version SET version = 99")
	testserver.Execute(t, foreign, "CREATE TABLE other (n integer)")
	testserver.Execute(t, readOnly, "ALTER DATABASE read_only SET default_transaction_read_only = on")
	testserver.Execute(t, foreign, "CREATE DATABASE latin ENCODING 'LATIN1' TEMPLATE template0")
	hba := ""
	conn, err := pgx.Connect(t.Context(), foreign)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(t.Context())
	if err := conn.QueryRow(t.Context(), "SHOW hba_file").Scan(&hba); err != nil {
		t.Fatal(err)
	}
	testserver.Execute(t, foreign, "CREATE ROLE locked LOGIN PASSWORD 'another'",
		"COPY (VALUES ('host all locked all scram-sha-256'), ('host all all all trust'), ('local all all trust')) TO '"+hba+"'", "SELECT pg_reload_conf()")
	as := func(databaseURL, user string) string { return strings.Replace(databaseURL, "postgres@", user+"@", 1) }
	for name, test := range map[string]struct{ url, want string }{
		"wrong password":       {as(foreign, "locked:"+password), "refuses the login"},
		"unreachable":          {"postgres://u:" + password + "@127.0.0.1:1/d", "start it, or correct the URL"},
		"missing database":     {server.URL("missing"), `database "missing" does not exist: create it`},
		"newer schema":         {newer, "supports only up to"},
		"another program":      {foreign, "tables of another program"},
		"read-only":            {readOnly, "is read-only"},
		"another encoding":     {server.URL("latin"), "createdb --encoding UTF8"},
		"invalid URL":          {"postgres://u:" + password + "/x@h/d", "invalid URL"},
		"invalid port":         {"postgres://u:" + password + "@h:port/d", "invalid URL"},
		"invalid setting":      {"postgres://u:" + password + "@h/d?sslmode=maybe", "sslmode"},
		"password as a number": {"postgres://u:12" + "#" + password + "@h/d", "invalid URL"},
	} {
		s, err := postgres.Open(t.Context(), test.url, postgres.Options{})
		if err == nil {
			s.Close()
			t.Errorf("%s: no error", name)
			continue
		}
		if text := err.Error(); !strings.Contains(text, test.want) || strings.Contains(text, password) || strings.Contains(text, "\n") {
			t.Errorf("%s: got %q, want one line with %q and without the password", name, text, test.want)
		}
	}
}

// testUpgrade opens a database with schema 4. Its indexes had whole titles, and its words no newer emoji.
func testUpgrade(t *testing.T, databaseURL string) {
	s := open(t, databaseURL)
	if err := errors.Join(create(t.Context(), s, "每天备份"), create(t.Context(), s, "🤖")); err != nil {
		t.Fatal(err)
	}
	s.Close()
	testserver.Execute(t, databaseURL, `DROP INDEX memories_title, deletions_title, aliases_title;
		CREATE UNIQUE INDEX memories_title ON memories (title, hashtextextended(namespace, 0));
		CREATE UNIQUE INDEX deletions_title ON deletions (title, hashtextextended(namespace, 0));
		CREATE INDEX aliases_title ON aliases (title);
		DROP TABLE undo_log;
		ALTER TABLE records DROP COLUMN details;
		ALTER TABLE node DROP COLUMN joined;
		UPDATE memories SET words = 'content';
		UPDATE schema_version SET version = 4`)
	s = open(t, databaseURL)
	defer s.Close()
	if err := s.CheckHealth(t.Context()); err != nil {
		t.Error(err)
	}
	if found, err := s.Search(t.Context(), store.SearchQuery{Text: "备份", Query: store.Query{Limit: 9}}); len(found) != 1 {
		t.Errorf("a Chinese word finds %v, %v", found, err)
	}
	r := rand.New(rand.NewPCG(1, 2))
	m := newMemory("a")
	for range 9000 {
		m.Title += string(0x2000 + rune(r.IntN(11)))
	}
	if _, err := storetest.Create(t.Context(), s, m); err != nil {
		t.Error(err)
	}
}

func testOneProcess(t *testing.T, databaseURL string) {
	first := open(t, databaseURL)
	if second, err := postgres.Open(t.Context(), databaseURL, postgres.Options{}); !errors.Is(err, postgres.ErrInUse) {
		t.Errorf("opened twice: %v, %v", second, err)
	}
	if err := first.Close(); err != nil {
		t.Fatal(err)
	}
	open(t, databaseURL).Close()
}

// epochs is a store.Observer that keeps the starts of epochs.
type epochs struct {
	mu     sync.Mutex
	starts []replication.Start
}

func (*epochs) Prepared([]replication.Change) {}

func (*epochs) Committed(int64) {}

func (e *epochs) Failed(s replication.Start) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.starts = append(e.starts, s)
}

func (e *epochs) last() (n int, s replication.Start) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(e.starts) == 0 {
		return 0, s
	}
	return len(e.starts), e.starts[len(e.starts)-1]
}

func newMemory(title string) memory.Memory {
	const at = "2026-01-01T00:00:00+00:00"
	return memory.Memory{
		ID: "id-" + title, Tier: memory.TierLong, Namespace: "n", Title: title, Content: "content", Tags: []string{}, Priority: 5, Confidence: 1,
		Source: memory.SourceAPI, Metadata: []byte("{}"), CreatedAt: at, UpdatedAt: at,
	}
}

func create(ctx context.Context, s *postgres.Store, title string) error {
	_, err := storetest.Create(ctx, s, newMemory(title))
	return err
}

// testLostConnection ends the connection of the writer while another process waits for its lock. The store must not write before
// it has the lock again.
func testLostConnection(t *testing.T, databaseURL string) {
	s := open(t, databaseURL)
	defer s.Close()
	observed := &epochs{}
	s.Observe(observed)
	if err := create(t.Context(), s, "before"); err != nil {
		t.Fatal(err)
	}
	const (
		lock         = "SELECT pg_advisory_lock(classid::integer, objid::integer) FROM pg_locks WHERE locktype = 'advisory' AND granted"
		endWriter    = "SELECT pg_terminate_backend(pid) FROM pg_locks WHERE locktype = 'advisory' AND granted"
		waitForOther = "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted"
	)
	other, err := pgx.Connect(t.Context(), databaseURL)
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close(t.Context())
	locked := make(chan error, 1)
	go func() {
		_, err := other.Exec(t.Context(), lock)
		locked <- err
	}()
	observer, err := pgx.Connect(t.Context(), databaseURL)
	if err != nil {
		t.Fatal(err)
	}
	defer observer.Close(t.Context())
	waitFor(t, "the other process waits for the lock", func() bool {
		waiting := 0
		if err := observer.QueryRow(t.Context(), waitForOther).Scan(&waiting); err != nil {
			t.Fatal(err)
		}
		return waiting > 0
	})
	if _, err := observer.Exec(t.Context(), endWriter); err != nil {
		t.Fatal(err)
	}
	if err := <-locked; err != nil {
		t.Fatal(err)
	}
	if err := create(t.Context(), s, "without the lock"); !errors.Is(err, postgres.ErrInUse) {
		t.Errorf("a write without the lock: %v, want ErrInUse", err)
	}
	if err := s.CheckHealth(t.Context()); !errors.Is(err, postgres.ErrInUse) || !errors.Is(err, store.ErrUnhealthy) {
		t.Errorf("health without the lock: %v, want ErrInUse and ErrUnhealthy", err)
	}
	before, _ := observed.last()
	if _, err := other.Exec(t.Context(), "UPDATE node SET last = 7"); err != nil {
		t.Fatal(err)
	}
	other.Close(t.Context())
	waitFor(t, "the store begins an epoch without a write", func() bool { n, _ := observed.last(); return n > before })
	if _, start := observed.last(); start.Last != 7 {
		t.Errorf("the epoch starts after change %d, want 7", start.Last)
	}
	if err := create(t.Context(), s, "after"); err != nil {
		t.Fatal(err)
	}
	if n, err := s.CountMemories(t.Context()); n != 2 || err != nil {
		t.Errorf("%d memories, want 2 (%v)", n, err)
	}
}

// testRestart kills the server during writes. Acknowledged writes survive, and the store works again.
func testRestart(t *testing.T, server *testserver.Server) {
	s := open(t, server.NewDatabase(t, "restart"))
	defer s.Close()
	var acknowledged sync.Map
	var count atomic.Int64
	var stop atomic.Bool
	var all sync.WaitGroup
	for w := range 8 {
		all.Go(func() {
			for i := 0; !stop.Load(); i++ {
				title := fmt.Sprint(w, "-", i)
				if create(t.Context(), s, title) == nil {
					acknowledged.Store("id-"+title, true)
					count.Add(1)
				}
			}
		})
	}
	for range 3 {
		before := count.Load()
		waitFor(t, "the store writes", func() bool { return count.Load() > before+100 })
		server.Stop()
		server.Restart(t)
	}
	before := count.Load()
	waitFor(t, "the store writes again", func() bool { return count.Load() > before })
	stop.Store(true)
	all.Wait()
	for id := range acknowledged.Range {
		if _, err := s.Get(t.Context(), id.(string)); err != nil {
			t.Errorf("acknowledged write %s: %v", id, err)
		}
	}
	t.Logf("%d acknowledged writes", count.Load())
}

func TestRedact(t *testing.T) {
	t.Parallel()
	for database, want := range map[string]string{
		"memory.db": "memory.db",
		"postgres://u:secret@h:5432/d?sslmode=disable":        "postgres://u@h:5432/d?sslmode=disable",
		"postgresql://h/d?user=u&password=secret":             "postgresql://h/d?user=u",
		"postgres://u@/d?host=%2Ftmp&sslpassword=secret":      "postgres://u@/d?host=%2Ftmp",
		"postgres://h/d?pasword=secret":                       "postgres://h/d",
		"postgres:/u:secret@h/d":                              "…",
		"u:secret@h/d":                                        "…",
		"host=h password=secret":                              "…",
		"postgres://u:sec/ret@h/d":                            "postgres://…",
		"postgres://u:sec?ret@h/d":                            "postgres://…",
		"postgres://u:12#ret@h/d":                             "postgres://…",
		"postgres://u:a@secret/x@h/d":                         "postgres://…",
		"postgres://u:%zz@h/d":                                "postgres://…",
		"postgres://u:secret@h/d?options=-c%20work_mem%3D1MB": "postgres://u@h/d?options=-c+work_mem%3D1MB",
	} {
		if got := postgres.Redact(database); got != want {
			t.Errorf("Redact(%q) = %q, want %q", database, got, want)
		}
	}
}
