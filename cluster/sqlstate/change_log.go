package sqlstate

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"

	"chaosctl/internal/stdlib/each"
)

// logPrefix begins the name of each object that a Sampler creates.
const logPrefix = "chaosctl_log"

// The columns that a change log has before those of its table.
const (
	logID   = "chaosctl_id"
	logSign = "chaosctl_sign"
)

// The values of logSign.
const (
	rowAdded   = "1"
	rowRemoved = "-1"
	rowUnknown = "0" // the row changes in a way that no trigger can describe
)

// changeLog is a table to which triggers copy each row that another table loses or gains. Reading it costs as much as the changes,
// however many rows that table has.
//
// Suppose that a deposit raises the balance of account 7 from 100 to 120. The log then gets (-1, 7, 100) and (1, 7, 120). The entries
// are part of the application's transaction, so a rollback removes them, and a snapshot sees them together with the other tables.
//
// Logical decoding and the binary log would need no triggers. But they need a restart with other settings, which a server from an
// image or from the user's command does not get. A search for new values of xmin reads every row, and misses deletions.
//
// Triggers are visible in the catalog, and creating them needs a privilege and a lock. So only large tables get them, and only until
// Sampler.Close. They ignore a missing column or log, so a leftover trigger breaks no write.
type changeLog struct {
	database *sampledDatabase
	object   Object
	shape    *Table
	name     string // begins the names of its objects

	quoted string   // its table, for a query
	stamps []string // as capture.stamps has last returned them
}

// capture has the statements of an engine for change logs.
type capture interface {
	// schemaVersion returns a text that changes with each table, and with each of the stamps.
	schemaVersion(ctx context.Context, s session) (string, error)
	// create adds the table and the triggers of a log, or takes over those that exist. It returns the quoted name of that table.
	create(ctx context.Context, s session, l *changeLog) (quoted string, err error)
	drop(ctx context.Context, s session, l *changeLog) error
	// stamps returns the IDs of the table's storage and of the triggers. TRUNCATE fires no trigger, but replaces the storage.
	stamps(ctx context.Context, s session, l *changeLog) ([]string, error)
	// deleteEntries deletes the entries that the transaction has read. It must not wait for those of other transactions, or block them.
	deleteEntries(ctx context.Context, s session, l *changeLog, ids []string) error
}

func captureOf(e Engine) capture {
	if e == MySQL {
		return &mysqlCapture{}
	}
	return postgresCapture{}
}

// newChangeLog derives the name from the columns too, so that it takes over no log of an earlier schema.
func newChangeLog(d *sampledDatabase, t *trackedTable) *changeLog {
	l := &changeLog{database: d, object: t.object, shape: t.shape}
	l.name = fmt.Sprintf("%s_%x", logPrefix, xxhash.Sum64String(t.shape.quoted+l.values("", "")))
	return l
}

func (l *changeLog) isSame(other *changeLog) bool {
	return l.object == other.object && l.name == other.name
}

// values returns some first values and then the columns of a row, as in `-1, OLD."id", OLD."balance"`.
func (l *changeLog) values(first, row string) string {
	columns := each.Map(l.shape.Columns, func(c Column) string { return row + "." + l.database.quote(c.Name) })
	return strings.Join(append([]string{first}, columns...), ", ")
}

func (l *changeLog) begin(ctx context.Context, s session) (err error) {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	l.quoted, err = l.database.capture.create(ctx, s, l)
	if err == nil {
		l.stamps, err = l.database.capture.stamps(ctx, s, l)
	}
	return err
}

// end has a connection of its own, because an error may have ended that of the Sampler.
func (l *changeLog) end(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	d := l.database
	return withSession(ctx, d.server, d.database, func(s session) error { return d.capture.drop(ctx, s, l) })
}

// isIntact reports whether all earlier stamps remain. A new one is harmless, such as that of a new partition.
func (l *changeLog) isIntact(ctx context.Context, s session) (bool, error) {
	earlier := l.stamps
	var err error
	l.stamps, err = l.database.capture.stamps(ctx, s, l)
	return !slices.ContainsFunc(earlier, func(stamp string) bool { return !slices.Contains(l.stamps, stamp) }), err
}

// drain reads and deletes the entries. It returns nil if they do not describe all changes.
func (l *changeLog) drain(ctx context.Context, s session) (*logBatch, error) {
	batch := &logBatch{removed: l.shape.withoutRows(), added: l.shape.withoutRows()}
	limit := rowsFor(maxReadValues, l.shape)
	var ids []string
	err := s.query(ctx, s.selectFrom(l.quoted, []string{logID, logSign}, l.shape.Columns, limit+1), func(row [][]byte) {
		ids = append(ids, string(row[0]))
		switch string(row[1]) {
		case rowAdded:
			batch.added.AddRow(row[2:])
		case rowRemoved:
			batch.removed.AddRow(row[2:])
		}
	})
	switch {
	case err != nil, len(ids) > limit, len(ids) > batch.added.Rows+batch.removed.Rows:
		return nil, err
	case len(ids) == 0:
		return batch, nil
	}
	return batch, l.database.capture.deleteEntries(ctx, s, l, ids)
}
