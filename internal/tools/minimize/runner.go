package minimize

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"chaosctl/internal/runner"
	"chaosctl/internal/runner/campaign"
	"chaosctl/internal/runner/cycle"
	"chaosctl/internal/sys/wait"
	"chaosctl/runner/event"
)

// trialRunner runs the campaigns of one search, one after the other.
type trialRunner struct {
	*Failure
	Options
	dir      string
	deadline time.Time

	trials     int
	failed     map[string]evidence // by case: its last campaign with a failure
	stopReason *event.StopReason   // why no further campaign may run
}

type evidence struct {
	campaign runner.Campaign
	cycle    int // the first one that failed
}

// reproduce runs the stored schedule again, beginning with the random choices of the failed cycle.
func (r *trialRunner) reproduce(ctx context.Context) (Trial, error) {
	c := r.newCampaign(min(maxTries, 2*max(minTries, r.original.cyclesToFail(1))))
	c.Faults, c.First, c.Seed = []string{r.schedule.Text}, r.cycle, r.Stored.Seed
	c.Drawn = r.drawnFor(c.First, c.Cycles)
	plan, err := runner.NewPlan(r.Stored.Registry, c)
	if err != nil {
		return Trial{}, err
	}
	t, stopped, err := r.run(ctx, plan, r.original.Case, func(t Trial) bool { return t.Failed >= 2 })
	if t.Failed == 0 && stopped != nil { // such as a service that does not start
		r.stopReason = stopped
	}
	return t, err
}

// try is search.try. With 0 failures, it runs all cycles.
func (r *trialRunner) try(ctx context.Context, c Case, cycles, failures int) (Trial, error) {
	settings := r.newCampaign(cycles)
	settings.Faults, settings.Workload = []string{c.Schedule}, cmp.Or(r.schedule.Workload, settings.Workload)
	settings.Nodes, settings.Quorum, settings.Writes, settings.Concurrency = c.Nodes, c.Quorum, c.Writes, c.Clients
	plan, err := runner.NewPlan(r.Stored.Registry, settings)
	if err != nil {
		return Trial{Case: c}, nil //nolint:nilerr // the system or a fault needs a larger case
	}
	t, _, err := r.run(ctx, plan, c, func(t Trial) bool {
		return failures > 0 && (t.Failed >= failures || t.Failed+cycles-t.Cycles < failures)
	})
	return t, err
}

// newCampaign returns the stored settings for the next trial. Each has its own seed, so that a case that is tried again gets other
// random choices.
func (r *trialRunner) newCampaign(cycles int) runner.Campaign {
	c := r.Stored.Campaign
	c.ID, c.Seed = fmt.Sprintf("trial-%d", r.trials+1), c.Seed+cycle.Seed(r.trials+1)
	c.Dir, c.First, c.Cycles, c.For, c.Parallel = filepath.Join(r.dir, c.ID), 1, cycles, 0, r.Parallel
	c.FailFast, c.SeedLoss, c.StopWhen, c.Gates, c.Attempt, c.Replayed = false, false, "", nil, 0, nil
	c.Search, c.Drawn, c.Reuse = nil, nil, r.reuse
	return c
}

// run runs a campaign until its result is decided. It returns the reason if the campaign has ended by itself before that.
func (r *trialRunner) run(ctx context.Context, plan *runner.Plan, c Case, isDecided func(Trial) bool) (t Trial, stopped *event.StopReason, err error) {
	t.Case = c
	if r.hasEnded() {
		return t, nil, errEnded
	}
	r.trials++
	running, end := context.WithDeadline(ctx, r.deadline)
	defer end()
	wait.AfterFunc(running, r.Stop, end)
	first := 0
	result, err := (&campaign.Plan{Plan: plan}).Run(ctx, campaign.Options{Stop: running.Done(), Handle: func(e event.Event) error {
		if e.Type == event.CycleFinished {
			if t.count(*e.Record, r.Check); failedCheck(*e.Record, r.Check) != "" {
				first = min(cmp.Or(first, e.Cycle), e.Cycle)
			}
			if isDecided(t) {
				end()
			}
		}
		r.Handle(e)
		return nil
	}})
	if err != nil {
		return t, nil, err
	}
	r.Tried(t)
	if stopped = result.StopReason; stopped != nil && stopped.Code == event.Interrupted {
		stopped = nil
	}
	if stopped != nil && slices.Contains([]event.StopCode{event.HealUnproven, event.HarnessFailed}, stopped.Code) {
		r.stopReason = stopped
	}
	if err = r.keepEvidence(c, evidence{plan.Campaign, first}); err == nil && r.hasEnded() {
		err = errEnded
	}
	return t, stopped, err
}

// keepEvidence removes a campaign without a failure, or else the earlier one of its case. One that ends the search stays.
func (r *trialRunner) keepEvidence(c Case, e evidence) error {
	superfluous := e.campaign.Dir
	if e.cycle > 0 {
		superfluous, r.failed[c.String()] = r.failed[c.String()].campaign.Dir, e
	}
	if superfluous == "" || r.stopReason != nil {
		return nil //nolint:nilerr // the result has the reason
	}
	if err := os.RemoveAll(superfluous); err != nil {
		return fmt.Errorf("remove a trial: %w", err)
	}
	return nil
}

func (r *trialRunner) hasEnded() bool {
	return wait.IsClosed(r.Stop) || r.stopReason != nil || !time.Now().Before(r.deadline)
}
