package sqlstate

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"chaosctl/cluster/feed"
)

// logPrefix begins the name of each object that chaosctl creates in a database.
const logPrefix = "chaosctl_log"

// stepTimeout bounds one reading.
const stepTimeout = 5 * time.Second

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
	except    []string
	roles     map[int]string
	catalog   catalog
	// initial has the schemas and databases that existed at the start.
	initial map[string]bool
	// isOpen is set once the tests may run. From then on, the Feed waits for no lock of the application.
	isOpen bool
}

type fedDatabase struct {
	session // Its connection is nil while the database is disconnected.
	log     rowLog
	id      string // A database that is dropped and created again has another ID.
	// isLocked means that the application is about to copy, rename or drop the database, which needs all other sessions to end.
	isLocked bool
	version  string // This is the latest schema version for which all tables have their triggers.
	// followed is nil while the database has no log.
	followed map[Object]fedTable
}

// rowLog has the statements of an engine for a Feed.
type rowLog interface {
	// isReplica reports whether the server only copies another one.
	isReplica(ctx context.Context, s session) (bool, error)
	// schemaVersion returns a string that changes with the tables and their columns. Known is an earlier result.
	schemaVersion(ctx context.Context, s session, known string) (string, error)
	// create makes an empty log. It may put that in the database of a neighbor.
	create(ctx context.Context, s session, neighbor Object) error
	// listTriggers returns a query for the database and the table of each trigger of a Feed, and a statement that drops it.
	listTriggers() string
	// limitLockWait returns a statement that sets the lock timeout of a session, or the nearest one that the engine has.
	limitLockWait(limit time.Duration) string
	// install replaces the triggers of some tables, and sets the error of each. It waits for a lock no longer than a limit.
	install(ctx context.Context, s session, tables []*installation, limit time.Duration)
	// take removes the committed entries, and passes each in order: its table, the old row, the new row, the client and the transaction.
	take(ctx context.Context, s session, entry func(fields [][]byte)) error
	remove(ctx context.Context, s session) error
}

// OpenFeed begins to follow some servers, apart from replicas. Except has patterns for the tables and columns that it leaves out.
func OpenFeed(ctx context.Context, servers []Server, except []string) (_ *Feed, err error) {
	ctx, cancel := context.WithTimeout(ctx, installTimeout)
	defer cancel()
	f := &Feed{catalog: catalog{}, except: except, roles: map[int]string{}, initial: map[string]bool{}}
	defer func() {
		if err != nil {
			f.Close()
		}
	}()
	for _, server := range servers {
		// The primaries of one role, as in Galera, have the same data.
		if slices.ContainsFunc(f.databases, func(d *fedDatabase) bool { return d.server.Role == server.Role }) {
			continue
		}
		f.roles[server.Node] = server.Role
		if err := f.addServer(ctx, server); err != nil {
			return nil, err
		}
	}
	if err := f.listDatabases(ctx); err != nil {
		return nil, err
	}
	if err := f.nameInitialTables(ctx); err != nil {
		return nil, err
	}
	for _, d := range f.databases {
		for d.version == "" {
			if err := f.follow(ctx, d); err != nil {
				return nil, err
			}
		}
		d.disconnect()
	}
	f.isOpen = true
	return f, nil
}

func (f *Feed) addServer(ctx context.Context, server Server) error {
	var log rowLog = postgresRowLog{}
	if server.Engine == MySQL {
		log = &mysqlRowLog{}
	}
	return withSession(ctx, server, "", func(s session) error {
		isReplica, err := log.isReplica(ctx, s)
		if err == nil && !isReplica {
			f.databases = append(f.databases, &fedDatabase{session: session{server: server}, log: log})
		}
		return err
	})
}

// listDatabases adds the new databases of PostgreSQL, and forgets the dropped ones. One session of MySQL sees all databases.
func (f *Feed) listDatabases(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	var current []*fedDatabase
	for _, first := range f.databases {
		if first.server.Engine == MySQL {
			current = append(current, first)
		}
		if first.server.Engine == MySQL || first.database != "" {
			continue
		}
		if err := first.reconnect(ctx); err != nil {
			return err
		}
		err := first.query(ctx, postgresFedDatabases, func(row [][]byte) {
			d := &fedDatabase{session: session{server: first.server, database: string(row[0])}, log: first.log, id: string(row[1])}
			isSame := func(old *fedDatabase) bool { return old.server.Node == d.server.Node && old.id == d.id }
			if i := slices.IndexFunc(f.databases, isSame); i >= 0 {
				d = f.databases[i]
			}
			d.isLocked = string(row[2]) == "t"
			current = append(current, d)
		})
		if err != nil {
			return fmt.Errorf("list the databases of %s: %w", first.server.Role, err)
		}
	}
	for _, d := range f.databases {
		if d.isLocked || !slices.Contains(current, d) {
			d.disconnect()
		}
	}
	f.databases = current
	return nil
}

func (d *fedDatabase) reconnect(ctx context.Context) error {
	if d.connection != nil {
		return nil
	}
	s, err := openSession(ctx, d.server, d.database)
	if err == nil {
		d.session = s
	}
	return err
}

func (d *fedDatabase) disconnect() {
	if d.connection != nil {
		d.close()
		d.connection = nil
	}
}

// Take returns the changes that were committed since the last call, and begins to follow the tables that were created since then.
// It connects again once, because a server may end an idle session.
func (f *Feed) Take(ctx context.Context) (changes []feed.Change, err error) {
	add := func(fields [][]byte) {
		number, err := strconv.Atoi(string(fields[0]))
		if err == nil && number < len(f.tables) {
			t := f.tables[number]
			changes = append(changes, feed.Change{
				Table: t.name, Key: t.key, Old: t.withTenant(fields[1]), New: t.withTenant(fields[2]),
				Client: string(fields[3]), Transaction: t.object.Database + " " + string(fields[4]),
			})
		}
	}
	if err = f.takeAll(ctx, add); err != nil {
		for _, d := range f.databases {
			d.disconnect()
		}
		err = f.takeAll(ctx, add)
	}
	return changes, err
}

func (f *Feed) takeAll(ctx context.Context, entry func([][]byte)) error {
	if err := f.listDatabases(ctx); err != nil {
		return err
	}
	for _, d := range f.databases {
		if d.isLocked {
			continue
		}
		if err := f.follow(ctx, d); err != nil {
			return err
		}
		if d.followed == nil {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, stepTimeout)
		err := d.log.take(ctx, d.session, entry)
		cancel()
		if err != nil {
			return fmt.Errorf("read the changes of %s: %w", d.server.Role, err)
		}
	}
	return nil
}

// Close removes the triggers and ends the connections. A trigger that it cannot remove breaks no write, and the next Feed replaces it.
func (f *Feed) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), installTimeout)
	defer cancel()
	for _, d := range f.databases {
		if d.followed != nil {
			_ = withSession(ctx, d.server, d.database, func(s session) error { return d.log.remove(ctx, s) }) // The old session may have ended.
		}
	}
	f.Disconnect()
}

// Disconnect is Close for servers whose data is about to be discarded.
func (f *Feed) Disconnect() {
	for _, d := range f.databases {
		d.disconnect()
	}
	f.databases = nil
}
