package cycle

import (
	"context"
	"fmt"
	"time"

	"chaosctl/internal/runner/clients"
)

// stepsTimeout bounds a fault that works in steps. The built-in ones bound each step, too.
const stepsTimeout = 2 * time.Hour

// pacer implements fault.Pacer.
type pacer struct {
	*clients.Pacer
	cycle  *cycle
	probes *clients.Probes
}

// AwaitService implements fault.Pacer.
func (p pacer) AwaitService(ctx context.Context) {
	c := p.cycle
	if now := c.elapsed(); c.history.MustServe(c.downNodes()) {
		p.probes.AwaitService(ctx, now, now, c.Settings.recoveryLimit())
	}
	p.Rebalance()
}

// runSteps injects and heals a fault that works in steps.
func (c *cycle) runSteps(ctx context.Context, part *clients.Part, f scheduledFault, p pacer) error {
	limited, cancel := context.WithTimeoutCause(ctx, stepsTimeout, fmt.Errorf("its steps took more than %v", stepsTimeout))
	defer cancel()
	f.pacer = p
	injected, err := c.injectIfHealthy(limited, part, f)
	p.Release(1)
	if err != nil {
		return c.faultMissed(ctx, f, err)
	}
	return c.keepActive(ctx, injected, f)
}
