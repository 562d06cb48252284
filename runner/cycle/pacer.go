package cycle

import (
	"context"
	"sync"
	"time"

	"chaosctl/runner/clients"
)

// pacer implements fault.Pacer. It lets a fault spread the load over its own duration, so that requests remain for each of its phases.
type pacer struct {
	plan *plan
	roundLoad
	liveness *livenessChecker
	held     *clients.Pacer // nil in a timed round, whose clients never wait

	mu                  sync.Mutex // guards the shares below
	released, nextBurst float64
}

// Release implements fault.Pacer. It lets the clients send a further share of the load, from 0 to 1.
func (p *pacer) Release(share float64) {
	if p.held != nil {
		p.held.Release(share)
	}
	if p.isBurstDue(share) {
		p.wake(context.Background())
	}
}

// isBurstDue reports whether a released share starts a burst of requests. The first share does, and so does each share of a tenth or more.
// Smaller shares add up, and each burst doubles the sum that the next one needs.
//
// Suppose that a fault releases 0.01 at a time while it waits for a call. Bursts then start at the sums 0.01, 0.1, 0.2, 0.4 and 0.8. So a
// long wait costs few requests.
func (p *pacer) isBurstDue(share float64) bool {
	const tenth = 0.1
	p.mu.Lock()
	defer p.mu.Unlock()
	p.released += share
	if p.released < p.nextBurst && share < tenth {
		return false
	}
	p.nextBurst = max(tenth, 2*p.released)
	return share < 1 // the fault has ended
}

// AwaitBurst waits until a burst that was running at the given time has ended. A fault uses it to keep a node away for that long.
func (p *pacer) AwaitBurst(ctx context.Context, since time.Duration) { p.awaitIdle(ctx, since) }

// AwaitReleased implements fault.Pacer.
func (p *pacer) AwaitReleased(ctx context.Context) {
	if p.held != nil {
		p.held.AwaitReleased(ctx)
	} else {
		p.part.Burst(ctx, 2*p.plan.Settings.Clients())
	}
}

// AwaitService implements fault.Pacer.
func (p *pacer) AwaitService(ctx context.Context) {
	p.liveness.await(ctx)
	p.part.Rebalance()
}
