//go:build integration

package commands

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"chaosctl/reports"
	"chaosctl/test/support/needs"
)

// newBank has the files of testdata/interest in the user's folder.
func newBank(t *testing.T) home {
	t.Helper()
	h := newHome(t, false, "")
	if err := os.CopyFS(filepath.Join(h.dir, "work"), os.DirFS("testdata/interest")); err != nil {
		t.Fatal(err)
	}
	return h
}

const psql = "psql -qX -v ON_ERROR_STOP=1 -U postgres "

func TestInterestIsPaidOnce(t *testing.T) {
	const leftOut = "accounts.updated_at, letters.id, letters.payment, letters.text, payments.id, payments.paid_at"
	for _, server := range []string{"postgres", "mariadb"} {
		for _, c := range []struct {
			job, flags string
			status     int
			output     string
		}{
			{"each-row", "--fail-fast", fail, "table accounts differs in 1 row: balance (higher in sum)"},
			{"one-transaction", "--fail-fast", fail, "table accounts differs in 3 rows: balance (higher in sum)"},
			{"marks-progress", "--fault kill,server_error", pass, leftOut},
		} {
			t.Run(server+" "+c.job, func(t *testing.T) {
				if server != "postgres" {
					needs.Long(t)
				}
				newBank(t).sweep(c.status, fmt.Sprintf("--system %s.yaml %s -- ./job %[1]s %[3]s", server, c.flags, c.job), c.output)
			})
		}
	}
}

func TestVerdictsOnADatabase(t *testing.T) {
	const (
		onPostgres = "--system postgres.yaml "
		raise      = "'UPDATE accounts SET balance = balance + 1'"
		mariadb    = "mariadb --no-defaults -u root app "
	)
	for i, c := range []struct {
		name, arguments string
		status          int
		output          string
	}{
		{
			"two statements on MariaDB", "--system mariadb --fault kill --fail-fast -- " + mariadb + "-e 'CREATE TABLE t (n int); CREATE INDEX i ON t (n)'",
			fail, "Table 't' already exists",
		},
		{
			"the same in a transaction of PostgreSQL", "--system postgres --fault kill -- " + psql + "-1 -c 'CREATE TABLE t (n int)' -c 'CREATE INDEX ON t (n)'",
			pass, "fails as any second run does",
		},
		{
			"half a migration counts as a whole one",
			"--system postgres --fault kill --fail-fast" + sh(psql+"-c 'TABLE t' || "+psql+"-c 'CREATE TABLE t (n int)' -c 'CREATE INDEX i ON t (n)'"),
			fail, "index i of t is missing",
		},
		{"blind retry", onPostgres + "--fault lost_connection" + sh(psql+"-c "+raise+" || "+psql+"-c "+raise), fail, "reported success, but table accounts"},
		{"late retry", onPostgres + "--fault lost_connection --fail-fast" + sh(psql+"-c "+raise+" || { sleep 5; "+psql+"-c "+raise+"; }"), fail, "reported success"},
		{
			"commits after a long query",
			onPostgres + "--fault kill --fail-fast" + sh(psql+`-c "BEGIN; DELETE FROM letters; /* $(seq 9999) */ COMMIT" -c `+raise+" -c "+raise),
			fail, "wrong data: accounts",
		},
		{"ignored error", onPostgres + "--fault server_error" + sh(psql+"-c "+raise+" || true"), fail, "balance (lower in sum)"},
		{"progress in a file", onPostgres + "--fault kill" + sh("[ -e done ] || { "+psql+"-c "+raise+" && touch done; }"), fail, "wrong data: accounts"},
		{
			"a check forbids the second run",
			onPostgres + "--fault kill --check " + reports.ShellQuote(psql+"-Atc 'SELECT sum(balance) FROM accounts' | grep 603") + " -- " + psql + "-c " + raise,
			fail, "the check fails",
		},
		{
			"ignored log", onPostgres + "--fault kill --ignore 'let*' -- " + psql + "-c \"INSERT INTO letters VALUES (DEFAULT, 0, 'begun')\" -c 'UPDATE accounts SET balance = 0'",
			pass, "4 of 4",
		},
		{
			"a transfer in MyISAM", "--system mariadb --fault kill --point 5" + sh(mariadb+"-e 'CREATE TABLE IF NOT EXISTS t (n int) ENGINE=MyISAM; "+
				"BEGIN; INSERT INTO t VALUES (1); INSERT INTO t VALUES (2); COMMIT'"),
			fail, "table t has 3 rows in place of 2",
		},
		{
			"a write in a SELECT", onPostgres + "--fault kill --fail-fast -- " + psql + "-c 'SELECT 1 INTO t' -c 'SELECT 2 INTO u'",
			fail, `relation "t" already exists`,
		},
		{
			"a skipped privilege",
			onPostgres + "--fault kill --fail-fast" + sh(psql+"-c 'TABLE t' || "+psql+"-c 'CREATE TABLE t (n money)' -c 'REVOKE TEMP ON DATABASE postgres FROM PUBLIC'"),
			fail, "database postgres has another definition",
		},
		{
			"a skipped setting of the first role",
			onPostgres + "--fault kill --fail-fast" + sh(psql+"-c 'TABLE t' || "+psql+"-c 'CREATE TABLE t ()' -c 'ALTER ROLE CURRENT_USER SET work_mem = 999'"),
			fail, "role postgres has another definition",
		},
		{
			"a skipped setting of a role in one database",
			onPostgres + "--fault kill --fail-fast" +
				sh(psql+"-c 'TABLE t' || "+psql+"-c 'CREATE TABLE t ()' -c 'ALTER ROLE postgres IN DATABASE postgres SET work_mem = 999'"),
			fail, "configuration of postgres is missing",
		},
		{
			"through PgBouncer", "--system pooled.yaml --fault kill --fail-fast -- " + psql + "-h localhost -p 6432 -c " + raise + " -c " + raise,
			fail, "wrong data: accounts",
		},
		{"no change", onPostgres + "-- " + psql + "-c 'DELETE FROM letters'", inconclusive, "changes nothing in the database"},
		{"no commit", onPostgres + "-- true", inconclusive, "has not connected to the cluster"},
		{"fault for files", onPostgres + "--fault power_cut -- true", usage, "kill, lost_connection, server_error"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if i > 3 && c.status != usage { // each starts a database
				needs.Long(t)
			}
			newBank(t).sweep(c.status, c.arguments, c.output)
		})
	}
}

func TestFailureInADatabaseIsShownAcceptedAndFixed(t *testing.T) {
	h := newBank(t)
	h.expect(pass, "echo each-row >work/kind")
	h.sweep(fail, "--out ~/runs --id a --system postgres.yaml --fault kill --fail-fast"+sh("./job postgres $(cat kind)"))
	const run = " runs/crash-points/a"
	h.expect(pass, "chaosctl show"+run, "COMMIT after UPDATE accounts  <- kill", "table letters has 4 rows in place of 3")
	h.expect(pass, "chaosctl export --format junit"+run, "wrong data: accounts")
	h.expect(pass, `printf -- '- signature: "wrong data: %s"\n' accounts letters payments >known.yaml`)
	h.expect(pass, "chaosctl crash-points --known known.yaml"+run, "with known problems only")
	h.expect(pass, "echo marks-progress >work/kind; chaosctl replay"+run, "fixed: 6 of 6")
}

// decoy counts the connections to a server of the host.
func decoy(t *testing.T, network, address string, connections *atomic.Int32) net.Addr {
	t.Helper()
	server, err := net.Listen(network, address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Close() })
	os.Chmod(address, 0o777)
	go func() {
		for conn, err := server.Accept(); err == nil; conn, err = server.Accept() {
			connections.Add(1)
			conn.Close()
		}
	}()
	return server.Addr()
}

// withoutNamespaces precedes a command. The inner namespace gives the user's number back, because PostgreSQL refuses to run as root.
const withoutNamespaces = `unshare --map-root-user sh -c 'echo 1 >/proc/sys/user/max_user_namespaces && exec unshare --map-user=1000 --map-group=1000 "$@"' - `

func TestServersOfTheHostGetNoConnection(t *testing.T) {
	for name, prefix := range map[string]string{"namespaces": "", "none": withoutNamespaces} {
		t.Run(name, func(t *testing.T) {
			h := newHome(t, false, "")
			var connections atomic.Int32
			other := filepath.Join(h.dir, "other")
			port := decoy(t, "tcp", "127.0.0.1:0", &connections).(*net.TCPAddr).Port
			described := decoy(t, "tcp", "127.0.0.1:0", &connections).(*net.TCPAddr).Port
			decoy(t, "unix", filepath.Join(other, ".s.PGSQL.5432"), &connections)
			decoy(t, "unix", filepath.Join(other, ".s.PGSQL.7"), &connections)
			h.expect(pass, fmt.Sprintf("echo 'roles: {db: {system: postgres, port: %d}}' >work/db.yaml", described))
			script := strings.Join([]string{
				fmt.Sprintf("! %s -h 127.0.0.1 -p %d -c ''", psql, port),
				fmt.Sprintf("! %s -h %s -p 7 -c ''", psql, other),
				fmt.Sprintf("%s -h %s -c ''", psql, other),
				fmt.Sprintf("%s -h localhost -p %d -c 'CREATE TABLE IF NOT EXISTS t ()'", psql, described),
			}, " && ")
			output := h.expect(pass, "cd work; "+prefix+"chaosctl crash-points --system db.yaml --fault kill"+sh(script),
				fmt.Sprintf("refused its connections to 127.0.0.1:%d, %s/.s.PGSQL.7", port, other))
			if isInCopy := strings.Contains(output, "runs in a copy"); isInCopy != (prefix != "") {
				t.Errorf("the command ran in the wrong place:\n%s", output)
			}
			if got := connections.Load(); got != 0 {
				t.Errorf("the servers of the host got %d connections", got)
			}
		})
	}
}

func TestLargeDatabaseIsRefused(t *testing.T) {
	h := newHome(t, false, `echo "CREATE TABLE wide AS SELECT $(seq -s , -f 'NULL::int AS c%g' 1000) FROM generate_series(1, 30001)" >wide.sql
		echo 'roles: {db: {system: postgres, setup: psql --file wide.sql}}' >db.yaml`)
	h.sweep(refused, "--system db.yaml -- touch ../other/ran", "exceed 30 million")
}
