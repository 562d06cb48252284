package sqlite

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync/atomic"
	"time"

	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/store"
	"chaosctl/server/internal/store/groupcommit"
	"chaosctl/server/internal/store/similar"
)

const (
	externalInterval = 50 * time.Millisecond

	// With SQLite's default of 2 MB, large transactions write index pages to the log and read them again several times.
	setWriterCache = "PRAGMA cache_size = -32768" // KiB; only used pages take memory
	// A statement that changes several rows copies each page first, by default to a temporary file.
	setTempStore = "PRAGMA temp_store = MEMORY"
)

// A writer owns the only connection that writes. Jobs that wait at the same time share a transaction.
type writer struct {
	conn        *connection
	queue       *groupcommit.Queue[*tx]
	maintenance chan func(*connection) // runs between transactions
	stop        chan struct{}
	ended       chan struct{}

	state       // after the last commit
	newMemories newMemories
	newLimit    newLimit
	usedKeys    usedKeys
	reading     reading
	dataVersion int64 // changes when another connection commits
	observer    atomic.Pointer[store.Observer]
	recordKinds *recordKinds
	titles      *similar.Titles
	loaded      atomic.Bool // the full-text index may lack memories, and titles has none
	hasIndexed  atomic.Bool // the full-text index may have memories
	filters     *wordFilters
	noIndexing  bool // see Options

	longLogUntil time.Time // zero while the log is short

	groupStatement string
	spareChanges   []replication.Change // buffer of tx.changes
	expectedItems  int                  // length of tx.items in the last transaction
}

func newWriter(conn *connection, s *Store, noIndexing bool) (*writer, error) {
	w := &writer{
		conn: conn, noIndexing: noIndexing, recordKinds: s.recordKinds, titles: s.titles, filters: s.filters, groupStatement: groupStatement(),
		maintenance: make(chan func(*connection)), stop: make(chan struct{}), ended: make(chan struct{}),
	}
	w.queue = groupcommit.New(w.transact, w.stop)
	if err := executeAll(conn.Conn, setWriterCache, setTempStore); err != nil {
		return nil, err
	}
	// The log may end with a transaction whose sync failed, and which only the kernel's cache has. Later ones must not rest on it.
	_ = execute(conn.Conn, "PRAGMA wal_checkpoint(PASSIVE)") // if the disk still fails, reads must work
	// The version is read first, so that the writer notices external writes during the load.
	var err error
	if w.dataVersion, err = dataVersion(conn); err != nil {
		return nil, err
	}
	if err := w.load(); err != nil {
		return nil, err
	}
	go w.loop()
	return w, nil
}

// betweenTransactions runs a function on the connection of the writer, outside of any transaction.
func (w *writer) betweenTransactions(ctx context.Context, do func(*connection) error) error {
	done := make(chan error, 1)
	select {
	case w.maintenance <- func(conn *connection) { done <- do(conn) }:
		return <-done
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-w.stop:
		return store.ErrClosed
	}
}

// close stops the writer after the running transaction, checkpoints and disconnects.
func (w *writer) close() error {
	close(w.stop)
	<-w.ended
	if len(w.newMemories.oldest) > 0 {
		_ = w.moveNew(math.MaxInt64) // after an error, the next process does it
	}
	err := execute(w.conn.Conn, "PRAGMA wal_checkpoint(TRUNCATE)")
	return errors.Join(err, w.conn.Close())
}

func (w *writer) loop() {
	defer close(w.ended)
	external := time.NewTicker(externalInterval)
	defer external.Stop()
	index := time.NewTimer(indexDelay)
	defer index.Stop()
	if w.noIndexing {
		index.Stop()
	}
	written := w.lastRowid // when the timer was set
	for {
		select {
		case do := <-w.maintenance: // a read may wait for it
			do(w.conn)
			continue
		default:
		}
		select {
		case <-w.stop:
			return
		case do := <-w.maintenance:
			do(w.conn)
		case j := <-w.queue.Jobs():
			w.queue.Commit(j)
			w.limitNew()
			w.limitUnindexed()
			w.usedKeys.fill(w.conn, w.lastRowid)
		case now := <-external.C:
			w.noticeExternalWrites()
			w.shortenLog(now)
		case <-index.C:
			index.Reset(w.indexIfIdle(w.lastRowid - written))
			written = w.lastRowid
		}
	}
}

// transact syncs every transaction, also one that could be repeated after a crash. A later sync that fails would make the kernel
// forget unsynced frames, and recovery reads the log only up to such a gap.
func (w *writer) transact(do func(*tx) error) (err error) {
	if err := w.conn.beginWrite(); err != nil {
		return err
	}
	defer func() { err = w.conn.endWrite(err) }()
	if err := w.checkExternalWrites(); err != nil {
		return err
	}
	t := &tx{writer: w, conn: w.conn, state: w.state, began: time.Now(), changes: w.spareChanges}
	defer func() {
		clear(t.changes)
		w.spareChanges, w.expectedItems = t.changes[:0], len(t.items)
	}()
	if err := do(t); err != nil {
		return err
	}
	if w.conn.rolledBack != nil { // the error of one job has undone the others, too
		return w.conn.rolledBack
	}
	t.prepared()
	if err := t.commit(); err != nil {
		if len(t.changes) > 0 {
			w.epoch = 0 // peers may have the changes: the next transaction must not use their numbers in this epoch
		}
		return fmt.Errorf("committing: %w", err)
	}
	t.committed()
	return nil
}

func (t *tx) commit() error {
	if err := t.storeLast(); err != nil {
		return err
	}
	if err := t.flush(); err != nil {
		return err
	}
	if t.isLargeMerge() {
		if err := t.writer.lengthenLog(time.Now()); err != nil {
			return err
		}
	}
	return run(t.conn, "COMMIT", nil)
}
