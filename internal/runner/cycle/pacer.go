package cycle

import (
	"context"
	"math"
	"sync/atomic"
	"time"

	"chaosctl/internal/runner/clients"
)

// pacer implements fault.Pacer.
type pacer struct {
	plan *plan
	roundLoad
	liveness *livenessChecker
	held     *clients.Pacer // nil in a timed round, whose clients never wait

	credit atomic.Int64 // in a chain: the percent of the load that its last burst still covers
}

// Release implements fault.Pacer.
func (p *pacer) Release(share float64) {
	if p.held != nil {
		p.held.Release(share)
	}
	const percentPerBurst = 10
	if p.credit.Add(-int64(math.Ceil(100*share))) <= 0 {
		p.credit.Store(percentPerBurst)
		p.wake(context.Background())
	}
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
