package campaign

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/reports"
	"chaosctl/runner/repeat"
	"chaosctl/runner/reproducer"
	"chaosctl/runner/schedule"
	"chaosctl/runner/tools/minimize"
)

// ErrNoFailure means that a campaign has no such failed cycle.
var ErrNoFailure = errors.New("no failed cycle")

// Failure is one failure of a system, with the best known way to make it happen again.
type Failure struct {
	Plan     *Plan // has the system and its settings
	File     reproducer.File
	Best     minimize.Trial // as in the file
	Original minimize.Trial // the whole schedule that has failed

	injected minimize.Trial // the original without the faults that never began, in case that Best has lost the failure
	record   metrics.Record // empty if the failure comes from a file
	isNew    bool           // no known failure of its campaign covers it
	check    string         // a checker that must fail in each trial, too
	// otherDisks has Scope.Disk of the campaign's other failures with its signature.
	otherDisks []string
}

// Example returns the record of the failed cycle. It is empty if the failure comes from a file.
func (f *Failure) Example() metrics.Record { return f.record }

// Selection chooses a failure of a campaign. Its zero value chooses the example of the first failure of the result.
type Selection struct {
	Fault string // a name or a schedule
	Cycle int
	Check string
}

// FindFailure returns a failure of a stored campaign. It has the campaign's reproducer, unless the selection is about another cycle:
// two causes of a loss may share a signature.
func FindFailure(p *Plan, s Selection) (*Failure, error) {
	record, symptom, err := selectSymptom(p, s)
	if err != nil {
		return nil, err
	}
	f, err := newFailure(p, record, symptom)
	if err != nil {
		return nil, err
	}
	f.check = s.Check
	stored, err := reproducer.Read(f.File.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return f, nil
	}
	if err != nil {
		return nil, &InputError{err}
	}
	if stored.FoundIn == f.File.FoundIn || s == (Selection{}) {
		err = f.adopt(stored)
	}
	return f, err
}

func selectSymptom(p *Plan, s Selection) (metrics.Record, metrics.Symptom, error) {
	spec := s.Fault
	if parsed, err := schedule.Parse(p.Registry.Faults, s.Fault); err == nil && p.Search == nil {
		spec = parsed.String()
	}
	isPlanned := slices.ContainsFunc(p.Schedules, func(planned schedule.Schedule) bool { return planned.String() == spec })
	var selected metrics.SummaryBuilder
	for r, err := range reports.Records(p.Dir) {
		if err != nil {
			break // after SIGKILL, the last line may be incomplete
		}
		countsByName := !isPlanned || r.Generated
		matchesName := countsByName && r.Fault == s.Fault
		hasFault := s.Fault == "" || r.FaultSpec == spec || matchesName
		isChecked := slices.ContainsFunc(r.Failures(), func(one metrics.Symptom) bool { return hasCheck(one, s.Check) })
		if hasFault && cmp.Or(s.Cycle, r.Cycle) == r.Cycle && isChecked {
			selected.Add(r)
		}
	}
	for _, f := range selected.Summary(metrics.CampaignInfo{}).Failures {
		if r, symptom, isFound := exampleOf(p, f); isFound && hasCheck(symptom, s.Check) {
			return r, symptom, nil
		}
	}
	return metrics.Record{}, metrics.Symptom{}, ErrNoFailure
}

func exampleOf(p *Plan, f metrics.Failure) (_ metrics.Record, _ metrics.Symptom, isFound bool) {
	r := recordOf(p.Dir, f.Schedule, f.Cycle)
	for _, s := range r.Failures() {
		if s.ID() == f.ID() {
			return r, s, true
		}
	}
	return r, metrics.Symptom{}, false
}

// hasCheck reports whether a checker, if one is named, saw a failure or one of its consequences.
func hasCheck(s metrics.Symptom, checker string) bool {
	return checker == "" || s.Covers(checker)
}

// newFailure derives a case from the stored evidence, without any trial.
func newFailure(p *Plan, r metrics.Record, s metrics.Symptom) (*Failure, error) {
	kinds := p.Registry.Faults
	failed := reproducer.Cycle{Record: r, Leaders: leadersOf(p.Dir, r), SeenMS: s.SeenMS, FileHits: map[string]int{}}
	f := &Failure{Plan: p, record: r, isNew: !metrics.IsKnown(r, s)}
	var before []reproducer.Case
	isWeakened := repeat.Weakening(r) != ""
	for other, err := range reports.Records(p.Dir) {
		if err != nil {
			break // the campaign may be writing the last line
		}
		reproducer.CountFileHits(failed.FileHits, other)
		if other.FaultSpec == r.FaultSpec {
			f.Original = f.Original.Plus(countStored(other, s))
		}
		for _, one := range other.Failures() {
			if one.Signature.Matches(s.Signature) && one.Disk != s.Disk && !slices.Contains(f.otherDisks, one.Disk) {
				f.otherDisks = append(f.otherDisks, one.Disk)
			}
		}
		if !precedes(other, r) {
			continue
		}
		isWeakened = isWeakened || repeat.Weakening(other) != ""
		earlier := reproducer.Cycle{Record: other}
		c, err := earlier.Planned(kinds, p.Settings)
		if err != nil {
			return nil, err
		}
		before = append(before, earlier.Observed(kinds, c))
	}
	planned, err := failed.Planned(kinds, p.Settings)
	if err != nil {
		return nil, err
	}
	planned.Before = before
	f.Original.Case = planned
	f.injected = f.Original
	f.injected.Case = failed.Injected(planned)
	f.File = reproducer.File{
		Path:  reproducerPath(p.Dir, r, s),
		Title: s.Title, Signature: s.Signature, Checker: s.Checker, FoundIn: origin(p, r), Weakened: isWeakened,
		Promised: repeat.ClaimOf(r, s, planned.Quorum, p.MaxRecovery),
	}.WithScope(s.Scope)
	f.File.System = describeSystem(p, p.Version, f.File)
	f.File.Promised.RestartAfterDiskError = p.Guarantees.RestartAfterDiskError && s.Checker == metrics.RecoveryTimeCheck
	f.File.CutOn = repeat.CutOn(r)
	observed := f.Original
	observed.Case = failed.Observed(kinds, f.Original.Case)
	f.setBest(observed)
	return f, nil
}

func countStored(r metrics.Record, s metrics.Symptom) minimize.Trial {
	if found, isSame := repeat.Find(r, s.ID()); isSame && found.Request.Overlaps(s.Request) {
		return minimize.Trial{Failed: 1, Cycles: 1}
	}
	if r.Interrupted {
		return minimize.Trial{}
	}
	return minimize.Trial{Cycles: 1}
}

// precedes reports whether a cycle ran before another one on its cluster.
func precedes(earlier, r metrics.Record) bool {
	isSameSeries := r.Generated || earlier.FaultSpec == r.FaultSpec
	return isSameSeries && earlier.Cycle != r.Cycle &&
		slices.ContainsFunc(r.PrecededBy, func(a history.Attempt) bool { return a.Cycle == earlier.Cycle })
}

// leadersOf returns none unless "primary" means the leader for this system.
func leadersOf(dir string, r metrics.Record) []history.LeaderReport {
	_, h, err := reports.ReadCycle(dir, reports.CycleSelector{Cycle: r.Cycle, Faults: []string{r.FaultSpec}})
	if err != nil || len(h.Writers) > 0 {
		return nil
	}
	return h.Leaders
}

// origin names a cycle for people, and tells it from all others of its campaign.
func origin(p *Plan, r metrics.Record) string {
	text := fmt.Sprintf("campaign %s, cycle %d", p.ID, r.Cycle)
	if !r.Generated && len(p.Schedules) > 1 {
		text += fmt.Sprintf(" of schedule %d", 1+slices.IndexFunc(p.Schedules, func(s schedule.Schedule) bool { return s.String() == r.FaultSpec }))
	}
	return text
}

// setBest puts a case and its rate into the file, which it does not write.
func (f *Failure) setBest(t minimize.Trial) {
	settings := t.Settings(f.Plan.Settings)
	texts := t.WithRoles(f.Plan.Service.Roles).Texts(settings)
	f.Best = t
	f.File.Settings = describeSettings(f.Plan, settings)
	f.File.Before = texts[:len(t.Before)]
	f.File.Schedule = texts[len(t.Before)]
	f.File.Failed = t.Failed
	f.File.Cycles = t.Cycles
}

// adopt takes the case and the rate from a file.
func (f *Failure) adopt(file reproducer.File) error {
	c, err := caseOf(file, f.Plan.Plan)
	f.File = file
	f.Best = minimize.Trial{Case: c, Failed: file.Failed, Cycles: file.Cycles}
	return err
}

// write stores the reproducer, whose rate belongs to the service of a plan.
func (f *Failure) write(measured *Plan) error {
	identify(&f.File.System, measured)
	return f.File.Write()
}
