package cli_test

import (
	"path/filepath"
	"testing"

	"github.com/jackc/pgx/v5"

	"chaosctl/server"
	"chaosctl/test/support/needs"
	"chaosctl/test/support/postgres"
)

// TestMigrateAfterKill kills a migration while PostgreSQL creates the indexes, and repeats it at once.
func TestMigrateAfterKill(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	d, to := newTestDir(t), postgres.Start(t).NewDatabase(t, "to")
	d.store(t, "one")
	conn, err := pgx.Connect(t.Context(), to)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(t.Context())
	execute := func(statement string) {
		t.Helper()
		if _, err := conn.Exec(t.Context(), statement); err != nil {
			t.Fatal(err)
		}
	}
	execute(`SELECT pg_advisory_lock(1);
		CREATE FUNCTION wait() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_advisory_xact_lock_shared(1); END';
		CREATE EVENT TRIGGER wait ON ddl_command_start WHEN TAG IN ('CREATE INDEX') EXECUTE FUNCTION wait()`)
	args := []string{"migrate", "--from", "sqlite://" + filepath.Join(d.path, server.DefaultDB), "--to", to, "--verify"}
	killed := command(t, d.path, args...)
	if err := killed.Start(); err != nil {
		t.Fatal(err)
	}
	waitFor(t, func() bool {
		waiting := 0
		const query = "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted"
		if err := conn.QueryRow(t.Context(), query).Scan(&waiting); err != nil {
			t.Fatal(err)
		}
		return waiting > 1
	})
	killed.Process.Kill()
	killed.Wait() //nolint:errcheck // it was killed
	execute("DROP EVENT TRIGGER wait")
	if got := d.run(t, args...); got.exit != 0 {
		t.Errorf("%+v", got)
	}
}
