package lock

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

const (
	renewalsPerTTL   = 4
	maxRetryInterval = 200 * time.Millisecond
	minRivals        = 3 // a wrong release needs a former owner, a holder, and one who notices
)

// contest is a lock with the behaviour of its holders.
type contest struct {
	lock string
	hold func(*worker, context.Context, *lease)
}

func contests() []contest {
	return []contest{
		{"leader", (*worker).lead},
		{"job", (*worker).work},
		{"abandoned", (*worker).crash},
		{"stalled", (*worker).stall},
		{"renewed", (*worker).renewAndCrash},
	}
}

// workers compete for locks that they hold for long, as the instances of an application do.
type workers struct {
	*requests
	seed uint64

	hasRunEnough chan struct{} // closed once leases have had the time to expire
	stopping     chan struct{}
	stopped      chan struct{}
}

func newWorkers(r *requests, seed uint64) *workers {
	return &workers{requests: r, seed: seed, hasRunEnough: make(chan struct{}), stopping: make(chan struct{}), stopped: make(chan struct{})}
}

// retryInterval is the time between two attempts at a lock that is taken.
func (r *requests) retryInterval() time.Duration { return min(r.TTL/10, maxRetryInterval) }

// run gives each lock a rival on each node, so that both sides of a partition have one.
func (all *workers) run(ctx context.Context, do func(load.Request) history.Operation) {
	defer close(all.stopped)
	ctx, cancel := context.WithCancel(ctx) // do has its own, so that requests in flight get their responses
	defer cancel()
	wait.AfterFunc(ctx, all.stopping, cancel)
	var running sync.WaitGroup
	for rival := range max(minRivals, len(all.Serving)) {
		for i, c := range all.contestsOf(rival) {
			w := &worker{requests: all.requests, do: do, client: rival, random: rand.New(rand.NewPCG(all.seed, uint64((1+i)<<16+rival)))}
			running.Go(func() { w.compete(ctx, c) })
		}
	}
	wait.Sleep(ctx, all.TTL*7/4)
	close(all.hasRunEnough)
	running.Wait()
}

// contestsOf adds a lock that only this rival holds. A fault on one node then leaves some lease that is still being renewed.
func (all *workers) contestsOf(rival int) []contest {
	if !all.CanRenew {
		return contests()
	}
	return append(contests(), contest{fmt.Sprint("member", rival), (*worker).lead})
}

// finish stops the workers, and waits until each lock that may have been abandoned is free.
func (all *workers) finish(ctx context.Context, do func(load.Request) history.Operation) error {
	wait.For(ctx, all.hasRunEnough)
	if !wait.IsClosed(all.stopping) {
		close(all.stopping)
	}
	wait.For(ctx, all.stopped)
	locks := each.Map(contests(), func(c contest) string { return c.lock })
	for i := range briefLocks {
		locks = append(locks, briefLock(i))
	}
	// Twice the limit leaves a starved service its time.
	ctx, cancel := context.WithTimeout(ctx, all.TTL+2*all.Timeout)
	defer cancel()
	var waiting sync.WaitGroup
	for i, lock := range locks {
		w := &worker{requests: all.requests, do: do, client: i, isFinal: true}
		waiting.Go(func() { w.acquire(ctx, lock) })
	}
	waiting.Wait()
	return nil
}

// worker is one rival. It stays with a node for as long as that responds.
type worker struct {
	*requests
	do      func(load.Request) history.Operation
	random  *rand.Rand
	client  int
	moves   int // from the node with the number of the client
	isFinal bool
}

func (w *worker) send(t history.LockEventType, l *lease) history.Operation {
	r := w.request(t, l)
	r.Route = load.To(w.Serving[(w.client+w.moves)%len(w.Serving)])
	if w.isFinal {
		r.ID = history.FinalRead
	}
	op := w.do(r)
	if op.Outcome != history.OK && !op.Mismatch {
		w.moves++
	}
	return op
}

func (w *worker) compete(ctx context.Context, c contest) {
	// The random pause lets another rival win next.
	for wait.Sleep(ctx, w.upTo(w.retryInterval())) {
		w.moves = 0
		if l := w.acquire(ctx, c.lock); l != nil {
			c.hold(w, ctx, l)
		}
	}
}

// acquire returns nil if ctx ends first.
func (w *worker) acquire(ctx context.Context, lock string) *lease {
	for {
		l := w.newLease(w.Namespace, lock, w.client)
		if w.send(history.Acquire, l).Outcome == history.OK {
			return l
		}
		if !wait.Sleep(ctx, w.retryInterval()) {
			return nil
		}
	}
}

func (w *worker) upTo(limit time.Duration) time.Duration {
	return time.Duration(w.random.Int64N(int64(limit) + 1))
}

// lead renews its lease until it loses the lock.
func (w *worker) lead(ctx context.Context, l *lease) {
	if !w.CanRenew {
		wait.Sleep(ctx, w.TTL/2)
	}
	for w.CanRenew && wait.Sleep(ctx, w.TTL/renewalsPerTTL) {
		if w.send(history.Renew, l).Mismatch {
			return
		}
	}
	w.release(l)
}

// work is lead for a while.
func (w *worker) work(ctx context.Context, l *lease) {
	ctx, cancel := context.WithTimeout(ctx, w.upTo(3*w.TTL))
	defer cancel()
	w.lead(ctx, l)
}

// crash abandons its lease.
func (*worker) crash(context.Context, *lease) {}

// renewAndCrash shows how long a renewal lasts, which the next renewal would hide.
func (w *worker) renewAndCrash(_ context.Context, l *lease) {
	if w.CanRenew {
		w.send(history.Renew, l)
	}
}

// stall outlasts its lease, as in a long pause for garbage collection. Its late requests must not affect the next holder.
func (w *worker) stall(ctx context.Context, l *lease) {
	wait.Sleep(ctx, w.TTL*4/3)
	if w.CanRenew {
		w.send(history.Renew, l)
	}
	w.release(l)
}

func (w *worker) release(l *lease) {
	if w.CanRelease {
		w.send(history.Release, l)
	}
}
