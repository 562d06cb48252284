package sqlstate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"
)

// mysqlCapture keeps the change logs in a database of their own. For an account that cannot create one, a log is beside its table.
type mysqlCapture struct {
	foreignKeys []foreignKey // nil until the first log is created
}

// mysqlTrigger identifies a trigger of one change log.
type mysqlTrigger struct {
	table mysqlTable
	event string // such as "AFTER INSERT"
}

type mysqlTable struct{ database, name string }

func (t mysqlTable) quoted(d dialect) string { return d.quote(t.database) + "." + d.quote(t.name) }

// schemaVersion counts statements, because a query of information_schema takes milliseconds.
func (*mysqlCapture) schemaVersion(ctx context.Context, s session) (string, error) {
	return mysqlCounters(ctx, s, "Com_create_table", "Com_drop_table", "Com_drop_db", "Com_rename_table", "Com_alter_table", "Com_truncate", "Com_drop_trigger")
}

func mysqlCounters(ctx context.Context, s session, names ...string) (counters string, err error) {
	err = s.query(ctx, "SHOW GLOBAL STATUS WHERE variable_name IN ('"+strings.Join(names, "', '")+"')", func(row [][]byte) {
		counters += " " + string(row[1])
	})
	return counters, err
}

// prepareMySQL limits the wait for a lock, behind which the application would queue. It also keeps the statements out of the binary
// log, if the account may do that.
func prepareMySQL(ctx context.Context, s session) error {
	_ = s.exec(ctx, "SET sql_log_bin = 0")
	return s.exec(ctx, "SET lock_wait_timeout = 1, innodb_lock_wait_timeout = 1")
}

// create gives the log the engine of its table, so that a rollback treats both alike. The IDs come from uuid_short, because
// AUTO_INCREMENT would lock the log until the end of the application's statement.
func (c *mysqlCapture) create(ctx context.Context, s session, l *changeLog) (string, error) {
	defer func() { _ = s.exec(ctx, "SET lock_wait_timeout = 5") }() // the next query reports a lost connection
	if err := prepareMySQL(ctx, s); err != nil {
		return "", err
	}
	engine, err := s.texts(ctx, "SELECT engine FROM information_schema.tables WHERE engine IN ('InnoDB', 'MyISAM', 'Aria', 'MEMORY') AND table_schema = "+
		s.text(l.object.Database)+" AND table_name = "+s.text(l.object.Table))
	if err != nil || len(engine) == 0 {
		return "", cmp.Or(err, errors.ErrUnsupported)
	}
	home := logPrefix
	if s.exec(ctx, "CREATE DATABASE IF NOT EXISTS "+home) != nil {
		home = l.object.Database
	}
	log := mysqlTable{home, l.name}.quoted(s.dialect)
	err = s.exec(ctx, fmt.Sprintf("CREATE TABLE IF NOT EXISTS %s (PRIMARY KEY (%s)) ENGINE = %s SELECT %s FROM %s t LIMIT 0; DELETE FROM %[1]s",
		log, logID, engine[0], l.values("uuid_short() AS "+logID+", "+rowRemoved+" AS "+logSign, "t"), l.shape.quoted))
	if err != nil {
		return "", err
	}
	return log, c.createTriggers(ctx, s, l, log)
}

func (c *mysqlCapture) createTriggers(ctx context.Context, s session, l *changeLog, log string) (err error) {
	if c.foreignKeys == nil {
		if c.foreignKeys, err = readForeignKeys(ctx, s); err != nil {
			return err
		}
	}
	table := mysqlTable{l.object.Database, l.object.Table}
	bodies, err := cascadeTriggers(l, log, table, c.foreignKeys)
	if err != nil {
		return err
	}
	removal := fmt.Sprintf("INSERT INTO %s VALUES (%s);", log, l.values("uuid_short(), "+rowRemoved, "OLD"))
	addition := fmt.Sprintf("INSERT INTO %s VALUES (%s);", log, l.values("uuid_short(), "+rowAdded, "NEW"))
	bodies[mysqlTrigger{table, "AFTER INSERT"}] = addition
	bodies[mysqlTrigger{table, "AFTER UPDATE"}] = removal + addition
	bodies[mysqlTrigger{table, "AFTER DELETE"}] = removal
	existing, err := mysqlTriggers(ctx, s, l)
	for trigger, body := range bodies {
		name := mysqlTable{trigger.table.database, fmt.Sprintf("%s_%x", l.name, xxhash.Sum64String(trigger.table.name+trigger.event))}.quoted(s.dialect)
		if err == nil && !slices.Contains(existing, name) { // 1054 is an unknown column, and 1146 an unknown table
			err = s.exec(ctx, fmt.Sprintf("CREATE TRIGGER %s %s ON %s FOR EACH ROW BEGIN DECLARE CONTINUE HANDLER FOR 1054, 1146 BEGIN END; %s END",
				name, trigger.event, trigger.table.quoted(s.dialect), body))
		}
	}
	return err
}

// mysqlTriggers returns the quoted names of the triggers of a log.
func mysqlTriggers(ctx context.Context, s session, l *changeLog) (names []string, err error) {
	err = s.query(ctx, "SELECT trigger_schema, trigger_name FROM information_schema.triggers WHERE trigger_name LIKE '"+l.name+"%'", func(row [][]byte) {
		names = append(names, mysqlTable{string(row[0]), string(row[1])}.quoted(s.dialect))
	})
	return names, err
}

func (*mysqlCapture) drop(ctx context.Context, s session, l *changeLog) error {
	if err := prepareMySQL(ctx, s); err != nil {
		return err
	}
	triggers, err := mysqlTriggers(ctx, s, l)
	for _, name := range triggers {
		if err == nil {
			err = s.exec(ctx, "DROP TRIGGER IF EXISTS "+name)
		}
	}
	if err != nil {
		return err
	}
	logs, err := s.texts(ctx, "SELECT "+mysqlQuoted+" FROM information_schema.tables t WHERE table_name = '"+l.name+"'")
	if len(logs) > 0 {
		err = s.exec(ctx, "DROP TABLE "+strings.Join(logs, ", "))
	}
	if others, listErr := s.texts(ctx, "SHOW TABLES FROM "+logPrefix); listErr == nil && len(others) == 0 {
		_ = s.exec(ctx, "DROP DATABASE "+logPrefix) // an empty one does no harm
	}
	return err
}

// stamps takes the IDs of the table and its partitions from InnoDB. If it shows none, any TRUNCATE or ALTER TABLE changes a stamp.
func (*mysqlCapture) stamps(ctx context.Context, s session, l *changeLog) ([]string, error) {
	// A statement counts in schemaVersion from its start, so this waits for its end.
	if err := s.exec(ctx, "SELECT 1 FROM "+l.shape.quoted+" LIMIT 0"); err != nil {
		return nil, err
	}
	triggers, err := mysqlTriggers(ctx, s, l)
	if err != nil {
		return nil, err
	}
	for _, view := range []string{"innodb_sys_tables", "innodb_tables"} { // of MariaDB, and of MySQL
		ids, _ := s.texts(ctx, "SELECT table_id FROM information_schema."+view+" WHERE substring_index(name, '#', 1) = "+
			s.text(l.object.Database+"/"+l.object.Table))
		if len(ids) > 0 {
			return append(triggers, ids...), nil
		}
	}
	counters, err := mysqlCounters(ctx, s, "Com_truncate", "Com_alter_table")
	return append(triggers, counters), err
}

// deleteEntries has a statement for each entry. The server may turn a list of IDs into a scan, which would wait for uncommitted entries.
func (*mysqlCapture) deleteEntries(ctx context.Context, s session, l *changeLog, ids []string) error {
	const batchSize = 200 // a query has a limited length
	statement := "DELETE FROM " + l.quoted + " WHERE " + logID + " = "
	for batch := range slices.Chunk(ids, batchSize) {
		if err := s.exec(ctx, statement+strings.Join(batch, "; "+statement)); err != nil {
			return err
		}
	}
	return nil
}
