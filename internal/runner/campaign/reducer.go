package campaign

import (
	"context"
	"fmt"
	"slices"
	"sync"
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

// reducer minimizes each new failure of a running search, in the place of the cluster that has failed.
type reducer struct {
	plan   *Plan
	handle func(event.Event) error

	mu     sync.Mutex // guards the fields below
	budget time.Duration
	seen   []metrics.Signature
}

// newReducer returns runner.Options.Reduce, or nil if a plan spends no time on its failures. Trials run on this host, which a campaign
// with only remote workers may not be able to use.
func newReducer(p *Plan, handle func(event.Event) error) runner.Reducer {
	isSearch := p.Search != nil && p.Search.Replayed == nil
	isRemote := p.HasWorkers() && p.workers.Local == 0
	if !isSearch || p.For == runner.MaxFor || p.FailFast || p.Place.Attached > 0 || isRemote {
		return nil
	}
	return (&reducer{plan: p, handle: handle, budget: p.For / reducerShare}).reduce
}

func (r *reducer) reduce(ctx context.Context, record metrics.Record, deadline time.Time, stop <-chan struct{}) *event.StopReason {
	for _, symptom := range record.Failures() {
		limit := r.reserve(record, symptom, time.Until(deadline))
		if limit == 0 {
			continue
		}
		began := time.Now()
		reason, err := r.minimize(ctx, record, symptom, MinimizeOptions{Limit: limit, Stop: stop})
		r.refund(limit - time.Since(began))
		if err != nil { // the failure still gets a reproducer at the end
			r.notify(record, fmt.Sprintf("error=%q", err))
		}
		if reason != nil && reason.Code == event.HealUnproven {
			return reason
		}
	}
	return nil
}

// reserve returns the time for a failure, or 0 if it needs none or too little is left. A part of the budget stays for later failures.
func (r *reducer) reserve(record metrics.Record, s metrics.Symptom, timeLeft time.Duration) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	if isKnown(record, s) || slices.ContainsFunc(r.seen, s.Signature.Matches) {
		return 0
	}
	r.seen = append(r.seen, s.Signature)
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

func (r *reducer) refund(unused time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.budget += unused
}

func (r *reducer) minimize(ctx context.Context, record metrics.Record, s metrics.Symptom, o MinimizeOptions) (*event.StopReason, error) {
	f, err := newFailure(r.plan, record, s)
	if err != nil {
		return nil, err
	}
	o.Cycles = DefaultMinimizeCycles
	o.Parallel = 1
	o.Handle = func(event.Event) {}
	o.Tried = func(t minimize.Trial) { r.notify(record, t.String()) }
	m, err := f.Minimize(ctx, o)
	if err == nil && m.Smallest == nil { // the program is the same, so the passes show that the failure is rare
		f.setBest(m.unchanged)
		err = f.File.Write()
	}
	return m.StopReason, err
}

func (r *reducer) notify(record metrics.Record, message string) {
	_ = r.handle(event.Event{Type: event.TrialFinished, Time: time.Now(), Cycle: record.Cycle, Message: message}) // the next record meets the error, too
}
