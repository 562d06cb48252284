package sqlstate

import (
	"context"
	"database/sql"
	"errors"
	"strings"

	"github.com/go-sql-driver/mysql"
)

type mysqlConnection struct {
	pool *sql.DB
	conn *sql.Conn
}

func connectToMySQL(ctx context.Context, s Server, _ string) (connection, error) {
	config := mysql.NewConfig()
	config.Net = "tcp"
	config.Addr = s.Address
	config.User = s.User
	config.Passwd = s.Password
	config.DialFunc = s.Dial
	config.Logger = &mysql.NopLogger{}
	config.MultiStatements = true
	config.Params = map[string]string{"time_zone": "'+00:00'", "lock_wait_timeout": "5", "sql_mode": "''"}
	connector, err := mysql.NewConnector(config)
	if err != nil {
		return nil, err
	}
	pool := sql.OpenDB(connector)
	conn, err := pool.Conn(ctx)
	if err != nil {
		return nil, errors.Join(err, pool.Close())
	}
	// MySQL, but not MariaDB, otherwise reports sizes and counters that may be a day old.
	_, _ = conn.ExecContext(ctx, "SET information_schema_stats_expiry = 0")
	return mysqlConnection{pool: pool, conn: conn}, nil
}

func (c mysqlConnection) query(ctx context.Context, text string, row func([][]byte)) error {
	rows, err := c.conn.QueryContext(ctx, text)
	if err != nil {
		return err
	}
	defer func() { _ = rows.Close() }() // after an error, or for the second time
	names, err := rows.Columns()
	if err != nil {
		return err
	}
	values := make([][]byte, len(names))
	targets := make([]any, len(names))
	for i := range targets {
		targets[i] = (*sql.RawBytes)(&values[i])
	}
	for rows.Next() {
		for i := range values {
			values[i] = []byte{} // Scan appends a number to it, and would leave an empty string nil
		}
		if err := rows.Scan(targets...); err != nil {
			return err
		}
		row(values)
	}
	return errors.Join(rows.Err(), rows.Close())
}

func (c mysqlConnection) close() {
	_ = c.conn.Close() // it has only read
	_ = c.pool.Close()
}

const mysqlOwn = ` NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema') `

// mysqlQuoted is the name of the table of the row t for a query.
const mysqlQuoted = "concat('`', replace(t.table_schema, '`', '``'), '`.`', replace(t.table_name, '`', '``'), '`')"

// A sequence of MariaDB is a table too, but its one row is only its position. A FLOAT is printed with six digits, unless it becomes a DOUBLE.
const mysqlColumns = `SELECT t.table_schema, t.table_name, ` + mysqlQuoted + `, t.column_name,
		t.column_key = 'PRI', t.extra LIKE '%auto_increment%' OR coalesce(t.column_default, '') LIKE 'nextval(%',
		t.data_type IN ('tinyint', 'smallint', 'mediumint', 'int', 'bigint', 'decimal', 'float', 'double'),
		t.data_type IN ('date', 'time', 'datetime', 'timestamp'),
		IF(t.data_type = 'float', ' + 0e0', '')
	FROM information_schema.columns t WHERE t.table_schema` + mysqlOwn + `AND (t.table_schema, t.table_name) IN (
		SELECT table_schema, table_name FROM information_schema.tables
		WHERE table_schema` + mysqlOwn + `AND table_type IN ('BASE TABLE', 'SYSTEM VERSIONED'))`

func mysqlSchema() []string {
	return []string{
		`SELECT schema_name, 'database', '', schema_name, default_collation_name FROM information_schema.schemata WHERE schema_name` + mysqlOwn,
		`SELECT table_schema, 'table', table_name, '', concat_ws(' ', table_type, engine, table_collation, create_options, table_comment)
			FROM information_schema.tables WHERE table_type <> 'VIEW' AND table_schema` + mysqlOwn,
		`SELECT table_schema, 'view', table_name, '', concat_ws(' ', view_definition, security_type, check_option)
			FROM information_schema.views WHERE table_schema` + mysqlOwn,
		`SELECT table_schema, 'column', table_name, column_name,
			concat_ws(' ', column_type, is_nullable, column_default, extra, collation_name, generation_expression, column_comment)
			FROM information_schema.columns WHERE table_schema` + mysqlOwn,
		`SELECT table_schema, 'index', table_name, index_name, concat_ws(' ', non_unique, seq_in_index, column_name, sub_part, index_type)
			FROM information_schema.statistics WHERE table_schema` + mysqlOwn,
		`SELECT table_schema, 'constraint', table_name, constraint_name, constraint_type
			FROM information_schema.table_constraints WHERE constraint_type IN ('FOREIGN KEY', 'CHECK') AND table_schema` + mysqlOwn,
		`SELECT constraint_schema, 'constraint', table_name, constraint_name, concat_ws(' ', referenced_table_name, update_rule, delete_rule)
			FROM information_schema.referential_constraints WHERE constraint_schema` + mysqlOwn,
		`SELECT trigger_schema, 'trigger', event_object_table, trigger_name, concat_ws(' ', action_timing, event_manipulation, action_statement)
			FROM information_schema.triggers WHERE trigger_schema` + mysqlOwn,
		`SELECT routine_schema, 'function', '', routine_name, routine_definition FROM information_schema.routines WHERE routine_schema` + mysqlOwn,
		`SELECT event_schema, 'event', '', event_name, event_definition FROM information_schema.events WHERE event_schema` + mysqlOwn,
		`SELECT '', 'user', '', grantee, privilege_type FROM information_schema.user_privileges`,
		`SELECT '', 'user', '', grantee, concat_ws(' ', privilege_type, table_schema) FROM information_schema.schema_privileges`,
		`SELECT '', 'user', '', grantee, concat_ws(' ', privilege_type, table_schema, table_name) FROM information_schema.table_privileges`,
	}
}

func mysqlDialect() dialect {
	return dialect{
		connect: connectToMySQL,
		quote:   func(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" },

		begin:   "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY",
		columns: mysqlColumns,
		schema:  mysqlSchema(),
		unprotected: `SELECT count(*) FROM information_schema.tables JOIN information_schema.engines USING (engine)
			WHERE transactions <> 'YES' AND table_type = 'BASE TABLE' AND table_schema` + mysqlOwn,
		size: "SELECT sum(data_length + index_length) FROM information_schema.tables WHERE table_schema" + mysqlOwn,
		sessions: `SELECT count(*) FROM information_schema.processlist
			WHERE id <> connection_id() AND command <> 'Daemon' AND user <> 'system user'`,
		// MySQL shows no counter for a table that has never had a row.
		sequences: `SELECT ` + mysqlQuoted + `, concat('SET lock_wait_timeout = 0; ', CASE t.table_type
				WHEN 'SEQUENCE' THEN concat('DO NEXTVAL(', ` + mysqlQuoted + `, ')')
				ELSE concat('ALTER TABLE ', ` + mysqlQuoted + `, ' AUTO_INCREMENT = ', coalesce(t.auto_increment, 1) + {gap}) END)
			FROM information_schema.tables t WHERE t.table_schema` + mysqlOwn + `AND (t.table_type = 'SEQUENCE' OR (t.table_schema, t.table_name) IN (
				SELECT table_schema, table_name FROM information_schema.columns WHERE extra LIKE '%auto_increment%' AND table_schema` + mysqlOwn + `))`,
	}
}
