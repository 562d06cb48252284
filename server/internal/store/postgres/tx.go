package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/store"
)

// maxPending is the number of statements that are sent at once.
const maxPending = 512

// tx is a running transaction. It implements store.Rows and replication.Tx. Several jobs may share it, one after the
// other. Its statements wait for the next query, so that a job needs few round trips.
type tx struct {
	writer *writer
	state
	batch *pgx.Batch // statements to send
	begun bool       // the batch with BEGIN was sent or is about to be
	err   error      // of a statement; the transaction is then lost

	number    uint64 // of the client's request whose job runs
	first     int    // index of the job's first change
	changes   []replication.Change
	items     map[merge.Key]*row // that the transaction has read or written
	unusedIDs map[string]bool    // that Prefetch has not found
	writes    int                // rises with each change of the database
	restarted *replication.Start // set if the transaction had to begin an epoch
}

var (
	_ store.Rows     = (*tx)(nil)
	_ replication.Tx = (*tx)(nil)
)

// Begin prepares the transaction for the next job.
func (t *tx) Begin(number uint64) { t.number, t.first = number, len(t.changes) }

// Writes returns the number of changes so far.
func (t *tx) Writes() int { return t.writes }

// Write runs a function in a transaction.
func (s *Store) Write(ctx context.Context, number uint64, do func(store.Tx) error) (changed bool, err error) {
	err = s.writer.queue.Write(ctx, number, func(t *tx) error {
		err := do(store.NewTx(t, number != 0))
		changed = len(t.changes) > t.first
		return err
	})
	return changed && err == nil, err
}

// Update runs a function in a transaction.
func (s *Store) Update(do func(replication.Tx) error) error {
	return s.update(func(t *tx) error { return do(t) })
}

// update runs a write that no client waits for.
func (s *Store) update(do func(*tx) error) error {
	return s.writer.queue.Write(context.Background(), 0, do)
}

// add adds a statement to those that are sent next.
func (t *tx) add(statement string, args ...any) *pgx.QueuedQuery {
	if !t.begun {
		t.begun = true
		t.batch.Queue("BEGIN")
	}
	return t.batch.Queue(statement, args...)
}

// exec runs a statement whose texts are encoded. The next query or the commit returns its error.
func (t *tx) exec(statement string, args ...any) {
	if t.add(statement, args...); t.batch.Len() >= maxPending {
		_ = t.send() // it keeps the error
	}
}

// addQuery adds a query to the statements that are sent next.
func (t *tx) addQuery(query string, row func(pgx.Rows) error, args ...any) {
	t.add(query, encodeArgs(args)...).Query(func(rows pgx.Rows) error {
		for rows.Next() {
			if err := row(rows); err != nil {
				return err
			}
		}
		return rows.Err()
	})
}

// query implements queryFunc.
func (t *tx) query(query string, row func(pgx.Rows) error, args ...any) error {
	t.addQuery(query, row, args...)
	return t.send()
}

func (t *tx) send() error {
	batch := t.batch
	t.batch = &pgx.Batch{}
	if t.err != nil || batch.Len() == 0 {
		return t.err
	}
	ctx, cancel := context.WithTimeout(context.Background(), answerTimeout)
	defer cancel()
	t.err = explain(t.writer.conn.SendBatch(ctx, batch).Close())
	return t.err
}

// flush sends the remaining statements, and the state of the node if it has changed.
func (t *tx) flush() error {
	if t.last != t.writer.last {
		t.exec("UPDATE node SET last = $1, clock = $2", t.last, t.clock)
	}
	return t.send()
}

func (t *tx) commit() error {
	if !t.begun {
		return nil
	}
	return t.end("COMMIT")
}

func (t *tx) rollback() {
	if t.begun && t.end("ROLLBACK") != nil {
		_ = closeConn(t.writer.conn) // this also ends the transaction
	}
}

func (t *tx) end(statement string) error {
	ctx, cancel := context.WithTimeout(context.Background(), answerTimeout)
	defer cancel()
	_, err := t.writer.conn.Exec(ctx, statement)
	return explain(err)
}

// prepared reports the changes before the commit.
func (t *tx) prepared() {
	t.changes = slices.DeleteFunc(t.changes, func(c replication.Change) bool { return c.Seq == 0 })
	o := t.writer.observing()
	if o == nil {
		return
	}
	if t.restarted != nil {
		o.Failed(*t.restarted)
	}
	if len(t.changes) > 0 {
		o.Prepared(t.changes)
	}
}

// committed updates the state of the writer after the commit.
func (t *tx) committed() {
	w := t.writer
	w.state = t.state
	w.needsEpoch = w.needsEpoch && t.epoch == 0
	if len(t.changes) == 0 {
		return
	}
	w.titles.AddChanged(t.changes)
	if o := w.observing(); o != nil {
		o.Committed(t.last)
	}
}

// Get returns the item of a key.
func (t *tx) Get(key merge.Key) (merge.Item, error) {
	r, err := t.get(key)
	if err != nil {
		return merge.Item{}, err
	}
	return r.Item, nil
}

func (t *tx) get(key merge.Key) (*row, error) {
	if r, ok := t.items[key]; ok {
		return r, nil
	}
	r := t.addRead(key)
	if err := t.send(); err != nil {
		return nil, fmt.Errorf("reading %s %q: %w", key.Kind, key.Name, err)
	}
	t.remember(r)
	return r, nil
}

// addRead adds the queries for an item to the statements that are sent next. They fill the returned row.
func (t *tx) addRead(key merge.Key) *row {
	r := &row{Item: merge.Item{Key: key}} // if there is none
	from := func(table table) {
		t.addQuery(table.query+table.byKey, func(rows pgx.Rows) (err error) {
			*r, err = table.scan(rows)
			return err
		}, table.keyArgs(key)...)
	}
	if key.Kind != "" {
		from(records())
		return r
	}
	from(memories())
	if t.writer.hasDeletions {
		from(deletions())
	}
	return r
}

// Prefetch implements replication.Prefetcher.
func (t *tx) Prefetch(items ...merge.Item) error {
	var reads []*row
	used := map[string]bool{}
	for _, i := range items {
		if _, ok := t.items[i.Key]; !ok {
			reads = append(reads, t.addRead(i.Key))
		}
		if i.Memory != nil && !t.writer.hasAliases.Load() {
			t.addQuery(keyByID, func(pgx.Rows) error {
				used[i.ID] = true
				return nil
			}, i.ID)
		}
	}
	if err := t.send(); err != nil {
		return fmt.Errorf("reading %d items: %w", len(items), err)
	}
	for _, r := range reads {
		t.remember(r)
	}
	if t.unusedIDs == nil {
		t.unusedIDs = map[string]bool{}
	}
	for _, i := range items {
		t.unusedIDs[i.ID] = i.Memory != nil && !t.writer.hasAliases.Load() && !used[i.ID]
	}
	return nil
}

func (t *tx) remember(r *row) {
	if t.items == nil {
		t.items = map[merge.Key]*row{}
	}
	t.items[r.Key] = r
}

// KeyOf returns the key of the memory with an id or an alias.
func (t *tx) KeyOf(id string) (merge.Key, bool, error) {
	if t.unusedIDs[id] {
		return merge.Key{}, false, nil
	}
	return keyOf(t.query, id, t.writer.hasAliases.Load())
}

// Find returns the item of the memory with an id, an alias or a unique id prefix.
func (t *tx) Find(idOrPrefix string) (merge.Item, error) {
	key, err := findKey(t.query, idOrPrefix, t.writer.hasAliases.Load())
	if err != nil {
		return merge.Item{}, err
	}
	return t.Get(key)
}

// Select returns memories in storage order.
func (t *tx) Select(f store.Filter) (found []memory.Memory, err error) {
	err = selectMemories(t.query, f, "row_number", func(m memory.Memory) { found = append(found, m) })
	return found, err
}

// HasRecords reports whether records of a kind may exist.
func (t *tx) HasRecords(kind memory.RecordKind) bool { return t.writer.hasRecords(kind) }

// Records returns the records that a query selects.
func (t *tx) Records(q store.RecordQuery) ([]memory.Record, error) { return queryRecords(t.query, q) }

// Put replaces the state of an item.
func (t *tx) Put(i merge.Item) error {
	old, err := t.get(i.Key)
	if err != nil {
		return err
	}
	if t.number != 0 {
		if quarantined, err := t.isQuarantined(i.Key); quarantined || err != nil {
			return cmp.Or(err, replication.ErrQuarantined)
		}
	}
	t.writes++
	if err := t.beginEpoch(); err != nil {
		return err
	}
	t.last++
	if i.Origin == (merge.Origin{}) {
		i.Origin = merge.Origin{Epoch: t.epoch, Seq: t.last}
	}
	t.clock = max(t.clock, i.Version())
	r := &row{Item: i, seq: t.last}
	if err := errors.Join(t.replace(old, r), t.err); err != nil {
		return fmt.Errorf("writing %s %q: %w", i.Kind, i.Name, err)
	}
	t.addChange(old, r)
	t.remember(r)
	if t.number == 0 || old.change > t.first {
		return nil
	}
	return replication.LogReplaced(t, old.Item, i)
}

// addChange reports a change to the observer. If the job has changed the item before, the new state replaces the one in
// the list.
func (t *tx) addChange(old, r *row) {
	c := replication.Change{Seq: r.seq, Item: r.Item}
	if t.number != 0 {
		c.Write, c.Before = t.number, old.Item
	}
	if old.change > t.first { // otherwise this transaction has not changed it
		former := &t.changes[old.change-1]
		c.Before, former.Seq = former.Before, 0
	}
	t.changes = append(t.changes, c)
	r.change = len(t.changes)
}
