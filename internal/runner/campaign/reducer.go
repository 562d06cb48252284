package campaign

import (
	"fmt"
	"slices"
	"time"

	"chaosctl/internal/runner"
	"chaosctl/internal/runner/repeat"
	"chaosctl/internal/runner/reproducer"
	"chaosctl/internal/tools/minimize"
	"chaosctl/metrics"
	"chaosctl/runner/event"
)

// reducerShare divides the time of a search.
const reducerShare = 3

// reducer minimizes each new failure of a running search. Its jobs are coroutines, so they need no lock.
type reducer struct {
	plan   *Plan
	handle func(event.Event) error
	budget time.Duration
	seen   []metrics.Symptom
}

// newReducer returns runner.Options.Reduce, or nil if a plan spends no time on its failures.
func newReducer(p *Plan, handle func(event.Event) error) func(metrics.Record, time.Time) runner.Job {
	isSearch := p.Search != nil && p.Search.Replayed == nil
	if !isSearch || p.For == runner.MaxFor || p.FailFast || !p.Place.IsDisposable() {
		return nil
	}
	return (&reducer{plan: p, handle: handle, budget: p.For / reducerShare}).job
}

// headStart returns the time in which a search only looks for failures. Its first tries find the most, and the trials of a shallow
// failure would delay them.
func headStart(p *Plan) time.Duration { return min(p.For/reducerShare, DefaultMinimizeFor) }

func (r *reducer) job(record metrics.Record, deadline time.Time) runner.Job {
	return func(run func(*runner.Trial), stop <-chan struct{}) {
		for _, symptom := range record.Failures() {
			limit := r.reserve(record, symptom, time.Until(deadline))
			if limit == 0 {
				continue
			}
			began := time.Now()
			err := r.minimize(record, symptom, limit, run, stop)
			r.budget += limit - time.Since(began)
			if err != nil { // the failure still gets a reproducer at the end
				r.notify(record, fmt.Sprintf("error=%q", err))
			}
		}
	}
}

// reserve returns the time for a failure, or 0 if it needs none or too little is left. A part of the budget stays for later failures.
func (r *reducer) reserve(record metrics.Record, s metrics.Symptom, timeLeft time.Duration) time.Duration {
	isSame := func(other metrics.Symptom) bool {
		return other.Signature.Matches(s.Signature) && other.Overlaps(s.Scope)
	}
	if isKnown(record, s) || slices.ContainsFunc(r.seen, isSame) {
		return 0
	}
	r.seen = append(r.seen, s)
	stored, _ := reproducer.Read(reproducerPath(r.plan.Dir, record, s)) // only a resumed campaign has one
	isRegression := slices.ContainsFunc(r.plan.Regressions, func(t repeat.Task) bool {
		return t.Schedule == record.FaultSpec && t.Signature.Matches(s.Signature)
	})
	limit := min(r.budget*2/3, timeLeft, DefaultMinimizeFor)
	if stored.Cycles > 1 || isRegression || metrics.Milliseconds(limit) < record.DurationMS {
		return 0
	}
	r.budget -= limit
	return limit
}

func (r *reducer) minimize(record metrics.Record, s metrics.Symptom, limit time.Duration, run func(*runner.Trial), stop <-chan struct{}) error {
	f, err := newFailure(r.plan, record, s)
	if err != nil {
		return err
	}
	trials := newTrialRunner(f, MinimizeOptions{
		Limit: limit, Cycles: DefaultMinimizeCycles, Parallel: 1,
		Handle: func(event.Event) {},
		Tried:  func(t minimize.Trial) { r.notify(record, t.String()) },
	})
	trials.replayParallel = r.plan.Parallel
	m, err := trials.minimize(run, stop)
	if err != nil || m.Smallest != nil {
		return err
	}
	f.setBest(m.unchanged) // the program is the same, so the passes show that the failure is rare
	return f.write(r.plan)
}

func (r *reducer) notify(record metrics.Record, message string) {
	_ = r.handle(event.Event{Type: event.TrialFinished, Time: time.Now(), Cycle: record.Cycle, Message: message}) // the next record meets the error, too
}
