package cycle

import (
	"context"
	"fmt"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/runner/clients"
)

// stepsTimeout bounds a fault that works in steps. The built-in ones bound each step, too.
const stepsTimeout = 2 * time.Hour

// pacer implements fault.Pacer.
type pacer struct {
	round *round
	held  *clients.Pacer // nil in a timed round, whose clients never wait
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
		p.round.part.Burst(ctx, 2*p.round.Settings.clients())
	}
}

// AwaitService implements fault.Pacer.
func (p pacer) AwaitService(ctx context.Context) {
	r := p.round
	if now := r.elapsed(); r.mustServe() {
		r.probes.AwaitService(ctx, now, now, r.Settings.recoveryLimit())
	}
	r.part.Rebalance()
}

// injectSteps injects a fault that works in steps. It calls begun first, so that later faults of the round begin during its steps.
func (r *round) injectSteps(ctx context.Context, f *scheduledFault, begun func()) (fault.Injection, error) {
	limited, cancel := context.WithTimeoutCause(ctx, stepsTimeout, fmt.Errorf("its steps took more than %v", stepsTimeout))
	defer cancel()
	p := pacer{round: r}
	if !r.isTimed {
		p.held = r.part.Pace()
	}
	defer p.Release(1)
	begun()
	f.pacer = p
	return r.injectIfHealthy(limited, f)
}
