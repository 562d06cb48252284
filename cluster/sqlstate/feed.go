package sqlstate

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"chaosctl/cluster/feed"
)

// feedName is the schema or database of a Feed. It also begins the names of its triggers.
const feedName = logPrefix + "_rows"

// installTimeout bounds the creation of all triggers of one database, or their removal.
const installTimeout = time.Minute

// Feed reads each change of some servers once. A trigger on each table copies the changed rows to a log, so a reading costs as much as
// the changes, whatever the size and the number of the tables. The entries belong to the application's transaction, and a rollback
// removes them. Logical decoding and the binary log would need no triggers, but a restart with other settings. MySQL shows no transactions, so a
// connection stands for one.
type Feed struct {
	databases []*fedDatabase
	tables    []fedTable // The log names a table by its position here.
}

type fedDatabase struct {
	session
	log    rowLog
	tables []fedTable
}

type fedTable struct {
	*Table
	object Object
	name   string
	number int
	key    []string
}

// rowLog has the statements of an engine for a Feed.
type rowLog interface {
	// isReplica reports whether the server only copies another one.
	isReplica(ctx context.Context, s session) (bool, error)
	install(ctx context.Context, s session, tables []fedTable) error
	// take removes the committed entries, and passes each in order: its table, the old row, the new row, the client and the transaction.
	take(ctx context.Context, s session, entry func(fields [][]byte)) error
	remove(ctx context.Context, s session) error
}

// OpenFeed begins to follow some servers, apart from replicas. Except has patterns for the tables and columns that it leaves out.
func OpenFeed(ctx context.Context, servers []Server, except []string) (_ *Feed, err error) {
	ctx, cancel := context.WithTimeout(ctx, installTimeout)
	defer cancel()
	f := &Feed{}
	defer func() {
		if err != nil {
			f.Close()
		}
	}()
	roles := map[int]string{}
	for _, server := range servers {
		// The primaries of one role, as in Galera, have the same data.
		if slices.ContainsFunc(f.databases, func(d *fedDatabase) bool { return d.server.Role == server.Role }) {
			continue
		}
		roles[server.Node] = server.Role
		if err := f.connect(ctx, server); err != nil {
			return nil, err
		}
	}
	if err := f.listTables(ctx, roles, except); err != nil {
		return nil, err
	}
	for _, d := range f.databases {
		if err := d.log.install(ctx, d.session, d.tables); err != nil {
			return nil, fmt.Errorf("add triggers to %s: %w", d.server.Role, err)
		}
	}
	return f, nil
}

func (f *Feed) connect(ctx context.Context, server Server) error {
	var log rowLog = postgresRowLog{}
	if server.Engine == MySQL {
		log = &mysqlRowLog{}
	}
	first, err := openSession(ctx, server, "")
	if err != nil {
		return err
	}
	if isReplica, err := log.isReplica(ctx, first); err != nil || isReplica {
		first.close()
		return err
	}
	f.databases = append(f.databases, &fedDatabase{session: first, log: log})
	if first.databases == "" {
		return nil
	}
	names, err := first.texts(ctx, first.databases)
	for _, name := range names {
		var other session
		if other, err = openSession(ctx, server, name); err != nil {
			break
		}
		f.databases = append(f.databases, &fedDatabase{session: other, log: log})
	}
	return err
}

func (f *Feed) listTables(ctx context.Context, roles map[int]string, except []string) error {
	shapes := map[Object]*Table{}
	homes := map[Object]*fedDatabase{}
	for _, d := range f.databases {
		tables, err := d.listTables(ctx)
		if err != nil {
			return err
		}
		for object, table := range tables {
			if !strings.HasPrefix(object.Table, logPrefix) {
				shapes[object] = table
				homes[object] = d
			}
		}
	}
	objects := slices.SortedFunc(maps.Keys(shapes), Object.Compare)
	names := new(Catalog).name(slices.Clone(objects), func(node int) string { return roles[node] })
	for _, object := range objects {
		t := fedTable{Table: shapes[object], object: object, name: names[object], number: len(f.tables)}
		if !t.leaveOut(object, t.name, except) {
			for _, c := range t.Columns {
				if c.IsKey {
					t.key = append(t.key, c.Name)
				}
			}
			f.tables = append(f.tables, t)
			homes[object].tables = append(homes[object].tables, t)
		}
	}
	// An idle connection would keep the application from copying or dropping a database.
	f.databases = slices.DeleteFunc(f.databases, func(d *fedDatabase) bool {
		if len(d.tables) == 0 {
			d.close()
		}
		return len(d.tables) == 0
	})
	return nil
}

// leaveOut removes the columns that some patterns name, apart from those of the key. It reports whether they name the whole table.
func (t *Table) leaveOut(object Object, name string, except []string) (isWhole bool) {
	renamed := object
	renamed.Table = name
	t.Columns = slices.DeleteFunc(t.Columns, func(c Column) bool {
		return !c.IsKey && (object.column(c.Name).Matches(except) || renamed.column(c.Name).Matches(except))
	})
	return object.Matches(except) || renamed.Matches(except)
}

// Take returns the changes that were committed since the last call. It connects again once, because a server may end an idle session.
func (f *Feed) Take(ctx context.Context) (changes []feed.Change, err error) {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	add := func(fields [][]byte) {
		number, err := strconv.Atoi(string(fields[0]))
		if err == nil && number < len(f.tables) {
			t := f.tables[number]
			changes = append(changes, feed.Change{
				Table: t.name, Key: t.key, Old: slices.Clone(fields[1]), New: slices.Clone(fields[2]),
				Client: string(fields[3]), Transaction: t.object.Database + " " + string(fields[4]),
			})
		}
	}
	for _, d := range f.databases {
		if d.log.take(ctx, d.session, add) == nil {
			continue
		}
		again, err := openSession(ctx, d.server, d.database)
		if err != nil {
			return nil, err
		}
		d.close()
		d.session = again
		if err := d.log.take(ctx, d.session, add); err != nil {
			return nil, fmt.Errorf("read the changes of %s: %w", d.server.Role, err)
		}
	}
	return changes, nil
}

// Close removes the triggers and ends the connections. A trigger that it cannot remove breaks no write, and the next Feed replaces it.
func (f *Feed) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), installTimeout)
	defer cancel()
	for _, d := range f.databases {
		_ = withSession(ctx, d.server, d.database, func(s session) error { return d.log.remove(ctx, s) }) // Its own may have ended.
	}
	f.Disconnect()
}

// Disconnect is Close for servers whose data is about to be discarded.
func (f *Feed) Disconnect() {
	for _, d := range f.databases {
		d.close()
	}
	f.databases = nil
}
