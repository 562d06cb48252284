package clients

import (
	"context"
	"errors"
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// ErrFinished reports that the load ended before the awaited moment.
var ErrFinished = errors.New("the load ended before the fault could be injected")

// AwaitSent waits until n writes and deletes of the part are sent completely, or could not be sent.
func (p *Part) AwaitSent(ctx context.Context, n int) error {
	defer p.demand.raise()()
	for {
		sent, changed := p.progress()
		if sent >= n {
			return nil
		}
		select {
		case <-changed:
		case <-p.finished:
			return ErrFinished
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (p *Part) progress() (sent int, changed <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.sent - p.sentBefore, p.changed
}

// Sent counts the writes and deletes of the part that are sent completely.
func (p *Part) Sent() int {
	sent, _ := p.progress()
	return sent
}

// Changes counts the planned writes and deletes of the part.
func (p *Part) Changes() int {
	n := 0
	for i, isRead := p.from, p.config.Workload.IsRead; i < p.to; i++ {
		if isRead == nil || !isRead(i) {
			n++
		}
	}
	return n
}

// Moments returns the number of points in the part at which a fault can begin: one for each change. If those are rare, each operation
// has one, because the first change may come at the very end.
func (p *Part) Moments() int {
	if mostlyReads(&p.config.Workload) {
		return p.to - p.from
	}
	return p.Changes()
}

// AwaitMoment waits for one of Moments, counted from 1. A change has just been sent then.
func (p *Part) AwaitMoment(ctx context.Context, n int) error {
	if !mostlyReads(&p.config.Workload) {
		return p.AwaitSent(ctx, n)
	}
	// As many changes as clients precede the fault, so that it has data to lose.
	changes := min(p.config.Clients+1, (n+1)/2)
	p.awaitBegun(ctx, n-2*changes)
	return p.AwaitSent(ctx, p.Sent()+changes)
}

// awaitBegun waits until n operations of the part have begun.
func (p *Part) awaitBegun(ctx context.Context, n int) {
	select {
	case <-p.performed.reaches(p.performedBefore + n):
	case <-p.finished:
	case <-ctx.Done():
	}
}

// Primary returns the node that clients write to. If they use all nodes of a system with a leader, it returns the one with the most unanswered requests.
func (l *Load) Primary() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.config.Spread || len(l.config.Writers) > 0 {
		return l.primary
	}
	requests := make([]int, len(l.config.Nodes))
	for index := range l.unanswered {
		requests[l.operations[index].Node]++
	}
	return slices.MaxFunc(l.serving(), func(a, b int) int { return requests[a] - requests[b] })
}

const (
	// maxProgress is the share of the usual latency after which the answer to a request is often on its way.
	maxProgress = 0.5
	// maxRequestWait bounds the wait for a new request, because all clients may be waiting for answers.
	maxRequestWait = 50 * time.Millisecond
)

// AwaitRecentRequest implements fault.Requests.
func (p *Part) AwaitRecentRequest(ctx context.Context) error {
	defer p.demand.raise()()
	timeout, maxAge := time.After(maxRequestWait), time.Duration(maxProgress*float64(p.usualLatency()))
	for {
		p.mu.Lock()
		isRecent, changed := p.hasRequestSince(p.config.Elapsed()-maxAge), p.changed
		p.mu.Unlock()
		if isRecent {
			return nil
		}
		select {
		case <-changed:
		case <-p.finished:
			return nil
		case <-timeout:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// hasRequestSince must be called with the lock.
func (l *Load) hasRequestSince(at time.Duration) bool {
	for index := range l.unanswered {
		if op := &l.operations[index]; op.Sent > at && (!l.isPinned || op.Node == l.primary) {
			return true
		}
	}
	return false
}

// usualLatency returns the median latency of the acknowledged changes so far. Before the first, it is longer than any request.
func (l *Load) usualLatency() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	var latencies []time.Duration
	for i := range l.operations {
		if op := &l.operations[i]; op.Kind != history.Read && op.Outcome == history.OK && op.Returned != history.Never {
			latencies = append(latencies, op.Latency())
		}
	}
	if len(latencies) == 0 {
		return time.Hour
	}
	slices.Sort(latencies)
	return latencies[len(latencies)/2]
}

// Unanswered implements fault.Requests.
func (l *Load) Unanswered() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.unanswered)
}

// drainInterval is how long Drain waits for another answer. An answer that it misses can only lower
// the coverage of the fault.
const drainInterval = 10 * time.Millisecond

// Drain implements fault.Requests.
func (l *Load) Drain(ctx context.Context) (int, error) {
	for {
		l.mu.Lock()
		unanswered, changed := len(l.unanswered), l.changed
		l.mu.Unlock()
		select {
		case <-changed:
		case <-time.After(drainInterval):
			return unanswered, nil
		case <-ctx.Done():
			return unanswered, context.Cause(ctx)
		}
	}
}

// AwaitAcked implements fault.Requests.
func (p *Part) AwaitAcked(ctx context.Context, n int) (node int, err error) {
	defer p.demand.raise()()
	for first := -1; ; {
		p.mu.Lock()
		acked, changed := p.acked, p.changed
		node = p.lastAckFrom
		p.mu.Unlock()
		if first < 0 {
			first = acked
		}
		if acked >= first+n {
			return node, nil
		}
		select {
		case <-changed:
		case <-p.finished:
			return node, nil
		case <-ctx.Done():
			return node, context.Cause(ctx)
		}
	}
}
