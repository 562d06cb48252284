package cli_test

import (
	"slices"
	"strings"
	"testing"

	"chaosctl/test/support/needs"
	"chaosctl/test/support/postgres"
)

// TestPostgres runs commands on a PostgreSQL database. None may print its password.
func TestCommandsOnPostgres(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	const password = "s3cret" // which the server does not check
	server := postgres.Start(t)
	url := strings.Replace(server.NewDatabase(t, "cli"), "postgres@", "postgres:"+password+"@", 1)
	d, file := newTestDir(t), newTestDir(t)
	d.env = []string{"AI_MEMORY_DB=" + url}
	id := d.store(t, "one")
	d.store(t, "two")
	if got := titles(t, d.runJSON(t, "search", "content"), "results"); len(got) != 2 {
		t.Errorf("search: %v, want two memories", got)
	}
	d.run(t, "delete", id)
	file.store(t, "three")
	file.expectOutput(t, [2]string{"sync --dry-run " + url, "DRY RUN*pull: 1 new*push: 1 new*"}, [2]string{"sync " + url, "merged: pulled 1, pushed 1*"})
	for _, dir := range []*testDir{d, file} {
		got := titles(t, dir.runJSON(t, "list"), "memories")
		if slices.Sort(got); !slices.Equal(got, []string{"three", "two"}) {
			t.Errorf("list: %v, want three and two", got)
		}
	}
	const useDump = "Error: backup and restore copy database files: use pg_dump and pg_restore for PostgreSQL"
	d.expectError(t, 1, useDump, "backup")
	d.expectError(t, 1, useDump, "restore", "--from", d.path)
	d.expectError(t, 1, "Error: cannot sync "+strings.Replace(url, ":"+password, "", 1)+" with itself: name another database", "sync", url)
	missing := strings.Replace(url, "/cli?", "/missing?", 1)
	for _, args := range [][]string{{"--help"}, {"serve", "--help"}, {"man"}, {"--db", missing, "stats"}, {"--db", missing, "serve"}, {"--db", missing + "&x=\x01", "stats"}} {
		if got := d.run(t, args...); strings.Contains(got.out+got.err, password) {
			t.Errorf("%q prints the password:\n%s%s", args, got.out, got.err)
		}
	}
}
