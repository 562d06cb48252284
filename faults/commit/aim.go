package commit

import (
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"chaosctl/cluster/hook/sqlitecalls"
	"chaosctl/faults/proxy"
	"chaosctl/internal/linux/seccomp"
	"chaosctl/internal/network/protocol"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
)

// Target is the nth request with some name that some nodes of a cluster make.
type Target struct {
	Watcher *sqlitecalls.Watcher
	Nodes   []int
	Request string // a pattern
	Nth     int    // 0 counts as 1
}

// aim waits for a Target.
type aim struct {
	done chan struct{} // It is closed at the hit, or by end.
	stop func()

	mu      sync.Mutex
	matches int
	hit     *proxy.Hit
}

// arm lets a follower decide the system call of the hit.
func (t Target) arm(step sqlitecalls.Step, outcome proxy.Outcome, hit sqlitecalls.Follower) *aim {
	a := &aim{done: make(chan struct{})}
	a.stop = t.Watcher.Follow(func(e sqlitecalls.Event) seccomp.Decision {
		matches := e.Step == step && protocol.Matches(t.Request, e.Request()) && slices.Contains(t.Nodes, e.Node)
		if !matches || !a.claim(e, t.Nth, outcome) {
			return seccomp.Decision{}
		}
		t.Watcher.LogOutcome(e, string(outcome))
		return hit(e)
	})
	return a
}

func (a *aim) claim(e sqlitecalls.Event, nth int, outcome proxy.Outcome) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.matches++
	if a.matches != max(1, nth) || wait.IsClosed(a.done) {
		return false
	}
	a.hit = &proxy.Hit{Link: proxy.Link{From: e.Node, To: e.Node}, Request: e.Request(), Outcome: outcome, At: time.Now()}
	close(a.done)
	return true
}

func (a *aim) end() {
	a.stop()
	a.mu.Lock()
	defer a.mu.Unlock()
	if !wait.IsClosed(a.done) {
		close(a.done)
	}
}

// Hits lets the cycle record the request. It leads from a node to itself.
func (a *aim) Hits() []proxy.Hit {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.hit == nil {
		return nil
	}
	return []proxy.Hit{*a.hit}
}

func (a *aim) addEvidence(w *history.FaultWindow) {
	hits := a.Hits()
	if w.Facts == nil {
		w.Facts = map[string]int64{}
	}
	w.Facts[history.RequestsHit] = int64(len(hits))
	w.Effective = len(hits) > 0
	if w.Effective {
		w.Nodes = []int{hits[0].From}
	} else {
		w.Reason = "no such commit of SQLite has come"
	}
}

// Hold keeps a transaction from its BEGIN until release is called, which returns its hit, if any.
//
// The system call simply waits if that keeps no other writer of its process from going on. But a waiting thread keeps a mutex of SQLite,
// which the other threads need even to read. So one of several learns instead that the lock is taken, as often as it asks. Its busy
// timeout then lets it sleep, just as beside another writer. With Nth 0, the call always waits, which also suits a caller without a timeout.
func (t Target) Hold() (held <-chan struct{}, release func() []proxy.Hit) {
	released := make(chan struct{})
	var busyThread atomic.Int64
	a := t.arm(sqlitecalls.Begin, proxy.RequestRaced, func(e sqlitecalls.Event) seccomp.Decision {
		if t.Nth == 0 || t.Watcher.IsOnlyWriter(e) {
			return seccomp.Decision{Hold: released}
		}
		busyThread.Store(int64(e.Thread))
		return seccomp.Decision{Errno: syscall.EAGAIN}
	})
	stop := t.Watcher.Follow(func(e sqlitecalls.Event) (d seccomp.Decision) {
		if e.Step == sqlitecalls.Begin && int64(e.Thread) == busyThread.Load() {
			d.Errno = syscall.EAGAIN
		}
		return d
	})
	return a.done, func() []proxy.Hit {
		stop()
		a.end()
		close(released)
		return a.Hits()
	}
}
