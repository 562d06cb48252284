package sqlite

import (
	"sync/atomic"
	"time"
)

const (
	maxNew       = 8192        // memories in the table new_memories; the first read after them waits until they have moved
	maxPostponed = 4 * maxNew  // the same while a peer catches up
	catchupPause = time.Second // after which a peer that has read a full page of the log no longer counts as catching up
)

// newLimit decides when writes have to move new memories. To send old changes to a peer takes about as much time as the moves, so they
// wait meanwhile, and clients do not pay for both at once. Afterwards, twice as many memories move as are added.
type newLimit struct {
	fullPage  atomic.Int64 // when a peer last read one, in Unix nanoseconds
	postponed int          // memories that the table may have above maxNew
}

func (l *newLimit) readFullPage(now time.Time) { l.fullPage.Store(now.UnixNano()) }

// due returns how many of the new memories have to move now.
func (l *newLimit) due(now time.Time, count int) int {
	surplus := max(0, count-maxNew)
	if now.UnixNano()-l.fullPage.Load() < int64(catchupPause) {
		l.postponed = min(surplus, maxPostponed-maxNew)
	}
	if surplus <= l.postponed {
		l.postponed = min(l.postponed, surplus+moveStep) // a read may have moved them
		return 0
	}
	due := max(moveStep, surplus-l.postponed)
	l.postponed = max(0, l.postponed-moveStep/2)
	return due
}

// limitNew moves some new memories if there are too many.
func (w *writer) limitNew() {
	if due := w.newLimit.due(time.Now(), len(w.newMemories.oldest)); due > 0 {
		_ = w.moveSome(due) // after an error, the next write tries again
	}
}
