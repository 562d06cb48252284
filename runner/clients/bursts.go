package clients

import (
	"context"
	"sync"
	"time"

	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

const (
	// Between two bursts, the pause before a request is a part of the time since the last burst.
	backoffDivisor = 4
	steadyDivisor  = 100 // see KeepSteady
	minBackoff     = 25 * time.Millisecond
	maxBackoff     = time.Second
	// stallLimit ends the wait for a burst if the service has not responded for this long.
	stallLimit = time.Second
	// maxBurstWait bounds that wait for a slow service.
	maxBurstWait = 30 * time.Second
)

// Bursts runs a part by work instead of by time. The clients send a number of changes without a pause, and then ever fewer requests.
type Bursts struct {
	*Part
	size int // the changes with which a round begins

	soloClient int // only SendAlone uses it

	stateMu    sync.Mutex    // guards the fields below
	progressed chan struct{} // closed and replaced when they change
	pending    int           // changes that the burst has yet to send
	quota      int           // operations that the round may still send without a pause
	next       int           // the index of the first operation that has not been handed out
	isResting  bool          // see Rest
	inFlight   int
	failures   int  // since the last response
	unacked    int  // changes that have begun since the last acknowledgement
	hasSlot    bool // a response has freed a client, which continues even if many others hang

	// On the clock of the history:
	burstAt    time.Duration
	steadyEnd  time.Duration
	servedAt   time.Duration // of the last response
	ackedAt    time.Duration // of the last acknowledgement
	ackedBegan time.Duration // the start of the newest acknowledged change
}

// BurstOperations returns the most operations that a round of some length needs.
func BurstOperations(size, clients int, length time.Duration) int {
	const duringBackoff = 100
	return burstQuota(size, clients) + duringBackoff + int(length/maxBackoff)
}

// SteadyOperations returns the most operations that KeepSteady adds.
func SteadyOperations(length time.Duration) int { return int(length / minBackoff) }

// burstQuota leaves room for reads, for failed requests, and for the small bursts around each fault.
func burstQuota(size, clients int) int {
	const smallBursts = 10
	return 2*size + smallBursts*clients
}

// StartBursts runs the clients of a part until stop is called, which waits for their requests. The next part gets the unused operations.
func StartBursts(ctx context.Context, p *Part, size int) (b *Bursts, stop func()) {
	b = &Bursts{Part: p, size: size, next: p.from, progressed: make(chan struct{})}
	dealing, cancel := context.WithCancel(ctx)
	next := make(chan int)
	var clients sync.WaitGroup
	for client := range p.config.Clients {
		clients.Go(func() {
			for i := range next {
				b.addResult(p.perform(ctx, load.Call{Index: i, Client: client}, dealing.Done()))
			}
		})
	}
	for _, node := range p.serving() {
		clients.Go(func() { p.readNewest(ctx, dealing.Done(), node, &clients, true) })
	}
	clients.Go(func() {
		defer close(next)
		b.deal(dealing, next)
	})
	return b, func() {
		cancel()
		clients.Wait()
		p.mu.Lock()
		defer p.mu.Unlock()
		p.begun = b.next
		close(p.finished)
	}
}

// BeginRound starts a burst, and reports whether a new change was acknowledged before ctx ended.
func (b *Bursts) BeginRound(ctx context.Context) bool { return b.beginBurst(ctx, b.size) }

// KeepSteady lets the rate fall only slowly after a burst, for some time from now.
func (b *Bursts) KeepSteady(length time.Duration) {
	b.update(func() { b.steadyEnd = b.config.Elapsed() + length })
}

// AwaitAck is BeginRound with a single change.
func (b *Bursts) AwaitAck(ctx context.Context) bool { return b.beginBurst(ctx, 1) }

// Prime sends a smaller burst, so that the first fault meets data that later changes can overwrite and delete.
func (b *Bursts) Prime(ctx context.Context) {
	const share = 4
	if b.beginBurst(ctx, max(b.config.Clients, b.size/share)) {
		b.AwaitIdle(ctx, 0)
	}
}

func (b *Bursts) beginBurst(ctx context.Context, changes int) bool {
	defer b.demand.raise()()
	began := b.config.Elapsed()
	b.update(func() {
		b.isResting = false
		b.quota = burstQuota(b.size, b.config.Clients)
		b.restart(changes)
	})
	return b.await(ctx, func() bool { return b.ackedBegan >= began })
}

// AwaitIdle waits until the burst is sent. It gives up if the service stalls, or has acknowledged no change that began after some time.
func (b *Bursts) AwaitIdle(ctx context.Context, since time.Duration) {
	limited, cancel := context.WithTimeout(ctx, maxBurstWait)
	defer cancel()
	b.await(limited, func() bool {
		hasStalled := b.ackedBegan < since || b.config.Elapsed()-b.servedAt > stallLimit
		return b.pending == 0 || b.quota == 0 || hasStalled
	})
}

// await evaluates a condition under the lock until it holds.
func (b *Bursts) await(ctx context.Context, holds func() bool) bool {
	for {
		b.stateMu.Lock()
		isMet := holds()
		progressed := b.progressed
		b.stateMu.Unlock()
		if isMet {
			return true
		}
		select {
		case <-progressed:
		case <-time.After(stallLimit):
		case <-ctx.Done():
			return false
		}
	}
}

func (b *Bursts) update(change func()) {
	b.stateMu.Lock()
	defer b.stateMu.Unlock()
	change()
	close(b.progressed)
	b.progressed = make(chan struct{})
}

// restart begins a burst. The caller holds the lock.
func (b *Bursts) restart(changes int) {
	b.pending = changes
	b.failures = 0
	b.burstAt = b.config.Elapsed()
}

// deal hands out the operations of the part, until ctx ends.
func (b *Bursts) deal(ctx context.Context, next chan<- int) {
	for b.awaitTurn(ctx) {
		index, isTaken := 0, false
		b.update(func() {
			if !b.isResting {
				index, isTaken = b.take()
			}
		})
		if !isTaken {
			continue
		}
		select {
		case next <- index:
		case <-ctx.Done():
			b.update(func() { b.next = index })
			return
		}
	}
}

// take returns the index of an operation that begins, unless all are used up. The caller holds the lock.
func (b *Bursts) take() (index int, ok bool) {
	if b.next == b.to {
		return 0, false
	}
	index = b.next
	isRead := b.config.Workload.IsRead != nil && b.config.Workload.IsRead(index)
	isWork := !isRead || mostlyReads(&b.config.Workload) && index%2 == 0 // or reads would use up the quota before the fault
	b.next++
	b.inFlight++
	b.hasSlot = false
	b.quota = max(0, b.quota-1)
	if !isRead {
		b.unacked++
	}
	if isWork {
		b.pending = max(0, b.pending-1)
	}
	return index, true
}

// awaitTurn waits until the next operation may begin.
func (b *Bursts) awaitTurn(ctx context.Context) bool {
	last := b.config.Elapsed()
	for ctx.Err() == nil {
		pause, progressed := b.pauseAfter(last)
		if pause <= 0 {
			return true
		}
		select {
		case <-time.After(pause):
		case <-progressed:
		case <-b.burst:
			b.update(func() { b.restart(max(b.pending, b.activeClients())) })
		case <-ctx.Done():
		}
	}
	return false
}

// activeClients leaves half of the clients as a reserve, which joins one by one while the others hang.
func (b *Bursts) activeClients() int { return (b.config.Clients + 1) / 2 }

// pauseAfter returns the time that is left until the next operation, given the start of the last one.
func (b *Bursts) pauseAfter(last time.Duration) (time.Duration, <-chan struct{}) {
	b.stateMu.Lock()
	defer b.stateMu.Unlock()
	if b.isResting || b.next == b.to {
		return maxBackoff, b.progressed
	}
	hasClient := b.inFlight < b.activeClients() || b.hasSlot
	isBursting := b.pending > 0 && b.quota > 0 && b.failures < b.config.Clients
	if isBursting && hasClient {
		return 0, nil
	}
	divisor := time.Duration(backoffDivisor)
	if last < b.steadyEnd {
		divisor = steadyDivisor
	}
	pause := min(max(minBackoff, (last-b.burstAt)/divisor), maxBackoff)
	if !hasClient {
		pause = max(pause, reserveInterval)
	}
	return last + pause - b.config.Elapsed(), b.progressed
}

// addResult adds another change to a running burst for each one that has failed, because that has done no work.
func (b *Bursts) addResult(op history.Operation) {
	b.update(func() {
		b.inFlight--
		if isUnserved(op) {
			b.failures++
			if op.Kind != history.Read && b.pending > 0 {
				b.pending++
			}
			return
		}
		b.failures = 0
		b.hasSlot = true
		b.servedAt = op.Returned
		if op.Outcome == history.OK && op.Kind != history.Read {
			b.addAck(op)
		}
	})
}

// addAck begins a small burst at the end of an outage, because a new leader runs its rarest code then. The caller holds the lock.
func (b *Bursts) addAck(op history.Operation) {
	const leastAttempts = 3
	if b.unacked >= leastAttempts && op.Returned-b.ackedAt > 2*reserveInterval && b.quota > 0 {
		b.restart(max(b.pending, b.activeClients()))
	}
	b.unacked = 0
	b.ackedAt = op.Returned
	b.ackedBegan = max(b.ackedBegan, op.Invoked)
}
