package postgres

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
)

// originPage is the number of origins that are read at once to find the changes that are not skipped.
const originPage = 4096

// Changes returns items by their number in the change log.
func (s *Store) Changes(after int64, limit int, skip func(int64, merge.Origin) bool) ([]replication.Change, error) {
	var found []row
	err := s.read(context.Background(), func(run queryFunc) error {
		found = nil
		for _, t := range tables() {
			rows, err := t.changes(run, after, limit, skip)
			if err != nil {
				return err
			}
			found = append(found, rows...)
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("reading the change log: %w", err)
	}
	slices.SortFunc(found, func(a, b row) int { return cmp.Compare(a.seq, b.seq) })
	return toChanges(found, limit), nil
}

func (t table) changes(run queryFunc, after int64, limit int, skip func(int64, merge.Origin) bool) ([]row, error) {
	if skip == nil {
		return queryAll(run, t.scan, t.query+" WHERE seq > $1 ORDER BY seq LIMIT $2", after, limit)
	}
	wanted := []int64{}
	for more := true; more && len(wanted) < limit; {
		n := 0
		err := run("SELECT seq, origin_epoch, origin_seq FROM "+t.name+" WHERE seq > $1 ORDER BY seq LIMIT $2", func(rows pgx.Rows) error {
			var epoch, origin int64
			err := rows.Scan(&after, &epoch, &origin)
			if len(wanted) < limit && !skip(after, merge.Origin{Epoch: uint64(epoch), Seq: origin}) { //nolint:gosec // stored so
				wanted = append(wanted, after)
			}
			n++
			return err
		}, after, originPage)
		if err != nil {
			return nil, err
		}
		more = n == originPage
	}
	if len(wanted) == 0 {
		return nil, nil
	}
	return queryAll(run, t.scan, t.query+" WHERE seq = ANY($1)", wanted)
}

func toChanges(rows []row, limit int) []replication.Change {
	changes := make([]replication.Change, min(len(rows), limit))
	for i := range changes {
		changes[i] = replication.Change{Seq: rows[i].seq, Item: rows[i].Item}
	}
	return changes
}

// Items returns items in the order of their keys.
func (s *Store) Items(after merge.Key, limit int) ([]replication.Change, error) {
	var found []row
	err := s.read(context.Background(), func(run queryFunc) error {
		found = nil
		for _, t := range tables() {
			if after.Kind != "" && t.name != records().name {
				continue // memories come first
			}
			rows, err := queryAll(run, t.scan, t.query+" WHERE "+t.after+" ORDER BY "+t.order+" LIMIT $3", append(t.keyArgs(after), limit)...)
			if err != nil {
				return err
			}
			found = append(found, rows...)
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("reading items: %w", err)
	}
	slices.SortFunc(found, func(a, b row) int { return merge.Compare(a.Key, b.Key) })
	return toChanges(found, limit), nil
}

// Deleted returns items that were deleted before a time.
func (s *Store) Deleted(before int64, limit int) ([]replication.Change, error) {
	var found []row
	err := s.read(context.Background(), func(run queryFunc) (err error) {
		found, err = queryAll(run, scanDeletion, deletions().query+" WHERE version < $1 LIMIT $2", before, limit)
		if err != nil {
			return err
		}
		more, err := queryAll(run, scanRecord, selectRecord+" WHERE deleted AND life < $1 LIMIT $2", before, limit-len(found))
		found = append(found, more...)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("reading deleted items: %w", err)
	}
	return toChanges(found, limit), nil
}

// SetCursor replaces Own and All of the cursor with the same epoch.
func (t *tx) SetCursor(c replication.Cursor) error {
	t.writes++
	t.exec(`INSERT INTO cursors (epoch, own, whole, purged) VALUES ($1, $2, $3, 0)
		ON CONFLICT (epoch) DO UPDATE SET own = excluded.own, whole = excluded.whole`, int64(c.Epoch), c.Own, c.All) //nolint:gosec // any bits
	return t.err
}

// SetPurged notes that the trace of a deletion is removed.
func (t *tx) SetPurged(c replication.Change) error {
	t.writes++
	t.exec(`INSERT INTO cursors (epoch, own, whole, purged) VALUES ($1, 0, 0, $2)
		ON CONFLICT (epoch) DO UPDATE SET purged = greatest(cursors.purged, excluded.purged)`, int64(c.Origin.Epoch), c.Origin.Seq) //nolint:gosec // any bits
	t.exec("UPDATE node SET purged = greatest(purged, $1)", c.Seq)
	return t.err
}

// SetJoined sets replication.Start.HasJoined.
func (t *tx) SetJoined() error {
	t.writes++
	t.exec("UPDATE node SET joined = true")
	return t.err
}

func scanQuarantined(rows pgx.Rows) (q replication.Quarantined, err error) {
	item := ""
	if err = rows.Scan(&item, &q.Reason); err == nil {
		err = json.Unmarshal([]byte(decodeText(item)), &q.Item)
	}
	q.Reason = decodeText(q.Reason)
	return q, err
}

const (
	selectQuarantined = "SELECT item, reason FROM quarantine"
	byItemKey         = " WHERE kind = $1 AND namespace = $2 AND name = $3"
)

func itemKeyArgs(key merge.Key) []any { return []any{string(key.Kind), key.Namespace, key.Name} }

// Quarantine keeps a received item that this node cannot store, joined with a former state of it.
func (t *tx) Quarantine(q replication.Quarantined) error {
	t.writes++
	t.writer.hasQuarantine = true
	key := itemKeyArgs(q.Item.Key)
	former, err := queryAll(t.query, scanQuarantined, selectQuarantined+byItemKey, key...)
	for _, f := range former {
		q.Item = merge.Join(f.Item, q.Item)
	}
	text, jsonErr := memory.EncodeJSON(q.Item)
	if err = errors.Join(err, jsonErr); err != nil {
		return fmt.Errorf("quarantining %s %q: %w", q.Item.Kind, q.Item.Name, err)
	}
	t.exec("DELETE FROM quarantine"+byItemKey, encodeArgs(key)...)
	t.exec("INSERT INTO quarantine (kind, namespace, name, item, reason) VALUES ($1, $2, $3, $4, $5)",
		encodeArgs(append(key, string(text), q.Reason))...)
	return t.err
}

func (t *tx) isQuarantined(key merge.Key) (bool, error) {
	if !t.writer.hasQuarantine {
		return false, nil
	}
	return queryValue[bool](t.query, "SELECT EXISTS (SELECT 1 FROM quarantine"+byItemKey+")", itemKeyArgs(key)...)
}

// Release removes an item from the quarantine if the stored state has all of its changes.
func (t *tx) Release(stored merge.Item) error {
	if !t.writer.hasQuarantine {
		return nil
	}
	key := itemKeyArgs(stored.Key)
	quarantined, err := queryAll(t.query, scanQuarantined, selectQuarantined+byItemKey, key...)
	if err != nil || len(quarantined) == 0 || !merge.Equal(merge.Join(quarantined[0].Item, stored), stored) {
		return err
	}
	t.writes++
	t.exec("DELETE FROM quarantine"+byItemKey, encodeArgs(key)...)
	return t.err
}

// Quarantine returns the items that tx.Quarantine stored.
func (s *Store) Quarantine() ([]replication.Quarantined, error) {
	found, err := queryAll(s.query(context.Background()), scanQuarantined, selectQuarantined+" ORDER BY kind, namespace, name")
	if err != nil {
		return nil, fmt.Errorf("reading the quarantine: %w", err)
	}
	return found, nil
}
