// Package minimize shrinks a failed cycle of a stored campaign. It runs campaigns with fewer faults, shorter ones, and fewer writes,
// clients and nodes, and keeps each that fails the same check.
package minimize

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"chaosctl/internal/runner"
	"chaosctl/internal/runner/campaign"
	"chaosctl/internal/runner/schedule"
	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/runner/event"
)

// Folder holds the results, within the folder of the campaign.
const Folder = "minimized"

// searchShare is the part of the time limit for the search. The rest is for measuring its result.
const searchShare = 0.8

// ErrNoFailure means that a campaign has no cycle that could be minimized.
var ErrNoFailure = errors.New("no failed cycle")

// Selection chooses a failure of a campaign. Its zero value chooses the most telling check of the first failed cycle.
type Selection struct {
	Fault string // a name or a schedule
	Cycle int
	Check string
}

// Failure is a cycle of a stored campaign that has failed a check.
type Failure struct {
	Stored   *campaign.Plan
	Check    string
	cycle    int
	reuse    int
	schedule schedule.Schedule
	drawn    map[int]map[string]string // by the faults of the cycle, by position
	original Trial                     // with all stored cycles of the schedule
}

// Find returns a failure of a stored campaign.
func Find(stored *campaign.Plan, s Selection) (*Failure, error) {
	if parsed, err := schedule.Parse(stored.Registry.Faults, s.Fault); err == nil && stored.Search == nil &&
		slices.ContainsFunc(stored.Schedules, func(other schedule.Schedule) bool { return other.String() == parsed.String() }) {
		s.Fault = parsed.String()
	}
	for r, err := range reports.Records(stored.Dir) {
		if err != nil {
			return nil, fmt.Errorf("%w before the records end: %w", ErrNoFailure, err)
		}
		known, reuse := stored.Schedules, stored.Reuse
		if r.Generated { // repeating it on one cluster replaces the cycles before it
			generated, _ := schedule.Parse(stored.Registry.Faults, r.FaultSpec) // an invalid one matches nothing
			known, reuse = []schedule.Schedule{generated}, len(r.PrecededBy)+1
		}
		i := slices.IndexFunc(known, func(other schedule.Schedule) bool { return other.String() == r.FaultSpec })
		check := failedCheck(r, s.Check)
		if i >= 0 && check != "" && cmp.Or(s.Cycle, r.Cycle) == r.Cycle && slices.Contains([]string{"", r.Fault, r.FaultSpec}, s.Fault) {
			f := &Failure{Stored: stored, Check: check, cycle: r.Cycle, reuse: reuse, schedule: known[i]}
			f.countStored()
			if f.keepDrawn(r); r.Generated {
				err = f.keepInjected(r)
			}
			return f, err
		}
	}
	return nil, ErrNoFailure
}

func (f *Failure) countStored() {
	f.original.Case = newCase(f.schedule, f.Stored.Settings)
	for r, err := range reports.Records(f.Stored.Dir) {
		if err == nil && r.FaultSpec == f.schedule.String() { // after SIGKILL, the last line may be incomplete
			f.original.count(r, f.Check)
		}
	}
}

// count adds a cycle, unless it was interrupted before it failed.
func (t *Trial) count(r metrics.Record, check string) {
	if failedCheck(r, check) != "" {
		t.Failed++
	} else if r.Interrupted {
		return
	}
	t.Cycles++
	if !r.Interrupted && slices.ContainsFunc(r.Findings, func(f metrics.Finding) bool {
		return f.Verdict == metrics.Inconclusive && (f.Checker == metrics.FaultEffectCheck || f.Checker == metrics.FaultCoverageCheck)
	}) {
		t.missed++
	}
}

// failedCheck returns the wanted check if it has failed the cycle, or else "". If wanted is empty, it returns the one that says most
// about the cause.
func failedCheck(r metrics.Record, wanted string) string {
	failed := slices.DeleteFunc(slices.Clone(r.Findings), func(f metrics.Finding) bool {
		return !f.Gating || f.Verdict != metrics.Fail || cmp.Or(wanted, f.Checker) != f.Checker
	})
	if len(failed) == 0 || r.Verdict != metrics.Fail {
		return ""
	}
	return slices.MinFunc(failed, func(a, b metrics.Finding) int {
		return cmp.Compare(cmp.Or(a.Rank, math.MaxInt), cmp.Or(b.Rank, math.MaxInt))
	}).Checker
}

// Options connect a search to its caller.
type Options struct {
	Limit    time.Duration // of the whole search
	Cycles   int           // with which the result is measured
	Parallel int
	Handle   func(event.Event)
	Tried    func(Trial)
	Stop     <-chan struct{} // closed to end the search in good order
}

// Result is the outcome of a search.
type Result struct {
	Check    string `json:"check"`
	Original Trial  `json:"original"` // its cycles include those of the stored campaign
	Smallest *Trial `json:"smallest"` // nil if the failure did not happen again
	Complete bool   `json:"complete"` // every smaller case was tried
	Trials   int    `json:"trials"`
	Folder   string `json:"folder,omitempty"` // of a campaign in which the smallest case has failed
	Cycle    int    `json:"cycle,omitempty"`  // the first one that failed there

	// Repeat holds the settings of a campaign that very likely fails in the same way.
	Repeat runner.Campaign `json:"-"`
	// StopReason is set if a trial has ended the search, such as by a fault that it could not heal.
	StopReason *event.StopReason `json:"-"`
}

// Run shrinks the failure. It stores one campaign of the smallest case in Folder.
func (f *Failure) Run(ctx context.Context, o Options) (result Result, err error) {
	began := time.Now()
	r := &trialRunner{
		Failure: f, Options: o, deadline: began.Add(time.Duration(searchShare * float64(o.Limit))), failed: map[string]evidence{},
		dir: filepath.Join(f.Stored.Dir, Folder, began.UTC().Format("20060102T150405.000Z")),
	}
	defer func() { err = errors.Join(err, r.removeExcept(result.Folder)) }()
	result = Result{Check: f.Check, Original: f.original}
	again, err := r.reproduce(ctx)
	result.Original.add(again)
	if again.Failed > 0 {
		s := search{steps: []Trial{result.Original}, try: func(c Case, cycles, failures int) (Trial, error) { return r.try(ctx, c, cycles, failures) }}
		if err == nil {
			err = s.run()
		}
		result.Complete, r.deadline = err == nil, began.Add(o.Limit)
		if err == nil || errors.Is(err, errEnded) {
			err = r.measure(ctx, s.steps, &result)
		}
	}
	if result.Trials, result.StopReason = r.trials, r.stopReason; errors.Is(err, errEnded) {
		err = nil
	}
	return result, err
}

// measure runs the smallest case anew, because the search has chosen it for its failures. If it no longer fails or is too small, the
// step before takes its place. Without time for that, the counts are those of the search.
func (r *trialRunner) measure(ctx context.Context, steps []Trial, result *Result) (err error) {
	var smallest Trial
	for _, smallest = range slices.Backward(steps) {
		var measured Trial
		cycles := min(max(r.Cycles, smallest.cyclesToFail(1)), max(r.Cycles, maxTries))
		measured, err = r.try(ctx, smallest.Case, cycles, 0)
		if measured.mustHit = smallest.mustHit; err == nil && measured.Failed > 0 && !measured.isTooSmall() {
			smallest = measured
			break
		}
		if smallest.add(measured); err != nil {
			break
		}
	}
	e := r.failed[smallest.String()]
	result.Smallest, result.Folder, result.Cycle, result.Repeat = &smallest, e.campaign.Dir, e.cycle, e.campaign
	result.Repeat.First, result.Repeat.Cycles, result.Repeat.FailFast = 1, max(e.cycle, smallest.cyclesToFail(1)), true
	return err
}

// removeExcept removes the campaigns of all trials but one.
func (r *trialRunner) removeExcept(kept string) error {
	var errs []error
	for _, e := range r.failed {
		if e.campaign.Dir != kept {
			errs = append(errs, os.RemoveAll(e.campaign.Dir))
		}
	}
	if kept == "" && r.stopReason == nil {
		errs = append(errs, os.RemoveAll(r.dir))
	}
	return errors.Join(errs...)
}
