package campaign

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/files/private"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics"
	"chaosctl/metrics/failure"
	"chaosctl/reports"
	"chaosctl/runner"
	"chaosctl/runner/cycle"
	"chaosctl/runner/event"
	"chaosctl/runner/repeat"
	"chaosctl/runner/reproducer"
	"chaosctl/runner/tools/minimize"
)

// trialRunner submits the trials for one failure to a queue, one after the other.
type trialRunner struct {
	MinimizeOptions
	failure *Failure
	system  runner.Campaign // the settings that all trials share; its Dir gets the evidence of the result
	began   time.Time
	// reproduced is when the failure first happened again. The stages share the time after it.
	reproduced time.Time
	// replayParallel goes into the reproducer. Above 1, its replays use idle processors.
	replayParallel int

	submit func(*runner.Trial)

	trials     int
	totals     map[string]minimize.Trial // by case
	failed     map[string]evidence       // by case: its last trial with the failure
	stopReason *event.StopReason         // why no further trial may run
	aborted    evidence                  // of the trial with that reason
}

// evidence is a trial that has ended.
type evidence struct {
	repeat.Measurement
	plan   *runner.Plan
	began  time.Time
	cycles []event.Event // with their records, histories and logs
}

func newTrialRunner(f *Failure, o MinimizeOptions) *trialRunner {
	r := &trialRunner{
		MinimizeOptions: o, failure: f, system: f.Plan.Campaign, began: time.Now(), replayParallel: o.Parallel,
		totals: map[string]minimize.Trial{}, failed: map[string]evidence{},
	}
	// A search may begin to minimize two failures at the same time.
	hash := strings.TrimSuffix(reproducer.Name(f.File.ID()), reproducer.Extension)
	r.system.ID = r.began.UTC().Format(folderTime) + "-" + hash[strings.LastIndex(hash, "-")+1:]
	r.system.Dir = filepath.Join(f.Plan.Dir, minimizedFolder, r.system.ID)
	if !f.isNew {
		r.system.Known = f.otherKnown(r.system.Known)
	}
	return r
}

// preflight checks that this host can run some cases, and finds out the current version and images of the system.
func (r *trialRunner) preflight(ctx context.Context, starts []minimize.Trial) error {
	for _, start := range starts {
		plan, isValid := r.plan(start.Case, 1)
		if !isValid {
			continue
		}
		if err := (&Plan{Plan: plan}).Preflight(ctx); err != nil {
			return err
		}
		r.system.Version = plan.Version
		r.system.Images = plan.Images
	}
	return nil
}

// try is minimize.Options.Try.
func (r *trialRunner) try(c reproducer.Case, l minimize.Limits) (minimize.Trial, error) {
	from := cmp.Or(r.reproduced, r.began)
	deadline := from.Add(time.Duration(l.Until * float64(r.began.Add(r.Limit).Sub(from))))
	if r.hasEnded(deadline) {
		return minimize.Trial{Case: c}, minimize.ErrEnded
	}
	plan, isValid := r.plan(c, l.Cycles)
	if !isValid {
		return minimize.Trial{Case: c}, nil
	}
	r.trials++
	t, _ := r.run(plan, c, l, deadline)
	r.totals[c.Key()] = t.Plus(r.totals[c.Key()])
	r.Tried(t)
	if t.Failed > 0 && r.reproduced.IsZero() {
		r.reproduced = time.Now()
	}
	if r.hasEnded(deadline) {
		return t, minimize.ErrEnded
	}
	return t, nil
}

func (r *trialRunner) hasEnded(deadline time.Time) bool {
	return wait.IsClosed(r.Stop) || r.stopReason != nil || !time.Now().Before(deadline)
}

// plan gives each trial its own seed, so that a case that is tried again gets other random choices. A case is invalid if the
// system or a fault needs a larger one.
func (r *trialRunner) plan(c reproducer.Case, tries int) (_ *runner.Plan, isValid bool) {
	settings := r.system
	settings.Course = runner.Course{
		Faults: []string{c.Schedule().Brief()}, First: 1, Cycles: runner.MaxCycles, For: runner.MaxFor, Parallel: r.Parallel, Reuse: 1,
	}
	if r.IsElastic { // the host decides
		settings.Parallel = max(settings.Parallel, min(tries, runner.MaxParallel))
	}
	settings.Settings = c.Settings(settings.Settings)
	settings.Seed += cycle.Seed(r.trials + 1)
	plan, err := runner.NewPlan(r.failure.Plan.Registry, settings)
	if err != nil {
		return nil, false
	}
	task, err := taskOf(reproducer.File{Signature: r.failure.File.Signature, CutOn: r.failure.File.CutOn}.WithScope(r.failure.File.ID().Scope), c, plan)
	task.IsMeasurement = true
	task.NeedsContained = c.Schedule().Coverage().Contained
	task.MaxTries = tries
	plan.Repeat = &task
	return plan, err == nil
}

// run runs a trial until its result is decided.
func (r *trialRunner) run(plan *runner.Plan, c reproducer.Case, l minimize.Limits, deadline time.Time) (minimize.Trial, evidence) {
	tally := repeat.NewTallyOf(*plan.Repeat, r.failure.isWanted)
	if l.IsComparison {
		tally = repeat.NewTally(*plan.Repeat)
	}
	counts := func() minimize.Trial {
		m := tally.Measurement()
		return minimize.Trial{Case: c, Failed: m.Failed, Cycles: m.Cycles, Missed: m.Missed}
	}
	e := evidence{plan: plan, began: time.Now()}
	trial := &runner.Trial{
		Plan: plan, Tally: tally, LastStart: deadline, Deadline: r.began.Add(r.Limit),
		IsDecided: func() bool { return l.IsDecided(counts()) },
		Handle: func(ev event.Event) {
			if ev.Type == event.CycleFinished {
				e.cycles = append(e.cycles, ev)
			}
			r.Handle(ev)
		},
	}
	r.submit(trial)
	e.Measurement = tally.Measurement()
	if e.Failed > 0 {
		r.failed[c.Key()] = e
	}
	if stop := trial.StopReason(); stop != nil {
		doesNotStart := r.trials == 1 && e.Failed == 0
		if doesNotStart || stop.Code == event.HealUnproven || stop.Code == event.PortConflict || stop.Code == event.HarnessFailed {
			r.stopReason = stop
			r.aborted = e
		}
	}
	t := counts()
	t.PerCycle = e.perTry()
	return t, e
}

// isWanted reports whether a failure with the same signature counts. A loss may turn out to need less harm to the disk, but it must not
// shrink into a known failure, or into another one of its campaign.
func (f *Failure) isWanted(r metrics.Record, s metrics.Symptom) bool {
	isMilder := s.Disk == failure.IntactDisk || f.File.Disk == failure.FaultyDisk
	isNewMilderForm := isMilder && !slices.Contains(f.otherDisks, s.Disk)
	keepsDisk := f.File.Disk == "" || s.Disk == "" || s.Disk == f.File.Disk || isNewMilderForm
	return keepsDisk && s.Request.Overlaps(f.File.Request) && !metrics.IsKnown(r, s) && hasCheck(s, f.check)
}

// perTry returns how long a try of the trial took on average.
func (e evidence) perTry() time.Duration {
	var sum float64
	for _, finished := range e.cycles {
		if !finished.Record.Interrupted {
			sum += finished.Record.DurationMS
		}
	}
	return time.Duration(sum / float64(max(e.Cycles, 1)) * float64(time.Millisecond))
}

// store writes the cycles of a trial like those of a campaign, so that show, verify and replay take them.
func (e evidence) store(dir, systemFile string, file reproducer.File) error {
	if err := private.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	defer private.GiveAll(dir)
	recordFile, err := reports.OpenRecordFile(filepath.Join(dir, reports.RecordsFile))
	if err != nil {
		return err
	}
	errs := []error{reports.WriteCampaign(dir, storedCampaign{Campaign: e.plan.Public(), StartedAt: e.began, SystemFile: systemFile})}
	var records []metrics.Record
	for _, finished := range e.cycles {
		finished.Label = string(metrics.ForTrial)
		errs = append(errs, storeCycle(dir, recordFile, finished))
		records = append(records, *finished.Record)
	}
	summary := runner.Summarize(e.plan, e.began, records)
	for i, f := range summary.Failures {
		if f.ID().Is(file.ID(), failure.Alike) {
			summary.Failures[i].Reproducer = file.Path
			summary.Failures[i].Needs = file.Needs
		}
	}
	return errors.Join(errors.Join(errs...), recordFile.Close(), reports.WriteSummary(dir, summary))
}
