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
			relowner, relacl, reloptions, relispartition, relpartbound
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

// An index that CREATE INDEX CONCURRENTLY has not finished differs only in indisvalid.
const postgresSchema = postgresRelations + `SELECT current_database(), * FROM (
	SELECT CASE relkind WHEN 'v' THEN 'view' WHEN 'S' THEN 'sequence' WHEN 'c' THEN 'type' ELSE 'table' END, name, '',
		concat_ws(' ', relkind, relpersistence, relispopulated, relrowsecurity, relforcerowsecurity, relreplident, relowner::regrole, relacl, reloptions,
			(SELECT array_agg(inhparent::regclass ORDER BY inhseqno) FROM pg_inherits WHERE inhrelid = id),
			(SELECT ROW(seqtypid::regtype, seqincrement, seqmin, seqmax, seqcycle) FROM pg_sequence WHERE seqrelid = id),
			pg_get_expr(relpartbound, id), obj_description(id, 'pg_class'), CASE WHEN relkind IN ('v', 'm') THEN pg_get_viewdef(id) END)
		FROM r WHERE relkind NOT IN ('i', 'I')
	UNION ALL SELECT 'column', r.name, a.attname::text,
		concat_ws(' ', format_type(a.atttypid, a.atttypmod), a.attnotnull, a.attidentity, a.attcollation::regcollation, a.attacl,
			pg_get_expr(d.adbin, d.adrelid), col_description(r.id, a.attnum))
		FROM r JOIN pg_attribute a ON a.attrelid = r.id AND a.attnum > 0 AND NOT a.attisdropped
		LEFT JOIN pg_attrdef d ON d.adrelid = r.id AND d.adnum = a.attnum WHERE r.relkind NOT IN ('i', 'I', 'S')
	UNION ALL SELECT 'index', r.name, x.relname::text, concat_ws(' ', pg_get_indexdef(i.indexrelid), i.indisvalid)
		FROM r JOIN pg_index i ON i.indrelid = r.id JOIN pg_class x ON x.oid = i.indexrelid
	UNION ALL SELECT 'constraint', r.name, c.conname::text, pg_get_constraintdef(c.oid) FROM r JOIN pg_constraint c ON c.conrelid = r.id
	UNION ALL SELECT 'trigger', r.name, t.tgname::text, concat_ws(' ', pg_get_triggerdef(t.oid), t.tgenabled)
		FROM r JOIN pg_trigger t ON t.tgrelid = r.id AND NOT t.tgisinternal
	UNION ALL SELECT 'disabled trigger', r.name, 'of a foreign key', ''
		FROM r JOIN pg_trigger t ON t.tgrelid = r.id AND t.tgisinternal AND t.tgenabled = 'D'
	UNION ALL SELECT 'policy', r.name, p.polname::text,
		concat_ws(' ', p.polcmd, pg_get_expr(p.polqual, r.id), pg_get_expr(p.polwithcheck, r.id)) FROM r JOIN pg_policy p ON p.polrelid = r.id
	UNION ALL SELECT 'rule', r.name, w.rulename::text, pg_get_ruledef(w.oid)
		FROM r JOIN pg_rewrite w ON w.ev_class = r.id AND w.rulename <> '_RETURN'
	UNION ALL SELECT 'statistics', r.name, s.stxname::text, pg_get_statisticsobjdef(s.oid) FROM r JOIN pg_statistic_ext s ON s.stxrelid = r.id
	UNION ALL SELECT 'publication', '', pubname::text,
		concat_ws(' ', puballtables, (SELECT array_agg(prrelid::regclass::text ORDER BY prrelid::regclass::text) FROM pg_publication_rel WHERE prpubid = p.oid))
		FROM pg_publication p
	UNION ALL SELECT 'cast', '', castsource::regtype || ' to ' || casttarget::regtype, concat_ws(' ', castfunc::regprocedure, castcontext)
		FROM pg_cast WHERE oid >= 16384
	UNION ALL SELECT 'default privileges', '', 'of ' || defaclrole::regrole, concat_ws(' ', defaclnamespace::regnamespace, defaclobjtype, defaclacl)
		FROM pg_default_acl
	UNION ALL SELECT 'database', '', datname::text,
		concat_ws(' ', datdba::regrole, datacl, (SELECT setconfig FROM pg_db_role_setting WHERE setdatabase = d.oid AND setrole = 0))
		FROM pg_database d WHERE datname = current_database()
	UNION ALL SELECT 'function', '', oid::regprocedure::text, concat_ws(' ', prorettype::regtype, prosecdef, proacl, prosrc)
		FROM pg_proc WHERE oid >= 16384 AND pronamespace::regnamespace::text NOT LIKE 'pg\_temp%'
	UNION ALL SELECT 'type', '', t.oid::regtype::text,
		concat_ws(' ', t.typbasetype::regtype, t.typnotnull, t.typdefault,
			(SELECT array_agg(enumlabel ORDER BY enumsortorder) FROM pg_enum WHERE enumtypid = t.oid),
			(SELECT array_agg(pg_get_constraintdef(oid) ORDER BY conname) FROM pg_constraint WHERE contypid = t.oid))
		FROM pg_type t WHERE t.oid >= 16384 AND t.typtype IN ('d', 'e', 'r')
	UNION ALL SELECT 'schema', '', nspname::text, concat_ws(' ', nspacl) FROM pg_namespace WHERE nspname NOT LIKE 'pg\_%'
	UNION ALL SELECT 'extension', '', extname::text, extversion FROM pg_extension
	UNION ALL SELECT 'role', '', rolname::text, concat_ws(' ', rolsuper, rolcanlogin, rolcreatedb, rolconfig,
		(SELECT array_agg(roleid::regrole::text ORDER BY roleid::regrole::text) FROM pg_auth_members WHERE member = o.oid))
		FROM pg_roles o WHERE rolname NOT LIKE 'pg\_%' AND current_database() = 'postgres'
	UNION ALL SELECT 'configuration', '', 'of ' || CASE setrole WHEN 0 THEN 'all roles' ELSE setrole::regrole::text END, setconfig::text
		FROM pg_db_role_setting LEFT JOIN pg_database d ON d.oid = setdatabase
		WHERE (setrole <> 0 AND d.datname = current_database()) OR (setrole = 0 AND setdatabase = 0 AND current_database() = 'postgres')
	UNION ALL SELECT 'prepared transaction', '', gid, '' FROM pg_prepared_xacts WHERE database = current_database()
	) objects`

func postgresDialect() dialect {
	return dialect{
		connect: connectToPostgres,
		quote:   func(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` },

		databases: `SELECT datname FROM pg_database WHERE datallowconn AND NOT datistemplate AND datconnlimit <> -2 AND datname <> 'postgres'`,
		begin:     "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY",
		columns:   postgresColumns,
		schema:    []string{postgresSchema},
		size:      "SELECT pg_database_size(current_database())",
		sessions: `SELECT count(*) FROM pg_stat_activity
			WHERE backend_type = 'client backend' AND application_name <> 'chaosctl'`,
		sequences: postgresRelations + `SELECT current_database() || '.' || id,
			format('SET lock_timeout = 50; SELECT count(nextval(%s)) FROM generate_series(1, {gap})', id) FROM r WHERE relkind = 'S'`,
	}
}
