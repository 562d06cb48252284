package cycle

import (
	"context"
	"errors"
	"fmt"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
)

// cleanupTimeout bounds all cleanup steps of a cycle, or of its cluster, together.
const cleanupTimeout = 15 * time.Second

// cleanupStack holds the cleanup steps of a cycle. Steps are added as soon as there is something to undo,
// and run in reverse order.
type cleanupStack []func(context.Context) error

func (s *cleanupStack) push(step func(context.Context) error) { *s = append(*s, step) }

// run runs every step, whatever fails and even if ctx has ended.
func (s *cleanupStack) run(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	var errs []error
	for steps := *s; len(steps) > 0; steps = steps[:len(steps)-1] {
		errs = append(errs, steps[len(steps)-1](ctx))
	}
	*s = nil
	return errors.Join(errs...)
}

// undoFaults ends everything that belongs to this cycle alone. It runs on every way out.
func (c *cycle) undoFaults(ctx context.Context) {
	c.sampling.Wait()
	c.history.Usage = c.usage
	c.history.Stages = append(c.history.Stages, history.StageInterval{Name: "teardown", Began: c.elapsed()})
	c.tearDown(ctx, &c.cleanup)
}

// stopCluster follows undoFaults. It stops the nodes and collects the evidence that they leave.
func (c *cycle) stopCluster(ctx context.Context) {
	if c.nodes != nil {
		c.deployment.pushCleanup(c.stopNodes) // before their disks go
	}
	c.tearDown(ctx, &c.deployment.cleanup)
}

// tearDown runs cleanup steps as a part of the last stage.
func (c *cycle) tearDown(ctx context.Context, steps *cleanupStack) {
	if c.allReady { // a node that was never ready broke no guarantee
		c.recordExits()
	}
	err := steps.run(ctx)
	c.history.Stages[len(c.history.Stages)-1].Ended = c.elapsed()
	if unhealed, ok := errors.AsType[*fault.UnhealedError](err); ok {
		c.stopReason = &event.StopReason{Code: event.HealUnproven, Message: unhealed.Error()}
	}
	if err != nil {
		c.harnessFailed(err)
		c.history.Errors = append(c.history.Errors, fmt.Sprintf("teardown: %v", err))
	}
}
