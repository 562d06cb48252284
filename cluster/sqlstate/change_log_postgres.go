package sqlstate

import (
	"context"
	"fmt"
	"strings"
)

// postgresCapture gives each change log a schema of its own, which the roles of the application cannot use.
type postgresCapture struct{}

// schemaVersion relies on xmin, which changes with each update of a row of the catalog.
func (postgresCapture) schemaVersion(ctx context.Context, s session) (string, error) {
	version, err := s.texts(ctx, `SELECT concat_ws(' ', count(*), sum(c.xmin::text::bigint + a.xmin::text::bigint),
			(SELECT sum(xmin::text::bigint) FROM pg_trigger WHERE tgname LIKE '`+logPrefix+`%'))
		FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0
		WHERE c.oid >= 16384 AND a.attrelid >= 16384 AND c.relkind IN ('r', 'm', 'p') AND c.relpersistence <> 't'`)
	return strings.Join(version, ""), err
}

// postgresSettings keeps the statements from the application's event triggers, if the account may do that. The wait for a lock ends
// before the server looks for a deadlock, so the application is never its victim.
const postgresSettings = `SET LOCAL lock_timeout = 800; SET LOCAL synchronous_commit = off;
	SELECT set_config('session_replication_role', 'replica', true) WHERE current_setting('is_superuser')::bool; `

// An unlogged table is in no publication, so a consumer of the application's changes does not get the entries. A crash empties it, but
// also ends the connection of the Sampler. A partition inherits the trigger, even if it is created later.
const postgresCreateLog = postgresSettings + `CREATE SCHEMA IF NOT EXISTS %[1]s;
	CREATE UNLOGGED TABLE IF NOT EXISTS %[1]s.entries AS SELECT %[3]s FROM %[2]s t WITH NO DATA;
	DELETE FROM %[1]s.entries;
	CREATE OR REPLACE FUNCTION %[1]s.record() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog AS %[4]s;
	DO %[5]s`

const postgresRecord = `BEGIN
		IF TG_OP <> 'INSERT' THEN INSERT INTO %[1]s.entries VALUES (%[2]s); END IF;
		IF TG_OP <> 'DELETE' THEN INSERT INTO %[1]s.entries VALUES (%[3]s); END IF;
		RETURN NULL;
	EXCEPTION WHEN syntax_error_or_access_rule_violation OR data_exception THEN
		BEGIN INSERT INTO %[1]s.entries VALUES (0, ` + rowUnknown + `); EXCEPTION WHEN OTHERS THEN NULL; END;
		RETURN NULL;
	END`

const postgresCreateTrigger = `BEGIN
		CREATE TRIGGER %[1]s AFTER INSERT OR UPDATE OR DELETE ON %[2]s FOR EACH ROW EXECUTE PROCEDURE %[1]s.record();
		ALTER TABLE %[2]s ENABLE ALWAYS TRIGGER %[1]s;
	EXCEPTION WHEN duplicate_object THEN NULL; END`

func (postgresCapture) create(ctx context.Context, s session, l *changeLog) (string, error) {
	table := l.shape.target()
	columns := l.values("0 AS "+logID+", 0 AS "+logSign, "t")
	record := fmt.Sprintf(postgresRecord, l.name, l.values("0, "+rowRemoved, "OLD"), l.values("0, "+rowAdded, "NEW"))
	trigger := fmt.Sprintf(postgresCreateTrigger, l.name, table)
	return l.name + ".entries", s.exec(ctx, fmt.Sprintf(postgresCreateLog, l.name, table, columns, s.text(record), s.text(trigger)))
}

func (postgresCapture) drop(ctx context.Context, s session, l *changeLog) error {
	return s.exec(ctx, postgresSettings+"DROP SCHEMA IF EXISTS "+l.name+" CASCADE")
}

func (postgresCapture) stamps(ctx context.Context, s session, l *changeLog) ([]string, error) {
	return s.texts(ctx, `SELECT concat_ws(' ', c.oid, c.relfilenode, t.xmin)
		FROM pg_trigger t JOIN pg_class c ON c.oid = t.tgrelid WHERE t.tgname = '`+l.name+`'`)
}

// deleteEntries needs no IDs, because DELETE only sees the rows of its snapshot.
func (postgresCapture) deleteEntries(ctx context.Context, s session, l *changeLog, _ []string) error {
	return s.exec(ctx, "DELETE FROM "+l.quoted)
}
