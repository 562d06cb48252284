package sqlstate

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

type postgresConnection struct{ conn *pgconn.PgConn }

func connectToPostgres(ctx context.Context, s Server, database string) (connection, error) {
	target := url.URL{
		Scheme: "postgres", User: url.UserPassword(s.User, s.Password), Host: s.Address, Path: "/" + cmp.Or(database, "postgres"),
		RawQuery: "sslmode=disable&target_session_attrs=any&require_auth=&channel_binding=disable",
	}
	config, err := pgconn.ParseConfig(target.String())
	if err != nil {
		return nil, err
	}
	// These replace the settings of the user's environment, and those that a migration gives to the database.
	config.RuntimeParams = map[string]string{
		"application_name": "chaosctl", "search_path": "pg_catalog, public", "TimeZone": "UTC", "DateStyle": "ISO",
		"lock_timeout": "5s", "statement_timeout": "0", "jit": "off", "max_parallel_workers_per_gather": "0",
	}
	if s.Dial != nil {
		config.DialFunc = s.Dial
	}
	conn, err := pgconn.ConnectConfig(ctx, config)
	return postgresConnection{conn}, err
}

func (c postgresConnection) query(ctx context.Context, text string, row func([][]byte)) error {
	results := c.conn.Exec(ctx, text)
	var err error
	for results.NextResult() {
		rows := results.ResultReader()
		for rows.NextRow() {
			row(rows.Values())
		}
		_, closeErr := rows.Close()
		err = errors.Join(err, closeErr)
	}
	return cmp.Or(results.Close(), err)
}

func (c postgresConnection) close() {
	_ = c.conn.Close(context.Background()) // it has only read
}

// postgresRelations names the relations of users. Their numbers begin at 16384.
const postgresRelations = `WITH r AS (
	SELECT c.*, c.oid AS id, format('%I.%I', n.nspname, c.relname) AS quoted,
		CASE n.nspname WHEN 'public' THEN c.relname::text ELSE n.nspname || '.' || c.relname END AS name
	FROM (SELECT oid, relname, relnamespace, relkind, relpersistence, relispopulated, relrowsecurity, relforcerowsecurity, relreplident,
			relowner, relacl, reloptions, relispartition, relpartbound, reltoastrelid, reltablespace, relam
		FROM pg_class WHERE oid >= 16384 AND relpersistence <> 't') c
	JOIN pg_namespace n ON n.oid = c.relnamespace AND n.nspname <> 'pg_toast') `

// A partitioned table stands for its partitions, because the key or the time decides which of them gets a row.
const postgresColumns = postgresRelations + `
	SELECT current_database(), r.name, CASE r.relkind WHEN 'p' THEN '' ELSE 'ONLY ' END || r.quoted, a.attname,
		EXISTS (SELECT FROM pg_index i WHERE i.indrelid = r.id AND i.indisprimary AND a.attnum = ANY (i.indkey))::int,
		(a.attidentity <> '' OR coalesce(pg_get_expr(d.adbin, d.adrelid), '') LIKE 'nextval(%')::int,
		(t.typcategory = 'N')::int, (t.typcategory = 'D')::int,
		CASE WHEN 'money'::regtype IN (t.oid, t.typbasetype) THEN '::numeric' ELSE '' END
	FROM r JOIN pg_attribute a ON a.attrelid = r.id AND a.attnum > 0 AND NOT a.attisdropped
	JOIN pg_type t ON t.oid = a.atttypid
	LEFT JOIN pg_attrdef d ON d.adrelid = r.id AND d.adnum = a.attnum
	WHERE r.relkind IN ('r', 'm', 'p') AND r.relispopulated AND NOT r.relispartition`

func postgresDialect() dialect {
	return dialect{
		connect: connectToPostgres,
		quote:   func(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` },
		text:    func(value string) string { return "E" + escapedString(value) },

		databases: `SELECT datname FROM pg_database WHERE datallowconn AND NOT datistemplate AND datconnlimit <> -2 AND datname <> 'postgres'`,
		begin:     "BEGIN ISOLATION LEVEL REPEATABLE READ",
		columns:   postgresColumns,
		schema:    []string{postgresSchema()},
		writes:    postgresWrites,
		size:      "SELECT pg_database_size(current_database())",
		sessions: `SELECT count(*), count(*) FILTER (WHERE state <> 'idle' OR pid IN (SELECT pid FROM pg_locks)) FROM pg_stat_activity
			WHERE backend_type = 'client backend' AND application_name <> 'chaosctl'`,
		sequences: postgresRelations + `SELECT current_database() || '.' || id,
			format('SET lock_timeout = 50; SELECT count(nextval(%s)) FROM generate_series(1, {gap})', id) FROM r WHERE relkind = 'S'`,
	}
}
