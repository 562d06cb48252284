package cycle

import (
	"sync/atomic"
	"time"
)

// maxBacklogTime bounds the time that a backlog adds to one wait.
const maxBacklogTime = time.Minute

// workBacklog gives workers the time for the load that the cycle itself has sent.
//
// A queue acknowledges 300 jobs within a second, and its worker needs 30 ms for each. After 5 s, half of them still wait, although
// nothing is broken. With work=60ms, the invariants that hold eventually get 18 s more.
type workBacklog struct {
	load      *loadDriver
	perChange time.Duration
	done      atomic.Int64 // the number of changes whose work the invariants have shown
}

// changes returns the number of acknowledged ones so far.
func (b *workBacklog) changes() int64 {
	if b.perChange == 0 || b.load.clients == nil {
		return 0
	}
	return int64(b.load.clients.Acked())
}

// allowance returns the time for the changes that may still wait.
func (b *workBacklog) allowance() time.Duration {
	return min(time.Duration(max(0, b.changes()-b.done.Load()))*b.perChange, maxBacklogTime)
}
