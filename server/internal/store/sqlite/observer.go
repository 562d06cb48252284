package sqlite

import (
	"fmt"
	"slices"

	"zombiezen.com/go/sqlite"

	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/store"
)

// externalPage is the number of changes of other processes that are reported at once.
const externalPage = 1000

// prepared reports the changes of a transaction before its commit.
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

// committed updates the state and the caches of the writer after the commit.
func (t *tx) committed() {
	w := t.writer
	w.state = t.state
	w.hasIndexed.Store(t.indexed > 0)
	w.newMemories.committed(t)
	w.filters.add(t.texts)
	w.filters.remove(t.indexed)
	if len(t.changes) == 0 {
		return
	}
	w.titles.AddChanged(t.changes)
	if o := w.observing(); o != nil {
		o.Committed(t.last)
	}
}

func (w *writer) observing() store.Observer {
	if o := w.observer.Load(); o != nil {
		return *o
	}
	return nil
}

// noticeExternalWrites looks for writes of other processes, such as command-line tools. Every write does so, too.
func (w *writer) noticeExternalWrites() {
	version, err := dataVersion(w.conn)
	if err == nil && version != w.dataVersion {
		_ = w.unlessLocked(func() error { return w.transact(func(*tx) error { return nil }) }) // after an error, the next call tries again
	}
}

// checkExternalWrites reloads the state and reports changes if another connection has committed since the last check.
func (w *writer) checkExternalWrites() error {
	version, err := dataVersion(w.conn)
	if err != nil || version == w.dataVersion {
		return err
	}
	before := w.state
	if err := w.load(); err != nil {
		return err
	}
	w.dataVersion = version
	o := w.observing()
	if o == nil {
		return nil
	}
	for after := before.last; after < w.last; {
		changes, err := queryChanges(w.conn, after, externalPage, nil)
		if err != nil || len(changes) == 0 {
			return err
		}
		o.Prepared(changes)
		after = changes[len(changes)-1].Seq
	}
	if w.last > before.last {
		o.Committed(w.last)
	}
	if w.epoch != before.epoch { // the other process has begun one
		start, err := readStart(w.conn, w.state)
		if err != nil {
			return err
		}
		o.Failed(start)
	}
	return nil
}

// dataVersion returns a number that changes whenever another connection commits.
func dataVersion(conn *connection) (version int64, err error) {
	err = run(conn, "PRAGMA data_version", func(stmt *sqlite.Stmt) error {
		version = stmt.ColumnInt64(0)
		return nil
	})
	if err != nil {
		return 0, fmt.Errorf("looking for writes of other processes: %w", err)
	}
	return version, nil
}
