package cycle

import (
	"context"
	"sync"
	"time"

	"chaosctl/internal/runner/clients"
)

// pacer implements fault.Pacer.
type pacer struct {
	plan *plan
	roundLoad
	liveness *livenessChecker
	held     *clients.Pacer // nil in a timed round, whose clients never wait

	mu                  sync.Mutex // guards the shares below
	released, nextBurst float64
}

// Release implements fault.Pacer.
func (p *pacer) Release(share float64) {
	if p.held != nil {
		p.held.Release(share)
	}
	if p.isBurstDue(share) {
		p.wake(context.Background())
	}
}

// isBurstDue gives the first share a burst, and then each that completes a tenth, two tenths, four tenths and so on. So a long wait
// for a step costs few requests. A share of a tenth always gets one.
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

// AwaitBurst lets a fault keep a node away for the rest of a burst, given the time of its end.
func (p *pacer) AwaitBurst(ctx context.Context, since time.Duration) { p.awaitIdle(ctx, since) }

// AwaitReleased implements fault.Pacer.
func (p *pacer) AwaitReleased(ctx context.Context) {
	if p.held != nil {
		p.held.AwaitReleased(ctx)
	} else {
		p.part.Burst(ctx, 2*p.plan.settings.clients())
	}
}

// AwaitService implements fault.Pacer.
func (p *pacer) AwaitService(ctx context.Context) {
	p.liveness.await(ctx)
	p.part.Rebalance()
}
