package sqlite

import (
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// isLargeMerge reports whether the transaction stores many changes that need no quorum, as those of a node that catches up do.
func (t *tx) isLargeMerge() bool { return t.number == 0 && len(t.changes) >= maxDelay }

// slowestPace is the time for each change above which a large merge no longer gives way, so that a node on a busy machine catches up, too.
// With the time of the commit, it makes about 20,000 changes per second.
const slowestPace = 38 * time.Microsecond

// giveWay lets other processes of the machine run first, because they may serve clients. With a lower priority, a busy machine could
// stop the writer for seconds, and only root can raise a priority again.
func (t *tx) giveWay() {
	if t.isLargeMerge() && time.Since(t.began) < time.Duration(len(t.changes))*slowestPace {
		_, _, _ = unix.RawSyscall(unix.SYS_SCHED_YIELD, 0, 0, 0) // it never fails
	}
}

// groupSize is the number of memories that insertGroup takes.
const groupSize = 64

// groupStatement inserts all memories of a group but the first. To undo a statement with several rows, SQLite copies each page first,
// unless it has OR FAIL and no rowids. The first memory has the highest rowid of the table, so SQLite gives the others the next ones, as
// assignRowid does.
func groupStatement() string {
	const values = "(" + insertedValues + ")"
	return "INSERT OR FAIL INTO memories (" + insertedColumns + ") VALUES " + values + strings.Repeat(", "+values, groupSize-2)
}

// insertGroup adds memories to the table of memories. That costs less than a statement for each, because SQLite keeps its position in
// the indexes. After an error, the table may have some of them.
func (t *tx) insertGroup(rows []*row) error {
	if err := t.insertMemory(intoMemories, rows[0]); err != nil {
		return err
	}
	call := t.conn.call(t.writer.groupStatement)
	for _, r := range rows[1:] {
		r.tags = jsonList(r.Memory.Tags)
		t.assignRowid(r)
		call.bindMemory(r)
		call.bind(r.Name, r.Namespace)
	}
	return call.run(nil)
}
