package sqlite

import (
	"context"
	"fmt"
	"time"

	"chaosctl/server/internal/fulltext"
)

// The full-text index follows the memories, because to write it costs more than all else that a write does, and less in
// large steps. Searches find the memories that it lacks by their filters: see wordFilters.
//
// A memory gets a new rowid when its text changes, so the index lacks exactly those after state.indexed.

const (
	indexDelay    = 500 * time.Millisecond // between checks whether there is time to index memories
	busyRows      = 512                    // with more writes since the last check, there is none
	idlePause     = 3                      // the pause after a step is so many times longer than the step,
	busyPause     = 20                     // or so many times if there are writes
	indexStep     = 512                    // memories that are indexed in one transaction
	maxUnindexed  = 131_072                // a write beyond it indexes some first
	maxUnfiltered = 1024                   // the same for memories without a filter, which the process did not write
)

func (w *writer) unindexed() int64 { return w.lastRowid - w.indexed }

// indexIfIdle indexes some memories unless there were many writes since the last call. It returns when to call it again.
func (w *writer) indexIfIdle(written int64) time.Duration {
	start := time.Now()
	step := func() error { return w.index(indexStep) }
	if len(w.newMemories.oldest) > 0 {
		step = func() error { return w.moveSome(moveStep) }
	}
	if written > busyRows || w.unindexed() == 0 || w.unlessLocked(step) != nil {
		return indexDelay
	}
	if written > 0 {
		return busyPause * time.Since(start)
	}
	return idlePause * time.Since(start)
}

// limitUnindexed indexes some memories if the index lacks too many.
func (w *writer) limitUnindexed() {
	surplus := w.unindexed() - maxUnindexed
	if surplus >= 0 || w.filters.firstRow()-w.indexed > maxUnfiltered {
		_ = w.index(max(indexStep, surplus)) // after an error, the next write tries again
	}
}

// index adds at most a number of memories to the index.
func (w *writer) index(limit int64) error {
	if w.unindexed() == 0 {
		return nil
	}
	return w.transact(func(t *tx) error { return t.index(min(t.indexed+limit, t.lastRowid)) })
}

// index adds the memories up to a rowid to the full-text index.
func (t *tx) index(upto int64) error {
	// ASCII needs no call of segment, which copies the text twice.
	const insert = `INSERT INTO memories_fts (rowid, title, content, tags)
		SELECT rowid, iif(length(title) = octet_length(title), title, segment(title)),
			iif(length(content) = octet_length(content), content, segment(content)),
			iif(length(tags) = octet_length(tags), tags, segment(tags))
		FROM memories WHERE rowid > ? AND rowid <= ? ORDER BY rowid`
	if upto == t.indexed {
		return nil
	}
	t.writes++
	err := t.storeAll()
	if err == nil {
		err = run(t.conn, insert, nil, t.indexed, upto)
	}
	if err == nil {
		err = run(t.conn, "UPDATE node SET indexed = ?", nil, upto)
	}
	if err != nil {
		return fmt.Errorf("updating the full-text index: %w", err)
	}
	t.indexed = upto
	return nil
}

func (t *tx) indexAll() error { return t.index(t.lastRowid) }

// removeFromIndex removes an indexed memory. FTS5 needs the text that was indexed.
func (t *tx) removeFromIndex(r *row) error {
	const statement = "INSERT INTO memories_fts (memories_fts, rowid, title, content, tags) VALUES ('delete', ?, ?, ?, ?)"
	title, content, tags := fulltext.Segment(r.Name), fulltext.Segment(r.Memory.Content), fulltext.Segment(r.tags)
	if err := run(t.conn, statement, nil, r.rowid, title, content, tags); err != nil {
		return fmt.Errorf("removing a memory from the full-text index: %w", err)
	}
	return nil
}

// awaitIndex brings the full-text index up to date. Between the steps, other writes can go on.
func (s *Store) awaitIndex(ctx context.Context) error {
	const query = "SELECT (SELECT max(rowid) FROM memories) - indexed FROM node"
	missing := int64(0)
	err := s.read(ctx, func(conn *connection) (err error) {
		missing, err = queryInt(conn, query)
		return err
	})
	for ; missing > 0 && err == nil; missing -= indexStep {
		err = s.writer.betweenTransactions(ctx, func(*connection) error { return s.writer.index(indexStep) })
	}
	return err
}
