package campaign

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	"chaosctl/internal/runner"
	"chaosctl/internal/tools/minimize"
	"chaosctl/runner/event"
)

// minimizedFolder holds one campaign of each smallest case, within the folder of the campaign.
const minimizedFolder = "minimized"

// Defaults of minimize.
const (
	DefaultMinimizeFor    = 5 * time.Minute
	DefaultMinimizeCycles = 10
)

// MinimizeOptions connect Minimize to its caller.
type MinimizeOptions struct {
	Limit    time.Duration
	Cycles   int // with which the result is measured
	Parallel int
	Handle   func(event.Event) // gets the events of all trials
	Tried    func(minimize.Trial)
	Stop     <-chan struct{} // closed to end in good order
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

	// Repeat holds the settings of a campaign that very likely fails in the same way, unless the case needs other cycles first.
	Repeat runner.Campaign `json:"-"`
	// StopReason is set if a trial has ended the search, such as by a fault that it could not heal.
	StopReason *event.StopReason `json:"-"`

	unchanged minimize.Trial // the case of the file, with the cycles of its trials
}

// Minimize looks for a small case that fails reliably, and writes it into the reproducer.
func (f *Failure) Minimize(ctx context.Context, o MinimizeOptions) (m Minimized, err error) {
	r := newTrialRunner(f, o, filepath.Join(f.Plan.Dir, minimizedFolder, time.Now().UTC().Format(folderTime)))
	defer func() { err = errors.Join(err, r.removeExcept(m.Folder)) }()
	starts := []minimize.Trial{f.Best}
	if f.injected.Cycles > 0 && f.injected.Key() != f.Best.Key() {
		starts = append(starts, f.injected)
	}
	result, err := minimize.Run(starts, minimize.Options{Kinds: f.Plan.Registry.Faults, Cycles: o.Cycles, Try: r.tryWithin(ctx)})
	m = Minimized{
		Check: f.Check(), Title: f.File.Title, Signature: string(f.File.Signature),
		Original:  f.Original.Plus(r.totals[f.Original.Key()]),
		unchanged: f.Best.Plus(r.totals[f.Best.Key()]),
		Smallest:  result.Smallest, Complete: result.Complete, Trials: r.trials, StopReason: r.stopReason,
	}
	if err != nil || m.Smallest == nil {
		return m, err
	}
	e := r.failed[m.Smallest.Key()]
	m.Folder = e.campaign.Dir
	m.Cycle = e.cycle
	m.Repeat = asNamedCampaign(e.campaign, *m.Smallest)
	m.Reproducer = f.File.Path
	f.setBest(*m.Smallest)
	f.File.Checker = e.checker
	f.File.Weakened = e.isWeakened
	f.File.System = describeSystem(f.Plan, e.campaign.Version, f.File) // the rate belongs to the system that ran
	f.File.Settings.Parallel = unless(o.Parallel, 1)
	return m, f.File.Write()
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
