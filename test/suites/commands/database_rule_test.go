//go:build integration

package commands

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/test/support/needs"
)

// onDatabase sweeps a script on a server with some data. The script has the function sql, which sends one query.
func onDatabase(t *testing.T, server, schema, flags, script string, status int, parts ...string) {
	t.Helper()
	client := psql + `-Atc "$1"`
	setup := "psql -v ON_ERROR_STOP=1 --file schema.sql"
	if server != "postgres" {
		client = `mariadb --no-defaults -u root -BN app -e "$1"`
		setup = `sh -c 'mariadb <"$0"' schema.sql`
	}
	h := newHome(t, false, "")
	for name, text := range map[string]string{
		"schema.sql": schema,
		"db.yaml":    "roles:\n  db:\n    system: " + server + "\n    setup: " + setup,
		"job":        "set -e; sql() { " + client + "; }\n" + script,
	} {
		if err := os.WriteFile(filepath.Join(h.dir, "work", name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	h.sweep(status, "--system db.yaml "+flags+" -- sh job", parts...)
}

const (
	accounts = "CREATE TABLE accounts (id int PRIMARY KEY, balance int, attempts int DEFAULT 0); INSERT INTO accounts (id, balance) VALUES (1, 100), (2, 100);"
	kills    = "--fault kill --fail-fast"
)

type databaseCase struct {
	name, server, schema, flags, script string
	status                              int
	output                              string
}

func runDatabaseCases(t *testing.T, cases []databaseCase) {
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) { onDatabase(t, c.server, c.schema, c.flags, c.script, c.status, c.output) })
	}
}

func TestLogsAreOnlyListed(t *testing.T) {
	needs.Long(t)
	const (
		schema = accounts + "CREATE TABLE job_runs (note text);"
		logs   = `sql "INSERT INTO job_runs VALUES ('begun')"; `
	)
	runDatabaseCases(t, []databaseCase{
		{"beside the work", "postgres", schema, kills, logs + "sql 'UPDATE accounts SET balance = 0, attempts = attempts + 1'", pass, "table job_runs can differ"},
		{"as the only work", "postgres", schema, kills, logs, fail, "wrong data: job_runs"},
	})
}

func TestHiddenWritesGetFaults(t *testing.T) {
	needs.Long(t)
	const (
		pay  = accounts + "CREATE FUNCTION pay(n int) RETURNS int LANGUAGE sql AS 'UPDATE accounts SET balance = balance + 5 WHERE id = n RETURNING 1';"
		view = "CREATE VIEW due AS SELECT pay(1) AS n;"

		payOnMariaDB = accounts + "\nDELIMITER //\nCREATE FUNCTION pay(n int) RETURNS int BEGIN UPDATE accounts SET balance = balance + 5 WHERE id = n; RETURN 1; END//\n"
		long         = `sql "WITH due (n) AS (VALUES $(seq -f '(%g),' 9000) (0)) UPDATE accounts SET balance = 0" || true`
		errors       = "--fault server_error"
		endSessions  = `sql "SELECT pg_terminate_backend(pid, 999) FROM pg_stat_activity WHERE datname = 'postgres' AND pid <> pg_backend_pid()"; `
	)
	runDatabaseCases(t, []databaseCase{
		{"view", "postgres", pay + view, kills, "sql 'SELECT 1'; sql 'SELECT * FROM due'", fail, `after commit 1, "SELECT FROM due"`},
		{"view after the end of all sessions", "postgres", pay + view, kills, endSessions + "sql 'SELECT * FROM due'", fail, "wrong data: accounts"},
		{"condition in a transaction", "mariadb", payOnMariaDB, kills, "sql 'SELECT 1; BEGIN; SELECT 1 FROM DUAL WHERE pay(1); COMMIT'", fail, `after commit 1, "COMMIT"`},
		{"error of a nested call", "postgres", pay, errors, "sql 'SELECT count(pay(1))' || true", fail, "reported success"},
		{"error of a long statement", "postgres", accounts, errors, long, fail, "reported success"},
	})
}

func TestConcurrentStatementIsCanceled(t *testing.T) {
	needs.Long(t)
	const (
		schema = accounts + "CREATE TABLE events (n int) PARTITION BY LIST (n); CREATE TABLE first PARTITION OF events FOR VALUES IN (1);"
		errors = "--fault server_error"
		create = "sql 'CREATE INDEX CONCURRENTLY IF NOT EXISTS i ON accounts (balance)'"
	)
	runDatabaseCases(t, []databaseCase{
		{"if not exists", "postgres", schema, errors, create, fail, "index i of accounts has another definition"},
		{"dropped first", "postgres", schema, errors, "sql 'DROP INDEX CONCURRENTLY IF EXISTS i'; " + create, pass, "1 of 1 pass"},
		{"reindex", "postgres", schema, errors, "sql 'REINDEX TABLE CONCURRENTLY accounts'", fail, "ccnew of accounts is left over"},
		{"detach", "postgres", schema, errors, "sql 'ALTER TABLE events DETACH PARTITION first CONCURRENTLY'", fail, "already pending detach"},
	})
}

func TestTableOfIDsMayHaveGaps(t *testing.T) {
	needs.Long(t)
	const (
		tables = "CREATE TABLE invoice (id bigint PRIMARY KEY); CREATE TABLE line (invoice bigint);" +
			"CREATE TABLE counters (name varchar(20) PRIMARY KEY, n bigint); INSERT INTO counters VALUES ('sent', 0);"
		reserve = `[ "$(sql 'SELECT count(*) FROM invoice')" = 0 ] || exit 0
			[ "$(sql "SELECT n FROM counters WHERE name = 'invoice'")" ] || sql "INSERT INTO counters VALUES ('invoice', 0)"
			sql "UPDATE counters SET n = n + 50 WHERE name = 'invoice'"
			id=$(sql "SELECT n FROM counters WHERE name = 'invoice'"); `
		count  = `sql "UPDATE counters SET n = n + 1 WHERE name = 'sent'"; `
		insert = `sql "BEGIN; INSERT INTO invoice VALUES ($id); INSERT INTO line VALUES ($id); COMMIT"`
	)
	runDatabaseCases(t, []databaseCase{
		{"a row for each sequence", "mariadb", tables, kills, reserve + insert, pass, "counters.n"},
		{"beside a real counter", "postgres", tables, "--fault kill", reserve + count + insert, fail, "wrong data: counters"},
	})
}

// Each statement changes another object. One kill lets the next run skip them all.
func TestSchemaIsComparedWhole(t *testing.T) {
	needs.Long(t)
	for server, changes := range map[string][][3]string{
		"postgres": {
			{"CREATE TABLE a (); CREATE POLICY p ON a USING (true)", "ALTER POLICY p ON a TO postgres", "a"},
			{"CREATE ROLE b BYPASSRLS", "ALTER ROLE b NOBYPASSRLS", "role b"},
			{"CREATE ROLE c; GRANT b TO c", "GRANT b TO c WITH ADMIN OPTION", "role c"},
			{"CREATE FUNCTION d() RETURNS int RETURN 1", "ALTER FUNCTION d SET search_path = pg_catalog", "function d()"},
			{"CREATE FUNCTION e() RETURNS int RETURN 1", "CREATE OR REPLACE FUNCTION e() RETURNS int RETURN 2", "function e()"},
			{"CREATE SEQUENCE f", "ALTER SEQUENCE f CACHE 5", "f"},
			{"CREATE TYPE g AS ENUM ()", "REVOKE ALL ON TYPE g FROM PUBLIC", "type g"},
			{"CREATE PUBLICATION h", "ALTER PUBLICATION h SET (publish = 'insert')", "publication h"},
			{"CREATE SCHEMA i", "ALTER SCHEMA i OWNER TO b", "schema i"},
			{"CREATE TABLE j (n int); CREATE RULE r AS ON DELETE TO j DO INSTEAD NOTHING", "ALTER TABLE j DISABLE RULE r", "j"},
			{"CREATE AGGREGATE k (int) (sfunc = int4pl, stype = int)", "CREATE OR REPLACE AGGREGATE k (int) (sfunc = int4mi, stype = int)", "function k(integer)"},
			{"CREATE DATABASE l", "ALTER DATABASE l CONNECTION LIMIT 5", "database l"},
		},
		"mariadb": {
			{"CREATE TABLE a (n int) PARTITION BY LIST (n) (PARTITION p VALUES IN (1))", "ALTER TABLE a ADD PARTITION (PARTITION q VALUES IN (2))", "a"},
			{"CREATE TABLE b (n int, CONSTRAINT c CHECK (n > 0))", "ALTER TABLE b DROP CONSTRAINT c, ADD CONSTRAINT c CHECK (n > 1)", "b"},
			{"CREATE TABLE c (n int, KEY k (n))", "ALTER TABLE c ALTER INDEX k IGNORED", "c"},
			{"CREATE FUNCTION d() RETURNS int RETURN 1", "ALTER FUNCTION d SQL SECURITY INVOKER", "function d"},
			{"CREATE USER e", "ALTER USER e ACCOUNT LOCK", "user 'e'@'%'"},
			{"CREATE USER f", "GRANT SELECT (n) ON c TO f", "user 'f'@'%'"},
			{"CREATE ROLE g", "GRANT EXECUTE ON FUNCTION d TO g", "user 'g'"},
			{"CREATE SEQUENCE h", "ALTER SEQUENCE h INCREMENT 5", "h"},
			{"CREATE VIEW i AS SELECT 1", "ALTER ALGORITHM = TEMPTABLE VIEW i AS SELECT 1", "i"},
		},
	} {
		t.Run(server, func(t *testing.T) {
			var schema, statements, problems []string
			for _, c := range changes {
				schema = append(schema, c[0]+";")
				statements = append(statements, c[1])
				problems = append(problems, "wrong schema: "+c[2]+",")
			}
			script := `sql 'CREATE TABLE versions (n int)' || exit 0; sql "` + strings.Join(statements, "; ") + `"`
			onDatabase(t, server, strings.Join(schema, "\n"), kills, script, fail, problems...)
		})
	}
}
