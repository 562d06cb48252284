//go:build integration

package phases_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	programs "chaosctl/cluster/systems/postgres"
	"chaosctl/metrics"
	"chaosctl/runner/tools/releasetest/phases"
	"chaosctl/test/support/gobuild"
	"chaosctl/test/support/postgres"
)

func parseDatabase(t *testing.T, url string) phases.Database {
	t.Helper()
	d, err := phases.ParseDatabase(url, nil)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func migrate(t *testing.T, binary, campaign string, d phases.Database) phases.Result {
	t.Helper()
	text, err := phases.Migrate(t.Context(), binary, filepath.Join(t.TempDir(), "work"), campaign, d, nil)
	if err != nil {
		t.Fatal(err)
	}
	var r phases.Result
	if err := json.Unmarshal(text, &r); err != nil {
		t.Fatal(err)
	}
	return r
}

// TestCampaignsShareADatabase migrates to one database for several campaigns, of which two have the same name.
func TestCampaignsShareADatabase(t *testing.T) {
	t.Parallel()
	server := filepath.Join(t.TempDir(), "ai-memory")
	if err := gobuild.Programs(t.Context(), filepath.Dir(server), "chaosctl/cmd/ai-memory"); err != nil {
		t.Fatal(err)
	}
	d := parseDatabase(t, postgres.Start(t).URL("postgres"))
	for _, campaign := range []string{"first", "second", "first"} {
		if r := migrate(t, server, campaign, d); !r.Pass {
			t.Errorf("%s: %+v", campaign, r)
		}
	}
}

// TestLostDatabaseIsNoFailureOfTheServer runs a server that cannot migrate, with a database that exists or not at the end.
func TestLostDatabaseIsNoFailureOfTheServer(t *testing.T) {
	t.Parallel()
	dropdb, err := programs.Find("dropdb")
	if err != nil {
		t.Fatal(err)
	}
	server := postgres.Start(t)
	for name, test := range map[string]struct {
		command string
		want    metrics.Verdict
	}{
		"the database stays":      {"exit 1", metrics.Fail},
		"the database disappears": {dropdb + " --force --maintenance-db '" + server.URL("postgres") + "' x; exit 1", metrics.Error},
	} {
		url := server.NewDatabase(t, "x")
		binary := filepath.Join(t.TempDir(), "ai-memory")
		if err := os.WriteFile(binary, []byte("#!/bin/sh\n"+test.command+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
		if r := migrate(t, binary, "x", parseDatabase(t, url)); r.Verdict != test.want || r.Pass {
			t.Errorf("%s: %+v, want %v", name, r, test.want)
		}
		postgres.Execute(t, server.URL("postgres"), "DROP DATABASE IF EXISTS x")
	}
}

// requirePassword changes the file that says how users log in.
func requirePassword(t *testing.T, server *postgres.Server, user string) {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), server.URL("postgres"))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(t.Context())
	var path string
	if err := conn.QueryRow(t.Context(), "SHOW hba_file").Scan(&path); err != nil {
		t.Fatal(err)
	}
	rules, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	rules = append([]byte("host all "+user+" 127.0.0.1/32 scram-sha-256\n"), rules...)
	if err := os.WriteFile(path, rules, 0o600); err != nil {
		t.Fatal(err)
	}
	server.Stop()
	server.Restart(t)
}

func TestCheckDatabase(t *testing.T) {
	t.Parallel()
	server := postgres.Start(t)
	postgres.Execute(t, server.URL("postgres"), "CREATE ROLE guest LOGIN", "CREATE ROLE ann LOGIN SUPERUSER PASSWORD 'right'")
	requirePassword(t, server, "ann")
	owned := server.URL("postgres")
	for name, test := range map[string]struct{ url, problem string }{
		"usable":         {owned, ""},
		"again":          {owned + "&keepalives=1", ""},
		"no database":    {server.URL("missing"), `database "missing" does not exist`},
		"unknown user":   {strings.Replace(owned, "postgres@", "nobody@", 1), `role "nobody" does not exist`},
		"no permission":  {strings.Replace(owned, "postgres@", "guest@", 1), "permission denied"},
		"password":       {strings.Replace(owned, "postgres@", "ann:right@", 1), ""},
		"wrong password": {strings.Replace(owned, "postgres@", "ann:wrong@", 1), `password authentication failed for user "ann"`},
		"read-only":      {owned + "&options=-cdefault_transaction_read_only%3Don", "read-only transaction"},
		"no such server": {"postgres://postgres@127.0.0.1:1/x", "connection refused"},
	} {
		err := parseDatabase(t, test.url).Check(t.Context())
		if (err != nil) != (test.problem != "") || err != nil && (!strings.Contains(err.Error(), test.problem) || strings.Contains(err.Error(), "\n")) {
			t.Errorf("%s: %v, want %q in one line", name, err, test.problem)
		}
	}
}
