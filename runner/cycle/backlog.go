package cycle

import (
	"sync/atomic"
	"time"
)

const (
	// maxBacklogTime bounds the time that a backlog adds to one wait. If the backlog needs more, undone work is inconclusive.
	maxBacklogTime = time.Minute
	// largeBacklog is the allowance from which a chain stops sending load until the workers have caught up.
	largeBacklog = 10 * time.Second
	// longestPoll is how long a survey waits beyond the default limit, before it knows how often the workers look for work.
	longestPoll = 15 * time.Second
)

// workBacklog gives workers the time for the load that the cycle itself has sent.
//
// A queue acknowledges 300 jobs within a second, and its worker needs 30 ms for each. After 5 s, half of them still wait, although
// nothing is broken. With work=60ms, the invariants that hold eventually get 18 s more.
type workBacklog struct {
	load      *loadDriver
	fixed     time.Duration // see longestPoll
	perChange time.Duration
	done      atomic.Int64 // the number of changes whose work has been shown, or has had its time
}

func newWorkBacklog(p *plan, load *loadDriver) *workBacklog {
	b := &workBacklog{load: load, perChange: p.Schedule.Work}
	if p.Fit != nil {
		b.perChange = p.Schedule.Fitted(*p.Fit).Work
	}
	if p.surveys() && p.Fitting.Limits {
		b.fixed = longestPoll
	}
	return b
}

// changes returns the number of acknowledged changes so far, or 0 if changes get no time of their own.
func (b *workBacklog) changes() int64 {
	if b.perChange == 0 || b.load.clients == nil {
		return 0
	}
	return int64(b.load.clients.Acked())
}

// allowance returns the time for the changes that may still wait.
func (b *workBacklog) allowance() time.Duration {
	return b.fixed + time.Duration(max(0, b.changes()-b.done.Load()))*b.perChange
}

// isLarge reports whether further rounds could pile up more work than one wait has time for.
func (b *workBacklog) isLarge() bool { return b.allowance() >= largeBacklog }
