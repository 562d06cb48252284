//go:build integration

package migrate_test

import (
	"strings"
	"testing"

	"chaosctl/server/internal/migrate"
	testserver "chaosctl/test/support/postgres"
)

// TestPostgresRefusals names PostgreSQL destinations that cannot be used. A dry run reports them, too, and accepts an empty database.
func TestPostgresRefusals(t *testing.T) {
	t.Parallel()
	server := testserver.Start(t)
	from, empty, full, newer := file(t, "from.db"), server.NewDatabase(t, "empty"), server.NewDatabase(t, "full"), server.NewDatabase(t, "newer")
	fill(t, from, 10)
	if r := run(t, migrate.Options{From: from, To: empty, DryRun: true}); r.MemoriesRead != 8 || r.MemoriesWritten != 0 {
		t.Errorf("report = %+v", r)
	}
	for _, to := range []string{full, newer} {
		run(t, migrate.Options{From: from, To: to})
	}
	testserver.Execute(t, newer, "UPDATE schema_version SET version = 99")
	for _, test := range []struct{ from, to, words string }{
		{from, server.URL("missing"), `database "missing" does not exist: create it`},
		{from, newer, "supports only up to"},
		{from, empty + "&search_path=missing", "the search_path missing names no schema"},
		{from, full + "&default_transaction_read_only=on", "is read-only"},
		{full, strings.Replace(full, "127.0.0.1", "localhost", 1), "name another database"},
	} {
		for _, dryRun := range []bool{false, true} {
			_, err := migrate.Run(t.Context(), migrate.Options{From: test.from, To: test.to, Batch: 10, DryRun: dryRun})
			if err == nil || !strings.Contains(err.Error(), test.words) || strings.Contains(err.Error(), "\n") {
				t.Errorf("from %s to %s, dry run %v: %v, want %q", test.from, test.to, dryRun, err, test.words)
			}
		}
	}
}

// TestPostgresPrivileges migrates as a user who may create tables, but no schemas.
func TestPostgresPrivileges(t *testing.T) {
	t.Parallel()
	from, to := file(t, "from.db"), testserver.Start(t).NewDatabase(t, "to")
	fill(t, from, 10)
	testserver.Execute(t, to, "CREATE ROLE ann LOGIN; GRANT CREATE ON SCHEMA public TO ann")
	if r := run(t, migrate.Options{From: from, To: strings.Replace(to, "postgres@", "ann@", 1), Verify: true}); r.MemoriesWritten != 8 || *r.Differences != 0 {
		t.Errorf("report = %+v", r)
	}
}
