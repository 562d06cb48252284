package sqlstate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"chaosctl/internal/stdlib/each"
)

// postgresRowLog keeps the log in a schema of its own. The table is unlogged, so it is in no publication and on no replica.
type postgresRowLog struct{}

// The function gets the number of its table, and then the columns to leave out. Without the log, it would fail the application's write, so
// both are dropped together.
const postgresCreateRowLog = postgresSettings + `CREATE SCHEMA IF NOT EXISTS ` + feedName + `;
CREATE UNLOGGED TABLE IF NOT EXISTS ` + feedName + `.entries (id bigserial, number text, old_row jsonb, new_row jsonb, client inet, tx bigint);
DELETE FROM ` + feedName + `.entries;
CREATE OR REPLACE FUNCTION ` + feedName + `.record() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog AS $$
BEGIN
	INSERT INTO ` + feedName + `.entries VALUES (DEFAULT, TG_ARGV[0], to_jsonb(OLD) - TG_ARGV[1:], to_jsonb(NEW) - TG_ARGV[1:], inet_client_addr(), txid_current());
	RETURN NULL;
END $$`

// A materialized view cannot have a trigger.
const postgresCreateRowTrigger = `
DECLARE omitted text;
BEGIN
	SELECT string_agg(', ' || quote_literal(attname), '') INTO omitted FROM pg_attribute
	WHERE attrelid = %[2]s::regclass AND attnum > 0 AND NOT attisdropped AND attname <> ALL (ARRAY[%[3]s]::text[]);
	EXECUTE concat('DROP TRIGGER IF EXISTS ` + feedName + ` ON ', %[2]s);
	EXECUTE concat('CREATE TRIGGER ` + feedName + ` AFTER INSERT OR UPDATE OR DELETE ON ', %[2]s,
		' FOR EACH ROW EXECUTE PROCEDURE ` + feedName + `.record(%[1]d', omitted, ')');
EXCEPTION WHEN wrong_object_type THEN NULL;
END`

func (postgresRowLog) isReplica(ctx context.Context, s session) (bool, error) {
	answer, err := s.texts(ctx, "SELECT pg_is_in_recovery()")
	return slices.Contains(answer, "t"), err
}

// install takes one table at a time, because a transaction with the locks of several could deadlock with the application.
func (postgresRowLog) install(ctx context.Context, s session, tables []fedTable) error {
	if err := s.exec(ctx, postgresCreateRowLog); err != nil {
		return err
	}
	for _, t := range tables {
		columns := strings.Join(each.Map(t.Columns, func(c Column) string { return s.text(c.Name) }), ", ")
		statement := postgresSettings + "DO " + s.text(fmt.Sprintf(postgresCreateRowTrigger, t.number, s.text(t.target()), columns))
		err := s.exec(ctx, statement)
		for isLockTimeout(err) {
			err = s.exec(ctx, statement)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", t.name, err)
		}
	}
	return nil
}

func isLockTimeout(err error) bool {
	const lockNotAvailable = "55P03"
	failure, isOfServer := errors.AsType[*pgconn.PgError](err)
	return isOfServer && failure.Code == lockNotAvailable
}

// take lets the server end its session once that is idle. CREATE DATABASE waits five seconds for other sessions to leave its template, so
// the application can still copy or drop the database. Servers before version 14 lack that setting.
func (postgresRowLog) take(ctx context.Context, s session, entry func([][]byte)) error {
	return s.query(ctx, `DO $$ BEGIN SET idle_session_timeout = '700ms'; EXCEPTION WHEN undefined_object THEN NULL; END $$;
		SET LOCAL synchronous_commit = off; WITH taken AS (DELETE FROM `+feedName+`.entries RETURNING *)
		SELECT number, old_row, new_row, host(client), tx FROM taken ORDER BY id`, entry)
}

func (postgresRowLog) remove(ctx context.Context, s session) error {
	return s.exec(ctx, postgresSettings+"DROP SCHEMA IF EXISTS "+feedName+" CASCADE")
}
