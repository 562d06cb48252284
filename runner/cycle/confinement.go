package cycle

import (
	"context"
	"path/filepath"
	"slices"

	"chaosctl/cluster"
	"chaosctl/internal/linux/subid"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/runner/event"
	"chaosctl/runner/schedule"
)

// maxRefusals bounds the servers and the files that a note names.
const maxRefusals = 20

// noteOutside records what the confinement has refused. That includes earlier clusters, whose runs may have no record.
func (c *cycle) noteOutside() {
	if !c.nodes.exists() {
		return
	}
	all := &c.nodes.past.refused
	add := func(earlier, further []string) []string {
		names := each.AppendNew(slices.Clip(earlier), further...)
		return names[:min(len(names), maxRefusals)]
	}
	now := cluster.RefusalsOf(c.plan.Server)
	all.Servers = add(all.Servers, now.Servers)
	all.Files = add(all.Files, now.Files)
	all.Vacant = now.Vacant
	c.rec.outside = *all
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
	r.Emit(event.Event{Type: event.ControlStarted, Message: "does the service work without the refused servers and files?"})
	trial := r.trial(p)
	trial.Schedule.Rounds = slices.Repeat([]schedule.Round{{}}, len(p.Schedule.Rounds))
	trial.Policy.IsControl = true
	trial.Emit = func(event.Event) {}
	trial.Later = nil
	trial.WorkDir = filepath.Join(r.WorkDir, "control") // the data of the failed cycle is still in its folder
	defer subid.RemoveAll(trial.WorkDir)                //nolint:errcheck // the end of the shard removes the rest
	record := trial.runAside(ctx, p)
	r.past.worksConfined = record.Verdict == metrics.Pass
	return record.Verdict == metrics.Error && !record.Interrupted
}
