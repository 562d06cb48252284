//go:build integration

package contract

import (
	"fmt"
	"path/filepath"
	"testing"

	"chaosctl/test/support/needs"
	"chaosctl/test/support/postgres"
)

// TestKilledMigration kills migrations at random times. The same command must complete each of them.
func TestKilledMigration(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	const memories = 500
	n := newSeededNode(t, memories)
	source := "sqlite://" + n.db
	server := postgres.Start(t)
	inPostgres := server.NewDatabase(t, "source")
	n.runJSON(t, "migrate", "--from", source, "--to", inPostgres)
	for name, test := range map[string]struct {
		from string
		to   func(trial int) string
	}{
		"SQLite to SQLite":         {source, func(int) string { return newFileURL(t) }},
		"SQLite to PostgreSQL":     {source, func(trial int) string { return server.NewDatabase(t, fmt.Sprint("copy", trial)) }},
		"PostgreSQL to SQLite":     {inPostgres, func(int) string { return newFileURL(t) }},
		"PostgreSQL to PostgreSQL": {inPostgres, func(trial int) string { return server.NewDatabase(t, fmt.Sprint("second", trial)) }},
	} {
		t.Run(name, func(t *testing.T) { // one after the other, because a PostgreSQL database has one user at a time
			trial := 0
			next := func() []string {
				trial++
				return []string{"migrate", "--from", test.from, "--to", test.to(trial)}
			}
			k := newCommandKiller(t, func() { n.runJSON(t, next()...) })
			for range countFromEnv(t, "CHAOSCTL_MIGRATION_KILLS", 5) {
				command := next()
				k.run(t, n, command...)
				r := n.runJSON(t, append(command, "--verify")...)
				if r["memories_read"] != float64(memories) || r["memories_written"] != float64(memories) || r["differences"] != 0.0 {
					t.Fatalf("%v: %v", command, r)
				}
			}
			k.checkKills(t)
		})
	}
}

func newFileURL(t *testing.T) string {
	t.Helper()
	return "sqlite://" + filepath.Join(t.TempDir(), "copy.db")
}
