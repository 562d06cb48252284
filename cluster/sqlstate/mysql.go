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

func mysqlDialect() dialect {
	return dialect{
		connect: connectToMySQL,
		quote:   func(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" },
		text:    escapedString,

		begin:     "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; START TRANSACTION WITH CONSISTENT SNAPSHOT",
		columns:   mysqlColumns,
		schema:    mysqlSchema(),
		readShown: readShown,
		unprotected: `SELECT count(*) FROM information_schema.tables JOIN information_schema.engines USING (engine)
			WHERE transactions <> 'YES' AND table_type = 'BASE TABLE' AND table_schema` + mysqlOwn,
		writes: mysqlWrites,
		size:   "SELECT sum(data_length + index_length) FROM information_schema.tables WHERE table_schema" + mysqlOwn,
		sessions: `SELECT count(*), count(nullif(command, 'Sleep')) FROM information_schema.processlist
			WHERE id <> connection_id() AND command <> 'Daemon' AND user <> 'system user'`,
		// MySQL shows no counter for a table that has never had a row.
		sequences: `SELECT ` + mysqlQuoted + `, concat('SET lock_wait_timeout = 0; ', CASE t.table_type
				WHEN 'SEQUENCE' THEN concat('DO NEXTVAL(', ` + mysqlQuoted + `, ')')
				ELSE concat('ALTER TABLE ', ` + mysqlQuoted + `, ' AUTO_INCREMENT = ', coalesce(t.auto_increment, 1) + {gap}) END)
			FROM information_schema.tables t WHERE t.table_schema` + mysqlOwn + `AND (t.table_type = 'SEQUENCE' OR (t.table_schema, t.table_name) IN (
				SELECT table_schema, table_name FROM information_schema.columns WHERE extra LIKE '%auto_increment%' AND table_schema` + mysqlOwn + `))`,
	}
}
