package sqlite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"zombiezen.com/go/sqlite"

	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
)

// Replication reads new memories in their first table. If it had them moved, as a client's read does, all writes would be slower while
// a peer catches up.

// itemTable is a table with items.
type itemTable struct {
	name, selectAll string
	scan            func(*sqlite.Stmt) (row, error)
	logOrder        string // column by which rows are in the order of the change log
}

func itemTables() []itemTable {
	return []itemTable{
		{"main.memories", "SELECT " + memoryColumns + " FROM main.memories", scanMemory, "seq"}, // not viewOfAll
		{"new_memories", selectNew, scanMemory, "rowid"},
		{"deletions", selectDeletions, scanDeletion, "seq"},
		{"records", selectRecords, scanRecord, "seq"},
	}
}

// usualPage is the number of changes that replication reads at once. A peer that gets so many is catching up.
const usualPage = 512

// errEnoughRows ends a query early.
var errEnoughRows = errors.New("enough rows")

// Changes returns items by their number in the change log.
func (s *Store) Changes(after int64, limit int, skip func(int64, merge.Origin) bool) (changes []replication.Change, err error) {
	err = s.readers.read(context.Background(), func(conn *connection) error {
		changes, err = queryChanges(conn, after, limit, skip)
		return err
	})
	if len(changes) >= usualPage {
		s.writer.newLimit.readFullPage(time.Now())
	}
	return changes, err
}

// logRange selects changes. Skip may be nil.
type logRange struct {
	after, upto int64
	limit       int
	skip        func(int64, merge.Origin) bool
}

func queryChanges(conn *connection, after int64, limit int, skip func(int64, merge.Origin) bool) ([]replication.Change, error) {
	var found []replication.Change
	wanted := logRange{after, math.MaxInt64, limit, skip}
	for _, table := range itemTables() {
		more, err := table.changes(conn, wanted)
		switch {
		case err != nil && !errors.Is(err, errEnoughRows):
			return nil, fmt.Errorf("reading the change log: %w", err)
		case len(more) == 0:
			continue
		case len(found) == 0:
			found = more
		default:
			found = append(found, more...)
			slices.SortFunc(found, func(a, b replication.Change) int { return cmp.Compare(a.Seq, b.Seq) })
		}
		if len(found) >= limit {
			found, wanted.upto = found[:limit], found[limit-1].Seq
		}
	}
	return found, nil
}

func (t itemTable) changes(conn *connection, r logRange) (found []replication.Change, err error) {
	from := " WHERE seq >= ? ORDER BY " + t.logOrder
	isWanted := func(stmt *sqlite.Stmt) (bool, error) {
		seq, origin := scanOrigin(stmt)
		if seq > r.upto || len(found) == r.limit {
			return false, errEnoughRows
		}
		return r.skip == nil || !r.skip(seq, origin), nil
	}
	// A peer often needs nothing from a long part of the log. The index of memories has all columns of this query.
	first := int64(0)
	err = run(conn, "SELECT NULL, NULL, origin_epoch, origin_seq, seq FROM "+t.name+from, func(stmt *sqlite.Stmt) error {
		if ok, err := isWanted(stmt); !ok {
			return err
		}
		first, _ = scanOrigin(stmt)
		return errEnoughRows
	}, r.after+1)
	if first == 0 {
		return nil, err
	}
	found = make([]replication.Change, 0, min(r.limit, usualPage))
	err = run(conn, t.selectAll+from, func(stmt *sqlite.Stmt) error {
		if ok, err := isWanted(stmt); !ok {
			return err
		}
		row, err := t.scan(stmt)
		found = append(found, toChange(row))
		return err
	}, first)
	return found, err
}

// Items returns items in the order of their keys.
func (s *Store) Items(after merge.Key, limit int) (items []replication.Change, err error) {
	err = s.readers.read(context.Background(), func(conn *connection) error {
		items, err = queryItems(conn, after, limit)
		return err
	})
	return items, err
}

func queryItems(conn *connection, after merge.Key, limit int) ([]replication.Change, error) {
	const (
		nextTitle  = " WHERE (title, namespace) > (?, ?) AND title <= ? ORDER BY title, namespace LIMIT ? + 0"
		nextRecord = " WHERE (kind, key) > (?, ?) ORDER BY kind, key LIMIT ? + 0"
	)
	var rows []row
	lastTitle := afterPrefix
	for _, table := range itemTables() {
		next, args := nextTitle, []any{after.Name, after.Namespace, lastTitle, limit}
		if table.name == "records" {
			next, args = nextRecord, []any{string(after.Kind), after.Name, limit}
		} else if after.Kind != "" {
			continue
		}
		more, err := queryAll(conn, table.scan, table.selectAll+next, args...)
		if err != nil {
			return nil, fmt.Errorf("reading items: %w", err)
		}
		if rows = append(rows, more...); len(more) == limit && limit > 0 {
			lastTitle = more[limit-1].Name
		}
	}
	slices.SortFunc(rows, func(a, b row) int { return merge.Compare(a.Key, b.Key) })
	items := make([]replication.Change, min(len(rows), limit))
	for i := range items {
		items[i] = toChange(rows[i])
	}
	return items, nil
}
