package cycle

import (
	"context"
	"slices"

	"chaosctl/internal/metrics/growth"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// undoFaults ends everything that belongs to this cycle alone. It runs on every way out.
func (c *cycle) undoFaults(ctx context.Context) {
	c.usage.record()
	c.rec.beginTeardown()
	c.tearDown(ctx, c.cleanup)
}

// stopCluster follows undoFaults. It stops the nodes and collects the evidence that they leave.
func (c *cycle) stopCluster(ctx context.Context) {
	if c.nodes.exists() {
		c.deployment.cleanup.push(c.inspector.stopNodes) // before their disks go
	}
	c.tearDown(ctx, &c.deployment.cleanup)
}

// tearDown runs cleanup steps as a part of the last stage.
func (c *cycle) tearDown(ctx context.Context, steps *cleanupStack) {
	if c.nodes.wasReady { // a node that was never ready broke no guarantee
		c.nodes.recordExits()
	}
	err := steps.run(ctx)
	c.rec.extendTeardown(err)
}

// isReusable reports whether the cycle has left its cluster as the next one needs it: complete, in agreement, and without a node
// that may still exit because of an error of its disk.
func (c *cycle) isReusable() bool {
	if c.plan.reuse < 2 || !c.nodes.wasReady || c.rec.hasProblem() {
		return false
	}
	if slices.ContainsFunc(c.plan.schedule.Faults(), isUpgrade) { // the next cycle needs the first program again
		return false
	}
	for i, n := range c.nodes.all() {
		if !n.Running() || c.rec.history.MayExit(i, c.rec.elapsed()) {
			return false
		}
		err := c.logs.scan(i, n)
		if err != nil || c.logs.isTooLong(i) {
			return false // the teardown reports a log that cannot be read
		}
	}
	isSettled := c.settler.hasAgreed || c.load.workload.Read == nil
	return isSettled && c.audit.allowsReuse()
}

// handOver returns the cluster for the next attempt or cycle.
func (c *cycle) handOver(record metrics.Record) *deployment {
	c.deployment.attempts = append(c.deployment.attempts, history.Attempt{Cycle: c.plan.number, Attempt: c.plan.attempt})
	c.deployment.peaks = growth.Peaks(&c.rec.history)
	c.rereader.keepRows(record, c.load.workload.Read, c.liveness.retried)
	return c.deployment
}
