//go:build e2e

package e2e_test

import (
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5"

	programs "chaosctl/cluster/systems/postgres"
	"chaosctl/test/support/needs"
	"chaosctl/test/support/postgres"
)

// TestPostgresNodePasses runs faults against three nodes of which one has a PostgreSQL database: the one that gets the writes,
// or another one. CHAOSCTL_E2E_CYCLES is the number of cycles.
func TestPostgresNodePasses(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	cycles := countFromEnv(t, "CHAOSCTL_E2E_CYCLES", 1)
	server := postgres.Start(t)
	databases := 0
	for node := range 2 {
		wrapper := postgresNode(t, server, node)
		for _, fault := range []string{"kill_primary_mid_write", "partition_minority", "drop_random_acks", "clock_skew_peer"} {
			t.Run(fmt.Sprintf("node%d/%s", node, fault), func(t *testing.T) {
				r := chaosctl(t, currentUser(), passingRun(fault, cycles, "--bin", wrapper)...)
				r.wantStatus(t, 0)
				for _, record := range r.records(t) {
					wantPass(t, record)
					wantCoverage(t, record)
				}
				before := databases
				if databases = countDatabases(t, server); databases == before {
					t.Error("no node used PostgreSQL")
				}
			})
		}
	}
}

// postgresNode returns a program that runs the memory server, with a new database for one node.
func postgresNode(t *testing.T, server *postgres.Server, node int) string {
	t.Helper()
	createdb, err := programs.Find("createdb")
	if err != nil {
		t.Fatal(err)
	}
	return script(t, // HOME is the folder of the node
		fmt.Sprintf(`case "$HOME" in *%d)`, node),
		`if ! name="$(cat "$HOME/database" 2>/dev/null)"; then`,
		`name="node_$(date +%s%N)"`,
		createdb+` --maintenance-db "`+server.SocketURL("postgres")+`" "$name" && echo "$name" >"$HOME/database" && sync "$HOME/database" "$HOME" || exit 1`,
		`fi`,
		`export AI_MEMORY_DB="`+server.SocketURL("$name")+`"`,
		`esac`,
		`exec `+program("ai-memory")+` "$@"`)
}

func countDatabases(t *testing.T, server *postgres.Server) (n int) {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), server.URL("postgres"))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(t.Context())
	if err := conn.QueryRow(t.Context(), "SELECT count(*) FROM pg_database").Scan(&n); err != nil {
		t.Fatal(err)
	}
	return n
}
