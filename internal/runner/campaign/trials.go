package campaign

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"chaosctl/internal/runner"
	"chaosctl/internal/runner/cycle"
	"chaosctl/internal/runner/repeat"
	"chaosctl/internal/runner/reproducer"
	"chaosctl/internal/sys/wait"
	"chaosctl/internal/tools/minimize"
	"chaosctl/metrics"
	"chaosctl/runner/event"
)

// trialRunner runs the trials for one failure, one after the other. Each is a campaign of its own.
type trialRunner struct {
	MinimizeOptions
	failure *Failure
	dir     string
	began   time.Time

	trials     int
	totals     map[string]minimize.Trial // by case
	failed     map[string]evidence       // by case: its last campaign with the failure
	stopReason *event.StopReason         // why no further campaign may run
}

type evidence struct {
	campaign runner.Campaign
	cycle    int // the first one that failed, or 0
	checker  string

	isWeakened bool // as in reproducer.File
}

func newTrialRunner(f *Failure, o MinimizeOptions, dir string) *trialRunner {
	return &trialRunner{
		MinimizeOptions: o, failure: f, dir: dir, began: time.Now(),
		totals: map[string]minimize.Trial{}, failed: map[string]evidence{},
	}
}

// tryWithin returns minimize.Options.Try.
func (r *trialRunner) tryWithin(ctx context.Context) func(reproducer.Case, minimize.Limits) (minimize.Trial, error) {
	return func(c reproducer.Case, l minimize.Limits) (minimize.Trial, error) {
		deadline := r.began.Add(time.Duration(l.Until * float64(r.Limit)))
		if r.hasEnded(deadline) {
			return minimize.Trial{Case: c}, minimize.ErrEnded
		}
		plan, isValid := r.plan(c, l.Cycles)
		if !isValid {
			return minimize.Trial{Case: c}, nil
		}
		r.trials++
		t, err := r.run(ctx, plan, c, l, deadline)
		r.totals[c.Key()] = t.Plus(r.totals[c.Key()])
		if err == nil && r.hasEnded(deadline) {
			err = minimize.ErrEnded
		}
		return t, err
	}
}

func (r *trialRunner) isAborted() bool { return r.stopReason != nil }

func (r *trialRunner) hasEnded(deadline time.Time) bool {
	return wait.IsClosed(r.Stop) || r.isAborted() || !time.Now().Before(deadline)
}

// plan gives each trial its own seed, so that a case that is tried again gets other random choices. A case is invalid if the
// system or a fault needs a larger one.
func (r *trialRunner) plan(c reproducer.Case, cycles int) (_ *Plan, isValid bool) {
	source := r.failure.Plan
	settings := withoutCourse(source.Campaign)
	settings.ID = fmt.Sprintf("trial-%d", r.trials+1)
	settings.Dir = filepath.Join(r.dir, settings.ID)
	settings.Settings = c.Settings(settings.Settings)
	settings.Seed += cycle.Seed(r.trials + 1)
	settings.Faults = []string{c.Schedule().Brief()}
	settings.Parallel = r.Parallel
	if !r.failure.isNew {
		settings.Known = r.failure.otherKnown(settings.Known)
	}
	plan, err := runner.NewPlan(source.Registry, settings)
	if err != nil {
		return nil, false
	}
	task, err := taskOf(reproducer.File{Signature: r.failure.File.Signature}, c, plan)
	task.IsMeasurement = true
	task.MaxTries = cycles
	plan.Repeat = &task
	return &Plan{Plan: plan, systemFile: source.systemFile, isChecked: source.isChecked}, err == nil
}

// withoutCourse returns a campaign without the settings that decide which cycles it runs, and when it ends.
func withoutCourse(c runner.Campaign) runner.Campaign {
	c.First = 1
	c.Cycles = runner.MaxCycles
	c.For = runner.MaxFor
	c.Reuse = 1
	c.Attempt = 0
	c.FailFast = false
	c.SeedLoss = false
	c.StopWhen = ""
	c.Gates = nil
	c.Search = nil
	c.Repeat = nil
	c.Regressions = nil
	c.Replayed = nil
	c.Drawn = nil
	return c
}

// run runs a campaign until its result is decided.
func (r *trialRunner) run(ctx context.Context, plan *Plan, c reproducer.Case, l minimize.Limits, deadline time.Time) (minimize.Trial, error) {
	running, end := context.WithDeadline(ctx, deadline)
	defer end()
	wait.AfterFunc(running, r.Stop, end)
	t := minimize.Trial{Case: c}
	var e evidence
	result, err := plan.Run(ctx, Options{Stop: running.Done(), Handle: func(ev event.Event) error {
		if ev.Type == event.CycleFinished {
			r.count(&t, &e, *ev.Record)
		}
		if l.IsDecided(t) {
			end()
		}
		r.Handle(ev)
		return nil
	}})
	if err != nil {
		return t, err
	}
	e.campaign = plan.Campaign
	r.Tried(t)
	if stop := result.StopReason; stop != nil && stop.Code != event.Interrupted {
		doesNotStart := r.trials == 1 && t.Failed == 0
		if doesNotStart || stop.Code == event.HealUnproven || stop.Code == event.PortConflict || stop.Code == event.HarnessFailed {
			r.stopReason = stop
		}
	}
	return t, r.keepEvidence(c, e)
}

// count adds a cycle that has ended a try: the last one of its cluster, or one that has failed before that.
func (r *trialRunner) count(t *minimize.Trial, e *evidence, record metrics.Record) {
	e.isWeakened = e.isWeakened || repeat.Weakening(record) != ""
	isLeftOver := len(record.PrecededBy) != (record.Cycle-1)%(1+len(t.Before)) // an earlier cycle has ended its cluster
	isLast := len(record.PrecededBy) == len(t.Before)
	symptom, isSame := r.find(record)
	if isLeftOver || !isSame && (record.Interrupted || record.Verdict == metrics.Pass && !isLast) {
		return
	}
	t.Cycles++
	if !record.Interrupted && hasMissed(t.Case, record) {
		t.Missed++
	}
	if isSame {
		t.Failed++
	}
	if isSame && e.cycle == 0 {
		e.cycle = record.Cycle
		e.checker = symptom.Checker
	}
}

// find returns the failure if a cycle has it. A new loss must not shrink into a known one.
func (r *trialRunner) find(record metrics.Record) (metrics.Symptom, bool) {
	s, isSame := repeat.Find(record, r.failure.File.Signature)
	return s, isSame && !isKnown(record, s) && hasCheck(s, r.failure.check)
}

// hasMissed reports whether a cycle would prove nothing without its failure.
func hasMissed(c reproducer.Case, r metrics.Record) bool {
	need := c.Schedule().Coverage()
	got := r.FaultCoverage
	lacksCoverage := got != nil && need.Contained && got.Contained == 0
	return lacksCoverage || r.Checked() == 0 || repeat.MissingEffect(r) != ""
}

// keepEvidence removes a campaign without a failure, or else the earlier one of its case. One that ends the search stays.
func (r *trialRunner) keepEvidence(c reproducer.Case, e evidence) error {
	superfluous := e.campaign.Dir
	if e.cycle > 0 {
		superfluous = r.failed[c.Key()].campaign.Dir
		r.failed[c.Key()] = e
	}
	if superfluous == "" || r.isAborted() {
		return nil
	}
	if err := os.RemoveAll(superfluous); err != nil {
		return fmt.Errorf("remove a trial: %w", err)
	}
	return nil
}

// removeExcept removes the campaigns of all trials but one.
func (r *trialRunner) removeExcept(kept string) error {
	var errs []error
	for _, e := range r.failed {
		if e.campaign.Dir != kept {
			errs = append(errs, os.RemoveAll(e.campaign.Dir))
		}
	}
	if kept == "" && !r.isAborted() {
		errs = append(errs, os.RemoveAll(r.dir))
	}
	return errors.Join(errs...)
}
