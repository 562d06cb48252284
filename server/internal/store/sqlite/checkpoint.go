package sqlite

import (
	"context"
	"fmt"
	"time"
)

// SQLite checkpoints after a commit if the log has so many pages. Each large merge changes most pages of the indexes of ids and titles.
// With a long log, they are copied once for several merges, and other users of the disk wait for fewer syncs.
const (
	useShortLog = "PRAGMA wal_autocheckpoint = 4000"
	useLongLog  = "PRAGMA wal_autocheckpoint = 8000"
	longLogTime = time.Second // after a large merge
)

// lengthenLog postpones checkpoints before the commit of a large merge.
func (w *writer) lengthenLog(now time.Time) error {
	isLong := !w.longLogUntil.IsZero()
	if w.longLogUntil = now.Add(longLogTime); isLong {
		return nil
	}
	return execute(w.conn.Conn, useLongLog)
}

// shortenLog does the postponed checkpoint if large merges have ended.
func (w *writer) shortenLog(now time.Time) {
	if !w.longLogUntil.IsZero() && now.After(w.longLogUntil) && execute(w.conn.Conn, useShortLog) == nil {
		w.longLogUntil = time.Time{}
		_ = execute(w.conn.Conn, "PRAGMA wal_checkpoint(PASSIVE)") // after an error, the next commit tries again
	}
}

// checkpointTimeout is how long a checkpoint waits for readers. Writes wait too.
const checkpointTimeout = 20 * time.Millisecond

// Checkpoint moves the write-ahead log into the database and empties it. While a read is running, it
// moves only a part.
func (s *Store) Checkpoint(ctx context.Context) error {
	err := s.writer.betweenTransactions(ctx, func(conn *connection) error {
		conn.SetBusyTimeout(checkpointTimeout)
		defer conn.SetBusyTimeout(busyTimeout)
		return execute(conn.Conn, "PRAGMA wal_checkpoint(TRUNCATE)")
	})
	if err != nil {
		return fmt.Errorf("WAL checkpoint failed: %w", err)
	}
	return nil
}
