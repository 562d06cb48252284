//go:build e2e

package e2e_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// installedServers has steps of setup that fail unless the servers are as documented.
const installedServers = `roles:
  app: {holds_data: false, depends_on: [db], command: "python3 app.py {{.Port}} {{.Roles.db.Address}} report"}
  db:
    system: redis
    port: 7000
    settings: {maxmemory: 50000000}
    setup: sh -c 'redis-cli -h {{.Host}} -p 7000 CONFIG GET maxmemory | grep 50000000'
  sql:
    system: postgres
    holds_data: false
    settings: {cluster_name: "it's {{.Role}}"}
    setup:
      - sh -c 'psql -At --command "SHOW ALL" | grep -Ec "^(server_encoding.UTF8|fsync.on|cluster_name.it.s sql)" | grep 3'
      - sh -c '! echo "SELECT typo; SELECT 1;" | psql'
      - sh -c 'test "$(readlink /proc/self/ns/ipc)" != "HOST_IPC"'
write: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}"}
read_all: GET /keys/
`

func TestInstalledServersAreTrusted(t *testing.T) {
	t.Parallel()
	u := users()[len(users())-1] // they must work without root
	w := copyOfRecipe(t, u, "redis-app")
	ipc, err := os.Readlink("/proc/self/ns/ipc")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(w.dir, "both.yaml"), []byte(strings.Replace(installedServers, "HOST_IPC", ipc, 1)), 0o644); err != nil {
		t.Fatal(err)
	}
	r := w.run(t, u, "run", "--system", "both.yaml", "--cycles", "3", "--parallel", "1", "--verbose")
	r.wantStatus(t, 0)
	r.wantOutput(t, "trusted: db, sql")
	if got := r.summary(t).Search.Trusted; !slices.Equal(got, []string{"db", "sql"}) {
		t.Errorf("the trusted roles are %q", got)
	}
	for _, record := range r.records(t) {
		if record.Profile != nil && len(record.Profile.Steps) > 0 {
			t.Errorf("the files of a server were observed: %+v", record.Profile.Steps)
		}
	}
}
