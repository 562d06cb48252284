package sqlstate

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"
)

// These are the lock timeouts for new triggers. The longer one ends before PostgreSQL looks for a deadlock and picks a victim.
const (
	openingLockWait = 800 * time.Millisecond
	runningLockWait = time.Millisecond
)

type fedTable struct {
	*Table
	object Object
	name   string
	number int
	key    []string
	tenant []byte // This is the JSON field that names the tenant. It is nil for a table in a fixed schema.
}

// installation is the attempt to give a table new triggers.
type installation struct {
	fedTable
	drops string // These statements remove its old triggers.
	err   error
}

// follow adds triggers to the tables that lack them, if the schema has changed. It leaves a locked table for the next call.
func (f *Feed) follow(ctx context.Context, d *fedDatabase) error {
	version, err := d.readVersion(ctx)
	if err != nil || version == d.version {
		return err
	}
	err = f.addTriggers(ctx, d)
	if err == nil {
		d.version = version
		return nil
	}
	if isLockTimeout(err) {
		return nil
	}
	// The application may have dropped a table in the meantime.
	if later, laterErr := d.readVersion(ctx); laterErr == nil && later != version {
		return nil
	}
	return fmt.Errorf("add triggers to %s: %w", d.server.Role, err)
}

func (d *fedDatabase) readVersion(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	if err := d.reconnect(ctx); err != nil {
		return "", err
	}
	return d.log.schemaVersion(ctx, d.session, d.version)
}

func (f *Feed) addTriggers(ctx context.Context, d *fedDatabase) error {
	ctx, cancel := context.WithTimeout(ctx, installTimeout)
	defer cancel()
	limit := openingLockWait
	if f.isOpen {
		limit = runningLockWait
	}
	if err := d.exec(ctx, d.log.limitLockWait(limit)); err != nil {
		return err
	}
	defer func() { _ = d.exec(ctx, d.log.limitLockWait(stepTimeout)) }() // The next query reports a broken session.
	shapes, err := d.listTables(ctx)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(slices.Collect(maps.Keys(shapes)), isLog) {
		d.followed = nil // A fixture may drop all schemas.
	}
	tables := f.describe(shapes)
	if len(tables) == 0 {
		return nil
	}
	if d.followed == nil {
		if err := d.log.create(ctx, d.session, tables[0].object); err != nil {
			return err
		}
		d.followed = map[Object]fedTable{}
	}
	pending, err := f.listPending(ctx, d, tables)
	if err != nil || len(pending) == 0 {
		return err
	}
	d.log.install(ctx, d.session, pending, limit)
	for _, t := range pending {
		if t.err != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", t.name, t.err))
		} else {
			d.followed[t.object] = t.fedTable
		}
	}
	return err
}

// listPending returns the tables that are new, were created again, or have other columns now.
func (f *Feed) listPending(ctx context.Context, d *fedDatabase, tables []fedTable) (pending []*installation, err error) {
	drops := map[Object]string{}
	err = d.query(ctx, d.log.listTriggers(), func(row [][]byte) {
		drops[Object{Node: d.node, Database: string(row[0]), Kind: KindTable, Table: string(row[1])}] += string(row[2])
	})
	isSame := func(a, b Column) bool { return a.Name == b.Name && a.IsKey == b.IsKey && a.IsNumber == b.IsNumber }
	for _, t := range tables {
		if old, isKnown := d.followed[t.object]; isKnown && drops[t.object] != "" && slices.EqualFunc(old.Columns, t.Columns, isSame) {
			continue
		}
		delete(d.followed, t.object)
		t.number = len(f.tables)
		f.tables = append(f.tables, t)
		pending = append(pending, &installation{fedTable: t, drops: drops[t.object]})
	}
	return pending, err
}

func isLog(table Object) bool { return strings.HasPrefix(table.Table, logPrefix) }

// errLocked means that a table was skipped, because the application has a lock on it.
var errLocked = errors.New("the table is locked")

func isLockTimeout(err error) bool {
	const lockNotAvailable, lockWaitTimeout = "55P03", 1205
	failure, isOfPostgres := errors.AsType[*pgconn.PgError](err)
	return isOfPostgres && failure.Code == lockNotAvailable || errors.Is(err, &mysql.MySQLError{Number: lockWaitTimeout}) || errors.Is(err, errLocked)
}
