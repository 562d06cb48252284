package sqlstate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"
)

// mysqlRowLog keeps the log in a database of its own. For an account that cannot create one, it is beside the first table.
//
// There are two logs, so that a rollback treats an entry like its row, which MyISAM keeps. Their IDs come from uuid_short, because
// AUTO_INCREMENT would lock a log until the end of the application's statement. The statements enter the binary log: a replica needs the
// tables for the entries that it gets.
type mysqlRowLog struct {
	transactional, plain string
}

type mysqlTable struct{ database, name string }

func (t mysqlTable) quoted(d dialect) string { return d.quote(t.database) + "." + d.quote(t.name) }

// mysqlInstallers is the number of sessions that create triggers, each of which waits for a sync.
const mysqlInstallers = 8

// isReplica relies on the columns of an empty result giving no row. An account that may not ask is taken to be on a primary.
func (*mysqlRowLog) isReplica(ctx context.Context, s session) (bool, error) {
	sources, _ := s.texts(ctx, "SHOW REPLICA STATUS")
	return len(sources) > 0, nil
}

// schemaVersion counts the statements that change tables. The server counts a statement when it begins, so the version also names the
// sessions that still run one.
func (*mysqlRowLog) schemaVersion(ctx context.Context, s session, known string) (version string, err error) {
	err = s.query(ctx, `SHOW GLOBAL STATUS WHERE variable_name IN
		('Com_create_table', 'Com_alter_table', 'Com_rename_table', 'Com_drop_table', 'Com_drop_db')`, func(row [][]byte) { version += string(row[1]) + " " })
	if err != nil || version == known {
		return version, err
	}
	running, err := s.texts(ctx, `SELECT id FROM information_schema.processlist
		WHERE id <> connection_id() AND lower(info) REGEXP '(create|alter|rename|drop)[a-z[:space:]]+(table|database|schema)' ORDER BY id`)
	return version + strings.Join(running, " "), err
}

func (l *mysqlRowLog) create(ctx context.Context, s session, neighbor Object) error {
	if l.plain == "" { // The triggers of an earlier Feed may have the names that this one gives to other tables.
		if err := l.dropTriggers(ctx, s); err != nil {
			return err
		}
	}
	home := feedName
	if s.exec(ctx, "CREATE DATABASE IF NOT EXISTS "+home) != nil {
		home = neighbor.Database
	}
	l.transactional = mysqlTable{home, feedName + "_innodb"}.quoted(s.dialect)
	l.plain = mysqlTable{home, feedName + "_myisam"}.quoted(s.dialect)
	const create = `CREATE TABLE IF NOT EXISTS %s (id bigint unsigned PRIMARY KEY, number int, old_row longblob, new_row longblob,
		client varchar(255), tx bigint) ENGINE = %s; DELETE FROM %[1]s;`
	return s.exec(ctx, fmt.Sprintf(create, l.transactional, "InnoDB")+fmt.Sprintf(create, l.plain, "MyISAM"))
}

func (*mysqlRowLog) listTriggers() string {
	return "SELECT table_schema, event_object_table, concat('DROP TRIGGER IF EXISTS ', " + mysqlQuoted + `, ';') FROM (
		SELECT trigger_schema AS table_schema, trigger_name AS table_name, event_object_table FROM information_schema.triggers
		WHERE trigger_name LIKE '` + feedName + "%') t"
}

// limitLockWait rounds to seconds. MariaDB accepts 0, and MySQL raises that to 1.
func (*mysqlRowLog) limitLockWait(limit time.Duration) string {
	return fmt.Sprintf("SET lock_wait_timeout = %.0f;", limit.Seconds())
}

func (l *mysqlRowLog) install(ctx context.Context, s session, tables []*installation, limit time.Duration) {
	lackRollback, err := s.texts(ctx, "SELECT "+mysqlQuoted+` FROM information_schema.tables t JOIN information_schema.engines USING (engine)
		WHERE transactions <> 'YES' AND table_schema`+mysqlOwn)
	errs := inParallel(ctx, s, tables, func(own session, t *installation) error {
		if err != nil {
			return err
		}
		if limit == runningLockWait && hasMetadataLock(ctx, own, t.object) {
			return errLocked
		}
		log := l.transactional
		if slices.Contains(lackRollback, t.quoted) {
			log = l.plain
		}
		return own.exec(ctx, l.limitLockWait(limit)+t.drops+mysqlRowTriggers(s.dialect, t.fedTable, log))
	})
	for i, t := range tables {
		t.err = errs[i]
	}
}

// hasMetadataLock spares MySQL its shortest wait of a second, in which it could end a deadlock by rolling the application back.
// MariaDB shows no locks by default, but it does not wait either.
func hasMetadataLock(ctx context.Context, s session, table Object) bool {
	locks, _ := s.texts(ctx, "SELECT 1 FROM performance_schema.metadata_locks WHERE object_schema = "+s.text(table.Database)+" AND object_name = "+s.text(table.Table))
	return len(locks) > 0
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

// inParallel calls a function for each item with one of several new sessions, and returns the error of each item.
func inParallel[T any](ctx context.Context, s session, items []T, use func(session, T) error) []error {
	errs := make([]error, len(items))
	var group sync.WaitGroup
	for first := range min(mysqlInstallers, len(items)) {
		group.Go(func() {
			own, err := openSession(ctx, s.server, "")
			if err == nil {
				defer own.close()
			}
			for i := first; i < len(items); i += mysqlInstallers {
				errs[i] = err
				if err == nil {
					errs[i] = use(own, items[i])
				}
			}
		})
	}
	group.Wait()
	return errs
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

func (l *mysqlRowLog) dropTriggers(ctx context.Context, s session) error {
	var drops []string
	err := s.query(ctx, l.listTriggers(), func(row [][]byte) { drops = append(drops, string(row[2])) })
	errs := inParallel(ctx, s, drops, func(own session, drop string) error { return own.exec(ctx, drop) })
	return errors.Join(append(errs, err)...)
}

func (l *mysqlRowLog) remove(ctx context.Context, s session) error {
	if err := l.dropTriggers(ctx, s); err != nil {
		return err
	}
	if err := s.exec(ctx, "DROP TABLE IF EXISTS "+l.transactional+", "+l.plain); err != nil {
		return err
	}
	return s.exec(ctx, "DROP DATABASE IF EXISTS "+feedName)
}
