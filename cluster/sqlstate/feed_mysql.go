package sqlstate

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
)

// mysqlRowLog keeps the log in a database of its own. For an account that cannot create one, it is beside the first table.
//
// There are two logs, so that a rollback treats an entry like its row, which MyISAM keeps. Their IDs come from uuid_short, because
// AUTO_INCREMENT would lock a log until the end of the application's statement. The statements enter the binary log: a replica needs the
// tables for the entries that it gets.
type mysqlRowLog struct {
	transactional, plain string
}

// mysqlInstallers is the number of sessions that create triggers, each of which waits for a sync.
const mysqlInstallers = 8

// isReplica relies on the columns of an empty result giving no row. An account that may not ask is taken to be on a primary.
func (*mysqlRowLog) isReplica(ctx context.Context, s session) (bool, error) {
	sources, _ := s.texts(ctx, "SHOW REPLICA STATUS")
	return len(sources) > 0, nil
}

func (l *mysqlRowLog) install(ctx context.Context, s session, tables []fedTable) error {
	home := feedName
	if s.exec(ctx, "CREATE DATABASE IF NOT EXISTS "+home) != nil {
		home = tables[0].object.Database
	}
	l.transactional = mysqlTable{home, feedName + "_innodb"}.quoted(s.dialect)
	l.plain = mysqlTable{home, feedName + "_myisam"}.quoted(s.dialect)
	const create = `CREATE TABLE IF NOT EXISTS %s (id bigint unsigned PRIMARY KEY, number int, old_row longblob, new_row longblob,
		client varchar(255), tx bigint) ENGINE = %s; DELETE FROM %[1]s;`
	if err := s.exec(ctx, fmt.Sprintf(create, l.transactional, "InnoDB")+fmt.Sprintf(create, l.plain, "MyISAM")); err != nil {
		return err
	}
	lackRollback, err := s.texts(ctx, "SELECT "+mysqlQuoted+` FROM information_schema.tables t JOIN information_schema.engines USING (engine)
		WHERE transactions <> 'YES' AND table_schema`+mysqlOwn)
	if err != nil {
		return err
	}
	var statements []string
	for _, t := range tables {
		log := l.transactional
		if slices.Contains(lackRollback, t.quoted) {
			log = l.plain
		}
		statements = append(statements, mysqlRowTriggers(s.dialect, t, log))
	}
	if err := dropRowTriggers(ctx, s); err != nil {
		return err
	}
	return execInParallel(ctx, s, statements)
}

// mysqlRowTriggers ignores the errors 1054 and 1146, so that a dropped column or log breaks no write.
func mysqlRowTriggers(d dialect, t fedTable, log string) string {
	object := func(row string) string {
		var fields []string
		for _, c := range t.Columns {
			value := row + "." + d.quote(c.Name)
			if !c.IsNumber {
				value = "IF(charset(" + value + ") = 'binary' AND NOT " + fmt.Sprint(c.IsTime) + ", hex(" + value + "), convert(" + value + " USING utf8mb4))"
			}
			fields = append(fields, d.text(c.Name), value)
		}
		return "json_object(" + strings.Join(fields, ", ") + ")"
	}
	var statements strings.Builder
	for event, rows := range map[string]string{
		"INSERT": "NULL, " + object("NEW"), "UPDATE": object("OLD") + ", " + object("NEW"), "DELETE": object("OLD") + ", NULL",
	} {
		name := mysqlTable{t.object.Database, fmt.Sprintf("%s_%d_%s", feedName, t.number, event)}.quoted(d)
		fmt.Fprintf(&statements, `CREATE TRIGGER %s AFTER %s ON %s FOR EACH ROW BEGIN DECLARE CONTINUE HANDLER FOR 1054, 1146 BEGIN END;
			INSERT INTO %s VALUES (uuid_short(), %d, %s, substring_index(user(), '@', -1), connection_id()); END;`, name, event, t.quoted, log, t.number, rows)
	}
	return statements.String()
}

func execInParallel(ctx context.Context, s session, statements []string) error {
	group, ctx := errgroup.WithContext(ctx)
	for share := range slices.Chunk(statements, 1+len(statements)/mysqlInstallers) {
		group.Go(func() error {
			return withSession(ctx, s.server, "", func(own session) (err error) {
				for i := 0; i < len(share) && err == nil; i++ {
					err = own.exec(ctx, share[i])
				}
				return err
			})
		})
	}
	return group.Wait()
}

func dropRowTriggers(ctx context.Context, s session) error {
	var statements []string
	err := s.query(ctx, "SELECT trigger_schema, trigger_name FROM information_schema.triggers WHERE trigger_name LIKE '"+feedName+"%'", func(row [][]byte) {
		statements = append(statements, "DROP TRIGGER IF EXISTS "+mysqlTable{string(row[0]), string(row[1])}.quoted(s.dialect))
	})
	if err != nil {
		return err
	}
	return execInParallel(ctx, s, statements)
}

// take deletes each entry by itself. The server may turn a list of IDs into a scan, which would wait for uncommitted entries.
func (l *mysqlRowLog) take(ctx context.Context, s session, entry func([][]byte)) error {
	const fields = "number, old_row, new_row, client, tx, id"
	const batchSize = 200 // A query has a limited length.
	var deletions []string
	query := fmt.Sprintf("SELECT %s, %s FROM %s UNION ALL SELECT %[1]s, %[4]s FROM %[5]s ORDER BY id", fields, s.text(l.transactional), l.transactional, s.text(l.plain), l.plain)
	err := s.query(ctx, query, func(row [][]byte) {
		entry(row)
		deletions = append(deletions, fmt.Sprintf("DELETE FROM %s WHERE id = %s;", row[6], row[5]))
	})
	for batch := range slices.Chunk(deletions, batchSize) {
		if err == nil {
			err = s.exec(ctx, "BEGIN;"+strings.Join(batch, "")+"COMMIT")
		}
	}
	return err
}

func (l *mysqlRowLog) remove(ctx context.Context, s session) error {
	if err := dropRowTriggers(ctx, s); err != nil || l.plain == "" {
		return err
	}
	if err := s.exec(ctx, "DROP TABLE IF EXISTS "+l.transactional+", "+l.plain); err != nil {
		return err
	}
	return s.exec(ctx, "DROP DATABASE IF EXISTS "+feedName)
}
