package campaign

import (
	"errors"
	"fmt"
	"slices"
	"time"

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

const (
	// reducerShare divides the time of a search.
	reducerShare = 3
	// causeLimit bounds the trials for the cause of one failure, and failFastLimit all of them after --fail-fast.
	causeLimit    = time.Minute
	failFastLimit = 15 * time.Second
	// knownGrace lets the trials on which the verdict depends use the margin after --for, except the time to stop their nodes.
	// The last cycles of a search end within that margin too, and need their trials as much as the first ones.
	knownGrace = cycle.Margin - stopTime
	stopTime   = 5 * time.Second
)

// reducer finds the cause of each new failure of a running campaign. In a search, it then minimizes the failure. Its jobs are
// coroutines, so they need no lock.
type reducer struct {
	plan   *Plan
	handle func(event.Event) error
	data   *dataKeeper

	backlog   backlog
	diagnoses []metrics.Diagnosis
	appeared  map[string]bool // the known entries that have accepted a cycle
	facts     map[metrics.Signature]*requestFacts

	controlled []failure.ID // the known failures that have had their control
	confirmed  []failure.ID // the failures that have had a trial during the sweep

	causeBudget, budget time.Duration // the latter is for minimizing
}

// addReducer lets a run spend time on its failures, unless it repeats one.
func addReducer(o *runner.Options, p *Plan, data *dataKeeper) {
	isReplay := p.Repeat != nil || p.OnlyRegressions || p.Search != nil && p.Search.Replayed != nil
	if isReplay || p.Sweep != nil || !p.Place.IsDisposable() {
		return
	}
	r := &reducer{
		plan: p, handle: o.Handle, data: data, diagnoses: reports.ReadDiagnoses(p.Dir), appeared: map[string]bool{},
		facts: map[metrics.Signature]*requestFacts{}, causeBudget: max(p.For/reducerShare, causeLimit),
	}
	o.Reduce = r.job
	o.Diagnoses = func() []metrics.Diagnosis { return r.diagnoses }
	switch {
	case p.FailFast:
		r.causeBudget = failFastLimit
	case p.Search != nil && p.For != runner.MaxFor:
		r.budget = p.For / reducerShare
		o.HeadStart = headStart(p)
	}
}

// headStart returns the time in which a search only looks for failures. Its first tries find the most, and the trials of a shallow
// failure would delay them.
func headStart(p *Plan) time.Duration { return min(p.For/reducerShare, DefaultMinimizeFor) }

// job is runner.Options.Reduce.
func (r *reducer) job(record metrics.Record, deadline time.Time) runner.Job {
	for _, k := range record.Known {
		r.appeared[fmt.Sprint(k)] = true
	}
	untraced := slices.DeleteFunc(record.Failures(), func(s metrics.Symptom) bool { return !r.needsNarrowing(record, s) })
	var own []*occurrence
	if len(untraced) == 0 {
		own = r.addToBacklog(record)
	}
	accepted := r.takeUncontrolled(record)
	if len(own)+len(untraced)+len(accepted) == 0 {
		return nil
	}
	if deadline.IsZero() {
		deadline = time.Now().Add(runner.MaxFor)
	}
	return func(run func(*runner.Trial), stop <-chan struct{}) {
		j := &reduction{reducer: r, run: run, stop: stop, deadline: deadline, cycles: trialCycles{}}
		for _, s := range untraced {
			j.notifyOf(record, j.narrow(record, s))
		}
		if len(untraced) > 0 {
			own = r.addToBacklog(record.WithDiagnoses(r.narrowings()))
		}
		for _, s := range accepted {
			j.notifyOf(record, j.controlKnown(record, s))
		}
		j.reduce(own)
	}
}

// addToBacklog returns the failures of a cycle that need a job.
func (r *reducer) addToBacklog(record metrics.Record) (own []*occurrence) {
	ofFaults := slices.DeleteFunc(slices.Clone(r.plan.Known), func(k metrics.KnownFailure) bool { return k.Request != "" })
	for _, s := range record.Failures() {
		o := &occurrence{record: record, symptom: s, entries: metrics.SuspectedKnown(ofFaults, record, s)}
		if r.needsTrials(o) && r.backlog.add(o) {
			own = append(own, o)
		}
	}
	return own
}

func (r *reducer) narrowings() []metrics.Diagnosis {
	return slices.DeleteFunc(slices.Clone(r.diagnoses), func(d metrics.Diagnosis) bool { return d.Narrowing == nil })
}

// needsTrials is false for a single fault that the user has named, unless the result would blame a missing sync for it.
func (r *reducer) needsTrials(o *occurrence) bool {
	s := o.symptom
	isRegression := slices.ContainsFunc(r.plan.Regressions, func(t repeat.Task) bool {
		return t.Schedule == o.record.FaultSpec && t.Signature.Matches(s.Signature)
	})
	switch {
	case metrics.IsKnown(o.record, s):
		return false
	case len(o.entries) > 0:
		return true
	case o.record.Suite != nil && len(o.record.FaultWindows) == 1: // Its sweep has repeated it, and each trial would record the tests again.
		return false
	case o.isNarrowed(): // unless a trial has found its request, a cycle of the campaign shows it better
		_, isOfTrial := r.factsOf(s.Signature).caseAt(s.Interruption)
		return isOfTrial
	}
	hasUnsynced := slices.ContainsFunc(o.record.Symptoms, func(s metrics.Symptom) bool { return s.PowerCut != nil })
	blamesSync := hasUnsynced || s.Disk == failure.PowerCutDisk
	return !isRegression && (r.plan.Search != nil || len(o.record.FaultWindows) > 1 || blamesSync)
}

// reduction is the job for the failures of one cycle.
type reduction struct {
	*reducer
	run      func(*runner.Trial)
	stop     <-chan struct{}
	deadline time.Time
	cycles   trialCycles
}

// reduce finds all causes first, because a result needs them more than small numbers. After an error, the failure still gets a
// reproducer at the end.
func (j *reduction) reduce(all []*occurrence) {
	if j.budget > 0 && !slices.ContainsFunc(all, (*occurrence).isUnnamed) {
		j.confirm(all)
		j.run(runner.AfterSweep())
	}
	var diagnosed []*diagnoser
	for _, o := range all {
		o.hasBegun = true
		if j.backlog.repeatsMilder(o) {
			continue
		}
		j.data.pin(o.record)
		d, err := j.diagnose(o)
		j.notifyOf(o.record, err)
		if err == nil && d.diagnosis.Known == nil && (j.plan.Search != nil || d.isNarrowed) {
			diagnosed = append(diagnosed, d)
		}
	}
	for _, d := range diagnosed {
		j.notifyOf(d.record, j.minimize(d))
	}
}

// confirm runs the guilty round of each failure on a new cluster. That is all that its reproducer needs. The diagnosis finds these
// cycles in j.cycles, even if the search has no time left for it. The same failure at a further request of its operation can wait.
func (j *reduction) confirm(all []*occurrence) {
	for _, o := range all {
		o.hasBegun = true
		j.data.pin(o.record)
		id := o.symptom.ID()
		if slices.ContainsFunc(j.confirmed, func(other failure.ID) bool { return id.Is(other, failure.Alike|failure.OtherRequest) }) {
			continue
		}
		j.confirmed = append(j.confirmed, id)
		f, err := newFailure(j.plan, o.record, o.symptom)
		limit := min(j.causeBudget, causeLimit, time.Until(j.deadline))
		if err != nil || limit < timeToFail(o.record) { // the diagnosis reports the error
			continue
		}
		d := newDiagnoser(&comparer{j.newTrials(f, limit), o.symptom, j.cycles}, o.record)
		if !d.isOwnCycle() {
			_, _, _ = minimize.Isolate(d.suspected, d.options())
			j.causeBudget -= time.Since(d.began)
		}
	}
}

func (j *reduction) newTrials(f *Failure, limit time.Duration) *trialRunner {
	trials := newTrialRunner(f, MinimizeOptions{
		Limit: limit, Cycles: DefaultMinimizeCycles, Parallel: 1, Stop: j.stop,
		Handle: func(event.Event) {},
		Tried:  func(t minimize.Trial) { j.notify(f.record, t.String()) },
	})
	trials.submit = j.run
	trials.replayParallel = j.plan.Parallel
	return trials
}

func (j *reduction) diagnose(o *occurrence) (*diagnoser, error) {
	f, err := newFailure(j.plan, o.record, o.symptom)
	if err != nil {
		return nil, err
	}
	d := newDiagnoser(&comparer{j.newTrials(f, time.Until(j.deadline)+knownGrace), o.symptom, j.cycles}, o.record)
	d.Parallel = clearingCycles // a trial mostly waits
	if len(o.entries) > 0 {
		d.testKnown(o.entries, func(k metrics.KnownFailure) bool { return j.appeared[fmt.Sprint(k)] })
	}
	if o.isNarrowed() {
		if found, isOfTrial := j.factsOf(o.symptom.Signature).caseAt(o.symptom.Interruption); isOfTrial {
			d.suspected = found
			d.isNarrowed = true
		}
	}
	began := time.Now()
	limit := min(j.causeBudget, causeLimit, time.Until(j.deadline))
	if limit < timeToFail(o.record) { // the cycles of the other failures may still have the answers
		limit = 0
	}
	d.Limit = began.Sub(d.began) + limit
	if d.diagnosis.Known == nil && f.Best.CrashPoints == 0 {
		err = d.findCause(j.plan.Search != nil && !j.plan.FailFast)
		j.causeBudget -= time.Since(began)
		o.isOpen = len(d.diagnosis.Cases) == 0 || !d.smallestCause().Shown
	}
	return d, errors.Join(err, j.store(d))
}

// timeToFail returns how long a cycle went on after its last fault. A trial with its failure takes at least half as long, because a chain
// may have waited twice.
func timeToFail(r metrics.Record) time.Duration {
	var last time.Duration
	for _, w := range r.FaultWindows {
		last = max(last, w.InjectStarted, w.Healed)
	}
	return (time.Duration(r.DurationMS*float64(time.Millisecond)) - last) / 2
}

func (j *reduction) store(d *diagnoser) error {
	if len(d.diagnosis.Cases) == 0 && d.diagnosis.Known == nil {
		return nil
	}
	j.diagnoses = append(j.diagnoses, d.diagnosis)
	return reports.WriteDiagnoses(j.plan.Dir, j.diagnoses)
}

// minimize goes on from the case of a diagnosis. A part of the budget stays for later failures.
func (j *reduction) minimize(d *diagnoser) error {
	record := d.record.WithDiagnoses(j.diagnoses)
	s, isFound := d.find(record)
	if !isFound || metrics.IsKnown(record, s) { // its trials have traced it to another request
		return nil
	}
	f, err := newFailure(j.plan, record, s)
	if err != nil {
		return err
	}
	if stored, _ := reproducer.Read(f.File.Path); stored.Cycles > 1 && !isHarsher(j.plan, stored, record) {
		return nil
	}
	if e, _ := d.firstFailure(d.suspected); e.Record != nil {
		record = *e.Record
		f.setBest(d.count(d.suspected))
		f.File.CutOn = repeat.CutOn(record)
		f.File.Promised = repeat.ClaimOf(record, s, d.suspected.Quorum, j.plan.MaxRecovery)
		if err := f.write(j.plan); err != nil {
			return err
		}
	}
	limit := min(j.budget*2/3, time.Until(j.deadline), DefaultMinimizeFor)
	if metrics.Milliseconds(limit) < record.DurationMS {
		return nil
	}
	j.budget -= limit
	trials := j.newTrials(f, limit)
	m, err := trials.minimize(j.run, j.stop)
	j.budget += limit - time.Since(trials.began)
	switch {
	case err != nil:
		return err
	case m.Smallest == nil:
		f.setBest(m.unchanged) // the program is the same, so the passes show that the failure is rare
		return f.write(j.plan)
	case s.Cause.Shown:
		return nil
	}
	err = d.adopt(m, trials.failed[m.Smallest.Key()])
	return errors.Join(err, j.store(d))
}

func (r *reducer) notifyOf(record metrics.Record, err error) {
	if err != nil {
		r.notify(record, fmt.Sprintf("error=%q", err))
	}
}

func (r *reducer) notify(record metrics.Record, message string) {
	_ = r.handle(event.Event{Type: event.TrialFinished, Time: time.Now(), Cycle: record.Cycle, Message: message}) // the next record meets the error, too
}
