//go:build integration

package migrate_test

import (
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"

	"chaosctl/server/internal/migrate"
	"chaosctl/server/internal/store/postgres"
	"chaosctl/test/support/needs"
	testserver "chaosctl/test/support/postgres"
)

// TestPostgres copies to PostgreSQL, again, and back.
func TestPostgres(t *testing.T) {
	t.Parallel()
	server := testserver.Start(t)
	from, to, back := file(t, "from.db"), server.NewDatabase(t, "to"), file(t, "back.db")
	fill(t, from, 1000)
	for _, way := range [][2]string{{from, to}, {from, to}, {to, back}} {
		r := run(t, migrate.Options{From: way[0], To: way[1], Verify: true})
		if r.MemoriesRead != 998 || r.MemoriesWritten != 998 || r.OthersWritten != 3 || *r.Differences != 0 {
			t.Errorf("report = %+v", r)
		}
	}
	if !slices.Equal(read(t, from), read(t, back)) {
		t.Error("the databases differ after the way there and back")
	}
}

// TestPostgresSchemas copies into two schemas of a database. The second migration runs while the first one does.
func TestPostgresSchemas(t *testing.T) {
	t.Parallel()
	database := testserver.Start(t).NewDatabase(t, "to")
	conn, err := pgx.Connect(t.Context(), database)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(t.Context())
	testserver.Execute(t, database, "CREATE SCHEMA a; CREATE SCHEMA b")
	from, a, b := file(t, "from.db"), database+"&search_path=a", database+"&search_path=b"
	fill(t, from, 100)
	second := sync.OnceFunc(func() { run(t, migrate.Options{From: from, To: b, Verify: true}) })
	run(t, migrate.Options{From: from, To: a, Verify: true, Progress: func(int64, int64) { second() }})
	schemas := 0
	err = conn.QueryRow(t.Context(), "SELECT count(*) FROM information_schema.schemata WHERE schema_name LIKE 'ai_memory%'").Scan(&schemas)
	if err != nil || schemas != 0 {
		t.Errorf("%d schemas are left, %v", schemas, err)
	}
}

// TestPostgresSource reads a database that cannot be changed, while another process has it open. One without tables stays so.
func TestPostgresSource(t *testing.T) {
	t.Parallel()
	server := testserver.Start(t)
	from, database, empty := file(t, "from.db"), server.NewDatabase(t, "database"), server.NewDatabase(t, "empty")
	fill(t, from, 10)
	run(t, migrate.Options{From: from, To: database})
	s, err := postgres.Open(t.Context(), database, postgres.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer closeStore(t, s)
	readOnly := database + "&default_transaction_read_only=on"
	if r := run(t, migrate.Options{From: readOnly, To: file(t, "back.db"), Verify: true}); r.MemoriesWritten != 8 || *r.Differences != 0 {
		t.Errorf("report = %+v", r)
	}
	for _, o := range []migrate.Options{{From: empty, To: from, DryRun: true}, {From: empty, To: from}, {From: from, To: empty, DryRun: true, Verify: true}} {
		o.Batch = 10
		if _, err := migrate.Run(t.Context(), o); err == nil || !strings.Contains(err.Error(), "no tables of ai-memory") {
			t.Errorf("without tables: %v", err)
		}
	}
	conn, err := pgx.Connect(t.Context(), empty)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(t.Context())
	tables := 0
	if err := conn.QueryRow(t.Context(), "SELECT count(*) FROM pg_tables WHERE schemaname = 'public'").Scan(&tables); err != nil || tables != 0 {
		t.Errorf("%d tables were created, %v", tables, err)
	}
}

// TestRepeatOriginalFileToPostgres is TestRepeatOriginalFile for another kind of destination.
func TestRepeatOriginalFileToPostgres(t *testing.T) {
	t.Parallel()
	from, to := newOriginal(t, sixMemories), testserver.Start(t).NewDatabase(t, "to")
	run(t, migrate.Options{From: from, To: to})
	execute(t, from, changes)
	if r := run(t, migrate.Options{From: from, To: to, Verify: true}); *r.Differences != 0 {
		t.Errorf("report = %+v", r)
	}
	s, err := postgres.Open(t.Context(), to, postgres.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer closeStore(t, s)
	if live, archived := contents(t, s); len(live) != 7 || !slices.Equal(archived, []string{"archived"}) {
		t.Errorf("live: %q, archived: %q", live, archived)
	}
}

// TestStoppedPostgres stops the server of the destination and of the source half-way.
func TestStoppedPostgres(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	server := testserver.Start(t)
	from, to := file(t, "from.db"), server.NewDatabase(t, "to")
	fill(t, from, 1000)
	migrateAndStop := func(o migrate.Options) {
		t.Helper()
		o.Batch = 20
		o.Progress = func(done, _ int64) {
			if done > 300 {
				server.Stop()
			}
		}
		_, err := migrate.Run(t.Context(), o)
		if err == nil || strings.Contains(err.Error(), "\n") || !strings.Contains(err.Error(), "postgres://postgres@127.0.0.1") ||
			!strings.Contains(err.Error(), "the same command completes the migration") {
			t.Errorf("with a stopped server: %v", err)
		}
		server.Restart(t)
	}
	migrateAndStop(migrate.Options{From: from, To: to})
	run(t, migrate.Options{From: from, To: to, Verify: true})
	back := file(t, "back.db")
	migrateAndStop(migrate.Options{From: to, To: back})
	run(t, migrate.Options{From: to, To: back, Verify: true})
	if !slices.Equal(read(t, from), read(t, back)) {
		t.Error("the databases differ")
	}
}
