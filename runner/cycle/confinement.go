package cycle

import (
	"context"
	"slices"

	"chaosctl/cluster"
	"chaosctl/metrics"
	"chaosctl/runner/schedule"
)

// noteOutside records what the confinement of the cluster has refused.
func (c *cycle) noteOutside() {
	if c.nodes.exists() {
		c.rec.outside = cluster.RefusalsOf(c.plan.Server)
	}
}

// excuseOutside keeps a service from being blamed for a server or a file that chaosctl has refused it. Many services do without such a
// server, as when they look for an update. So a failure counts if the service works as long as there is no fault.
func (r *Runner) excuseOutside(ctx context.Context, c *cycle, verdict metrics.Verdict) {
	causes := c.rec.outside.Causes()
	if verdict != metrics.Fail || len(causes) == 0 || c.plan.experiment != nil {
		return
	}
	isUndisturbed := len(c.rec.history.FaultWindows) == 0 && !c.plan.runsSuite()
	if isUndisturbed || r.failsUndisturbed(ctx, c.plan) {
		c.rec.hostFailed("the service fails without a fault, and %s", causes[0])
	}
}

// failsUndisturbed runs a cycle without its faults, unless one has passed already. A search has begun with such a cycle.
func (r *Runner) failsUndisturbed(ctx context.Context, p *plan) bool {
	if r.past.worksConfined || p.Policy.AllowsMissedFaults || p.runsSuite() {
		return false
	}
	trial := r.trial(p)
	trial.Schedule.Rounds = slices.Repeat([]schedule.Round{{}}, len(p.Schedule.Rounds))
	trial.Policy.IsControl = true
	record := trial.runAside(ctx, p)
	r.past.worksConfined = record.Verdict == metrics.Pass
	return record.Verdict == metrics.Error && !record.Interrupted
}
