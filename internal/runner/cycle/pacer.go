package cycle

import (
	"context"

	"chaosctl/internal/runner/clients"
)

// pacer implements fault.Pacer.
type pacer struct {
	plan     *plan
	part     *clients.Part
	liveness *livenessChecker
	held     *clients.Pacer // nil in a timed round, whose clients never wait
}

// Release implements fault.Pacer.
func (p pacer) Release(share float64) {
	if p.held != nil {
		p.held.Release(share)
	}
}

// AwaitReleased implements fault.Pacer.
func (p pacer) AwaitReleased(ctx context.Context) {
	if p.held != nil {
		p.held.AwaitReleased(ctx)
	} else {
		p.part.Burst(ctx, 2*p.plan.settings.clients())
	}
}

// AwaitService implements fault.Pacer.
func (p pacer) AwaitService(ctx context.Context) {
	p.liveness.await(ctx)
	p.part.Rebalance()
}
