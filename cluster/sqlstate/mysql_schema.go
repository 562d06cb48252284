package sqlstate

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/go-sql-driver/mysql"
)

// mysqlSchema has the parts whose SHOW CREATE would vary with their history, or with the time of their creation.
func mysqlSchema() []string {
	return []string{
		`SELECT schema_name, 'database', '', schema_name, default_collation_name FROM information_schema.schemata WHERE schema_name` + mysqlOwn,
		`SELECT table_schema, 'column', table_name, column_name, concat_ws(' ', column_type, collation_name)
			FROM information_schema.columns WHERE table_schema` + mysqlOwn,
		`SELECT trigger_schema, 'trigger', event_object_table, trigger_name,
			concat_ws(' ', action_timing, event_manipulation, action_order, definer, sql_mode, action_statement)
			FROM information_schema.triggers WHERE trigger_schema` + mysqlOwn,
		`SELECT event_schema, 'event', '', event_name,
			concat_ws(' ', definer, interval_value, interval_field, status, on_completion, sql_mode, event_comment, event_definition)
			FROM information_schema.events WHERE event_schema` + mysqlOwn,
		`SELECT event_schema, 'schedule', '', concat('of event ', event_name), concat_ws(' ', execute_at, starts, ends)
			FROM information_schema.events WHERE event_schema` + mysqlOwn,
	}
}

// mysqlAccount is the name of the account of a row of mysql.user. A role of MariaDB has no host.
const mysqlAccount = `IF(host = '' AND version() LIKE '%MariaDB%', quote(user), concat(quote(user), '@', quote(host)))`

// mysqlShown gives the database, the kind, the table and the name of objects, and a statement that shows the definition.
func mysqlShown() []string {
	return []string{
		`SELECT table_schema, IF(table_type = 'VIEW', 'view', 'table'), table_name, '',
			concat('SHOW CREATE ', IF(table_type = 'SEQUENCE', 'SEQUENCE ', 'TABLE '), ` + mysqlQuoted + `)
			FROM information_schema.tables t WHERE table_type <> 'TEMPORARY' AND table_schema` + mysqlOwn,
		`SELECT table_schema, 'function', '', table_name, concat('SHOW CREATE ', routine_type, ' ', ` + mysqlQuoted + `) FROM (
			SELECT routine_schema AS table_schema, routine_name AS table_name, routine_type FROM information_schema.routines) t
			WHERE table_schema` + mysqlOwn,
		`SELECT '', 'user', '', ` + mysqlAccount + `, concat('SHOW CREATE USER ', ` + mysqlAccount + `) FROM mysql.user WHERE host <> ''`,
		`SELECT '', 'user', '', ` + mysqlAccount + `, concat('SHOW GRANTS FOR ', ` + mysqlAccount + `) FROM mysql.user`,
		`SELECT '', 'user', '', concat(quote(substring_index(current_user(), '@', 1)), '@', quote(substring_index(current_user(), '@', -1))), 'SHOW GRANTS'`,
	}
}

var (
	// mysqlNoise matches counters and passwords. It also matches character sets, which MySQL spells out after any ALTER TABLE.
	mysqlNoise = regexp.MustCompile(`(?s) AUTO_INCREMENT=\d+| (AS|USING|BY PASSWORD) ('(\\.|[^\\'])*'|0x\w+)| (CHARACTER SET|COLLATE) \w+|\b_(utf8\w*|latin1|ascii)\b`)
	// mysqlTablePart matches a line of SHOW CREATE TABLE, up to the name of its part.
	mysqlTablePart = regexp.MustCompile("^  (?:(PRIMARY) KEY|((?:\\w+ )?KEY |CONSTRAINT |)`((?:[^`]|``)*)`)")
)

// readShown adds the server's own definitions. It leaves out those that the account may not see.
func readShown(ctx context.Context, s session, schema map[Object]Cell) error {
	type shown struct {
		Object
		statement string
	}
	var all []shown
	for _, text := range mysqlShown() {
		err := s.query(ctx, text, func(row [][]byte) { all = append(all, shown{s.objectOf(row), string(row[4])}) })
		if err != nil && !isHidden(err) {
			return err
		}
	}
	for _, o := range all {
		err := s.query(ctx, o.statement, func(row [][]byte) {
			if o.Kind == KindTable {
				addTable(schema, o.Object, mysqlNoise.ReplaceAllString(string(row[1]), ""))
				return
			}
			for _, value := range row {
				if o.Kind == "user" {
					value = mysqlNoise.ReplaceAll(value, nil)
				}
				schema[o.Object] += cellOf(value)
			}
		})
		if err != nil && !isHidden(err) {
			return err
		}
	}
	return nil
}

// isHidden reports whether the server denies access, or ignores an account, as it does one with a host name under skip_name_resolve.
func isHidden(err error) bool {
	const databaseDenied, tableDenied, columnDenied, statementDenied = 1044, 1142, 1143, 1227
	const noUser, noGrant, userFailed = 1133, 1141, 1396
	refusal, isRefusal := errors.AsType[*mysql.MySQLError](err)
	hiding := []uint16{databaseDenied, tableDenied, columnDenied, statementDenied, noUser, noGrant, userFailed}
	return isRefusal && slices.Contains(hiding, refusal.Number)
}

// addTable gives each line of SHOW CREATE TABLE to its column, index or constraint, so that their order does not count. The rest, such as
// options and partitions, belongs to the table.
func addTable(schema map[Object]Cell, table Object, definition string) {
	for line := range strings.SplitSeq(definition, "\n") {
		part := table
		if match := mysqlTablePart.FindStringSubmatch(line); match != nil {
			part.Name = match[1] + strings.ReplaceAll(match[3], "``", "`")
			part.Kind = cmp.Or(map[string]string{"": KindColumn, "CONSTRAINT": "constraint"}[strings.TrimSpace(match[1]+match[2])], "index")
		}
		schema[part] += cellOf([]byte(strings.TrimSuffix(line, ",")))
	}
}
