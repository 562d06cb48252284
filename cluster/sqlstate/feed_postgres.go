package sqlstate

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/stdlib/each"
)

// postgresRowLog keeps the log in a schema of its own. The table is unlogged, so it is in no publication and on no replica.
type postgresRowLog struct{}

// postgresUnnoticed keeps a statement from waiting for a sync, and from firing the application's event triggers.
const postgresUnnoticed = `SET LOCAL synchronous_commit = off;
	SELECT set_config('session_replication_role', 'replica', true) WHERE current_setting('is_superuser')::bool; `

// postgresFedDatabases gives the name, the ID and isLocked of each fedDatabase. The first one has neither a name nor an ID.
const postgresFedDatabases = `SELECT CASE WHEN datname <> 'postgres' THEN datname END, CASE WHEN datname <> 'postgres' THEN oid || datname END,
		oid IN (SELECT objid FROM pg_locks WHERE classid = 'pg_database'::regclass AND mode IN ('ShareLock', 'AccessExclusiveLock'))
	FROM pg_database WHERE datname = 'postgres' OR datallowconn AND NOT datistemplate AND datconnlimit <> -2 ORDER BY oid`

// The function gets the number of its table, and then the columns to leave out. Without the log, it would fail the application's write, so
// both are dropped together. A new function also removes the triggers of an earlier Feed, or those that a database has from its template.
const postgresCreateRowLog = postgresUnnoticed + `CREATE SCHEMA IF NOT EXISTS ` + feedName + `;
CREATE UNLOGGED TABLE IF NOT EXISTS ` + feedName + `.entries (id bigserial, number text, old_row jsonb, new_row jsonb, client inet, tx bigint);
DELETE FROM ` + feedName + `.entries;
DROP FUNCTION IF EXISTS ` + feedName + `.record CASCADE;
CREATE FUNCTION ` + feedName + `.record() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog AS $$
BEGIN
	INSERT INTO ` + feedName + `.entries VALUES (DEFAULT, TG_ARGV[0], CASE TG_OP WHEN 'TRUNCATE' THEN '{}' ELSE to_jsonb(OLD) - TG_ARGV[1:] END,
		to_jsonb(NEW) - TG_ARGV[1:], inet_client_addr(), txid_current());
	RETURN NULL;
END $$`

// A materialized view cannot have a trigger.
const postgresCreateRowTrigger = `
DECLARE omitted text;
BEGIN
	SELECT string_agg(', ' || quote_literal(attname), '') INTO omitted FROM pg_attribute
	WHERE attrelid = %[2]s::regclass AND attnum > 0 AND NOT attisdropped AND attname <> ALL (ARRAY[%[3]s]::text[]);
	EXECUTE concat('CREATE TRIGGER ` + feedName + ` AFTER INSERT OR UPDATE OR DELETE ON ', %[2]s,
		' FOR EACH ROW EXECUTE PROCEDURE ` + feedName + `.record(%[1]d', omitted, ')');
	EXECUTE concat('CREATE TRIGGER ` + feedName + `_truncate AFTER TRUNCATE ON ', %[2]s, ' EXECUTE PROCEDURE ` + feedName + `.record(%[1]d)');
EXCEPTION WHEN wrong_object_type THEN NULL;
END`

func (postgresRowLog) isReplica(ctx context.Context, s session) (bool, error) {
	answer, err := s.texts(ctx, "SELECT pg_is_in_recovery()")
	return slices.Contains(answer, "t"), err
}

// schemaVersion reads only an index range of the catalog. It also sets idle_session_timeout, which exists from PostgreSQL 14 on.
// Otherwise our idle session on a template database would make the application's CREATE DATABASE wait five seconds and fail.
func (postgresRowLog) schemaVersion(ctx context.Context, s session, _ string) (string, error) {
	version, err := s.texts(ctx, `DO $$ BEGIN SET idle_session_timeout = '700ms'; EXCEPTION WHEN undefined_object THEN NULL; END $$;
		SELECT concat(count(*), ' ', sum(oid::bigint * (relnatts + 1))) FROM pg_class WHERE oid >= 16384 AND relpersistence <> 't'`)
	return strings.Join(version, ""), err
}

func (postgresRowLog) create(ctx context.Context, s session, _ Object) error {
	return s.exec(ctx, postgresCreateRowLog)
}

func (postgresRowLog) listTriggers() string {
	return postgresRelations + `SELECT current_database(), name, format('DROP TRIGGER %I ON %s;', tgname, quoted)
		FROM r JOIN pg_trigger ON tgrelid = id WHERE tgname LIKE '` + feedName + `%'`
}

func (postgresRowLog) limitLockWait(limit time.Duration) string {
	return fmt.Sprintf("SET lock_timeout = %d;", limit.Milliseconds())
}

// install takes one table at a time, because a transaction with the locks of several could deadlock with the application.
func (postgresRowLog) install(ctx context.Context, s session, tables []*installation, _ time.Duration) {
	for _, t := range tables {
		columns := strings.Join(each.Map(t.Columns, func(c Column) string { return s.text(c.Name) }), ", ")
		t.err = s.exec(ctx, postgresUnnoticed+t.drops+"DO "+s.text(fmt.Sprintf(postgresCreateRowTrigger, t.number, s.text(t.target()), columns)))
	}
}

func (postgresRowLog) take(ctx context.Context, s session, entry func([][]byte)) error {
	return s.query(ctx, `SET LOCAL synchronous_commit = off; WITH taken AS (DELETE FROM `+feedName+`.entries RETURNING *)
		SELECT number, old_row, new_row, host(client), tx FROM taken ORDER BY id`, entry)
}

func (l postgresRowLog) remove(ctx context.Context, s session) error {
	return s.exec(ctx, l.limitLockWait(openingLockWait)+postgresUnnoticed+"DROP SCHEMA IF EXISTS "+feedName+" CASCADE")
}
