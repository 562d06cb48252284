package sqlstate

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Sizes in values, which are rows times columns.
const (
	// smallValues take a few milliseconds to read. A larger table gets a change log.
	smallValues = 10_000
	// maxReadValues bounds one reading of a table or of its change log.
	maxReadValues = 500_000
	// bytesPerValue makes a long value count as several.
	bytesPerValue = 200
)

// schemaInterval is the time in which a new table is noticed. With a change log, each reading checks the schema.
const schemaInterval = 500 * time.Millisecond

// readMode says how a table is read.
type readMode int

const (
	small     readMode = iota // whole
	outgrown                  // it needs a change log
	switching                 // its change log has begun; it is read whole for the last time
	followed                  // only its change log
	unlogged                  // whole, although it is not small
	broken                    // its change log has missed something
	tooLarge                  // not at all
)

// trackedTable is a table that a Sampler reads.
type trackedTable struct {
	object Object // as the server names it
	name   Object // as in Sample
	shape  *Table // without rows

	mode readMode
	log  *changeLog
	last *SampledTable // nil before the first complete reading
}

// sampledDatabase is a session of a Sampler with its tables.
type sampledDatabase struct {
	session

	capture capture

	version string    // of the schema when the tables were listed
	checked time.Time // when the version was last read
	tables  []*trackedTable

	isResting bool // It has no connection.
}

// rest ends the connection, which would keep the application from copying or dropping the database. listIfChanged connects again.
func (d *sampledDatabase) rest() {
	if !d.isResting {
		d.close()
	}
	d.isResting = true
}

// listIfChanged returns nil if the schema is as at its last call.
func (d *sampledDatabase) listIfChanged(ctx context.Context) (map[Object]*Table, error) {
	hasLogs := slices.ContainsFunc(d.tables, func(t *trackedTable) bool { return t.log != nil })
	if !hasLogs && time.Since(d.checked) < schemaInterval {
		return nil, nil
	}
	if d.isResting {
		opened, err := openSession(ctx, d.server, d.database)
		if err != nil {
			return nil, err
		}
		d.session, d.isResting = opened, false
	}
	d.checked = time.Now()
	version, err := d.capture.schemaVersion(ctx, d.session)
	if err != nil || version == d.version {
		return nil, err
	}
	d.version = version
	tables, err := d.listTables(ctx)
	maps.DeleteFunc(tables, func(o Object, _ *Table) bool { return strings.HasPrefix(o.Table, logPrefix) })
	return tables, err
}

// replaceTables keeps the state of the tables that remain.
func (d *sampledDatabase) replaceTables(ctx context.Context, tables []*trackedTable) error {
	earlier := map[Object]*trackedTable{}
	for _, t := range d.tables {
		earlier[t.object] = t
	}
	for i, t := range tables {
		old := earlier[t.object]
		if old == nil {
			continue
		}
		hasSameColumns := old.shape.hasColumnsOf(t.shape)
		if old.mode == switching || old.mode == followed {
			isIntact, err := old.log.isIntact(ctx, d.session)
			if err != nil {
				return err
			}
			if !isIntact || !hasSameColumns {
				old.mode = broken
				old.shape = t.shape
			}
		}
		if hasSameColumns || old.log != nil {
			tables[i] = old
		}
	}
	d.tables = tables
	return nil
}

// read reads all tables and change logs in one snapshot.
func (d *sampledDatabase) read(ctx context.Context) error {
	if len(d.tables) == 0 {
		return nil
	}
	if err := d.exec(ctx, d.begin+", READ WRITE"); err != nil {
		return err
	}
	for _, t := range d.tables {
		if err := d.readTable(ctx, t); err != nil {
			return fmt.Errorf("%v: %w", t.name, err)
		}
	}
	return d.exec(ctx, "COMMIT")
}

func (d *sampledDatabase) readTable(ctx context.Context, t *trackedTable) error {
	switch t.mode {
	case small, unlogged:
		return d.readWhole(ctx, t)
	case switching: // the rows of this snapshot include the entries so far
		t.mode = followed
		if _, err := t.log.drain(ctx, d.session); err != nil {
			return err
		}
		if t.last != nil {
			return d.readWhole(ctx, t)
		}
		t.last = t.shape.withoutRows()
		t.last.logged = &logBatch{}
	case followed:
		batch, err := t.log.drain(ctx, d.session)
		switch {
		case err != nil:
			return err
		case batch == nil:
			t.mode = broken
		case batch.removed.Rows+batch.added.Rows > 0:
			t.last.logged.next = batch
			t.last = &SampledTable{Table: t.last.Table, Numbers: t.last.Numbers, logged: batch}
		}
	default:
	}
	return nil
}

func (d *sampledDatabase) readWhole(ctx context.Context, t *trackedTable) error {
	isProbe := t.last == nil && t.mode == small // no earlier sample needs the rest of a large table
	limit := rowsFor(maxReadValues, t.shape)
	if isProbe {
		limit = rowsFor(smallValues, t.shape)
	}
	table := t.shape.withoutRows()
	values := 0
	err := d.query(ctx, d.selectFrom(t.shape.quoted, nil, t.shape.Columns, limit+1), func(row [][]byte) {
		table.AddRow(row[:len(table.Columns)])
		for _, value := range row {
			values += 1 + len(value)/bytesPerValue
		}
	})
	if t.mode == small && values > smallValues {
		t.mode = outgrown
	}
	if table.Rows > limit && !isProbe {
		t.mode = tooLarge
	}
	if table.Rows <= limit {
		table.logged = &logBatch{}
		if t.last != nil {
			table.logged = t.last.logged
		}
		t.last = table
	}
	return err
}

func rowsFor(values int, t *Table) int { return values / max(1, len(t.Columns)) }
