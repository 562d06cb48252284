package campaign

import (
	"context"
	"errors"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"chaosctl/internal/files/private"
	"chaosctl/runner"
	"chaosctl/runner/event"
	"chaosctl/runner/repeat"
	"chaosctl/runner/reproducer"
	"chaosctl/runner/tools/minimize"
)

// minimizedFolder holds the cycles that have measured each smallest case, within the folder of the campaign.
const minimizedFolder = "minimized"

// Defaults of minimize.
const (
	DefaultMinimizeFor    = 5 * time.Minute
	DefaultMinimizeCycles = 10
)

// MinimizeOptions connect Minimize to its caller.
type MinimizeOptions struct {
	Limit     time.Duration
	Cycles    int // with which the result is measured
	Parallel  int
	IsElastic bool              // more clusters run while processors are idle
	Handle    func(event.Event) // gets the events of all trials
	Tried     func(minimize.Trial)
	Stop      <-chan struct{} // closed to end in good order
}

// Minimized is the result of Minimize.
type Minimized struct {
	Check    string          `json:"check"`
	Original minimize.Trial  `json:"original"` // its cycles include those of the stored campaign
	Smallest *minimize.Trial `json:"smallest"` // nil if the failure did not happen again
	Complete bool            `json:"complete"` // every smaller case was tried
	Trials   int             `json:"trials"`
	Folder   string          `json:"folder,omitempty"` // of a campaign in which the smallest case has failed
	Cycle    int             `json:"cycle,omitempty"`  // the first one that failed there

	Title      string `json:"title"`
	Signature  string `json:"signature"`
	Reproducer string `json:"reproducer,omitempty"` // the path of the file that has the smallest case

	Needs   []string `json:"needs,omitempty"`
	Passes  int      `json:"passes_needed,omitempty"` // that show a fix
	ReplayS float64  `json:"replay_s,omitempty"`      // about how long those take

	// Repeat holds the settings of a campaign that very likely fails in the same way, unless the case needs other cycles first.
	Repeat runner.Campaign `json:"-"`
	// StopReason is set if a trial has ended the search, such as by a fault that it could not heal.
	StopReason *event.StopReason `json:"-"`

	unchanged minimize.Trial // the case of the file, with the cycles of its trials
}

// Minimize looks for a small case that fails reliably, and writes it into the reproducer.
func (f *Failure) Minimize(ctx context.Context, o MinimizeOptions) (m Minimized, err error) {
	r := newTrialRunner(f, o)
	if err := r.preflight(ctx, f.starts()); err != nil {
		return m, err
	}
	launcher, err := newLauncher(f.Plan.Plan, nil)
	if err != nil {
		return m, err
	}
	// The trials run beside the campaign's own files, because that may be running.
	host := &runner.Plan{Campaign: runner.Campaign{Course: runner.Course{Parallel: o.Parallel, Elastic: o.IsElastic}, Dir: r.system.Dir + "-work"}}
	if err := private.MkdirAll(host.Dir, 0o755); err != nil {
		return m, notWritable(filepath.Dir(host.Dir), err)
	}
	runErr := runner.RunJob(ctx, host, launcher, o.Stop, func(run func(*runner.Trial), stop <-chan struct{}) {
		m, err = r.minimize(run, stop)
	})
	return m, errors.Join(runErr, err, os.RemoveAll(host.Dir))
}

// starts returns the cases from which minimize begins.
func (f *Failure) starts() []minimize.Trial {
	if f.injected.Cycles > 0 && f.injected.Key() != f.Best.Key() {
		return []minimize.Trial{f.Best, f.injected}
	}
	return []minimize.Trial{f.Best}
}

// minimize is the work of a runner.Job.
func (r *trialRunner) minimize(run func(*runner.Trial), stop <-chan struct{}) (m Minimized, err error) {
	f := r.failure
	r.submit = run
	r.Stop = stop
	result, err := minimize.Run(f.starts(), minimize.Options{Kinds: f.Plan.Registry.Faults, Cycles: r.Cycles, Try: r.try})
	m = Minimized{
		Check: f.Check(), Title: f.File.ID().Heading(f.File.Title), Signature: string(f.File.Signature),
		Original:  f.Original.Plus(r.totals[f.Original.Key()]),
		unchanged: f.Best.Plus(r.totals[f.Best.Key()]),
		Smallest:  result.Smallest, Complete: result.Complete, Trials: r.trials, StopReason: r.stopReason,
	}
	if r.stopReason != nil {
		err = errors.Join(err, r.aborted.store(r.system.Dir+"-aborted", f.Plan.systemFile, reproducer.File{}))
	}
	if err != nil || m.Smallest == nil {
		return m, err
	}
	e := r.failed[m.Smallest.Key()]
	m.Folder = r.system.Dir
	m.Cycle = e.First.Cycle
	m.Repeat = asNamedCampaign(e.plan.Campaign, *m.Smallest)
	m.Repeat.Parallel = r.Parallel
	m.Reproducer = f.File.Path
	if m.Smallest.Key() != f.Best.Key() { // another case has not failed on the earlier disk
		f.File.CutOn = nil
	}
	f.File.CutOn = slices.Compact(slices.Sorted(slices.Values(slices.Concat(f.File.CutOn, e.CutOn))))
	f.setBest(*m.Smallest)
	f.File.Checker = e.First.Checker
	f.File.Weakened = e.IsWeakened
	f.File.System = describeSystem(f.Plan, r.system.Version, f.File) // the rate belongs to the system that ran
	f.File.Settings.Parallel = unless(r.replayParallel, 1)
	f.File.Disk = e.First.Scope.Disk
	f.File.Needs = result.Needs
	m.Needs = result.Needs
	m.Passes = repeat.Task{Rate: f.File.Rate(), MinPasses: repeat.MinReplayPasses}.Needed()
	m.ReplayS = math.Ceil(float64(m.Passes) * e.perTry().Seconds() / float64(max(r.replayParallel, 1)))
	f.File.Promised.Copies = min(f.File.Promised.Copies, m.Smallest.Quorum)
	measured := &Plan{Plan: e.plan, systemFile: f.Plan.systemFile, startedAt: r.began}
	return m, errors.Join(e.store(m.Folder, f.Plan.systemFile, f.File), f.write(measured))
}

// Check names the checker whose failure Minimize keeps.
func (f *Failure) Check() string {
	if f.check != "" {
		return f.check
	}
	return f.File.Checker
}

// asNamedCampaign turns the settings of a trial into those that flags can express.
func asNamedCampaign(c runner.Campaign, t minimize.Trial) runner.Campaign {
	c.Repeat = nil
	c.For = 0
	c.Cycles = t.CyclesToFail(1)
	c.FailFast = true
	return c
}
