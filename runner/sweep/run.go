package sweep

import (
	"context"
	"slices"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
	"chaosctl/runner/load/application"
	"chaosctl/runner/sweep/rows"
)

// run is one operation with its retries, or the two operations of a pair.
type run struct {
	// subjects has one operation, or the two of a pair.
	subjects []*subject
	attempts []history.Operation
	changes  []rows.Change
	step     int // It is the last one that was sent, from 0.

	began, ended time.Duration
	stepsBegan   []time.Duration
	// lag is the time from its end to its first late change, or 0. workTime is that to the last one within the recovery limit.
	lag, workTime time.Duration
	// anonymous counts the late changes that it has got only because it was the latest run.
	anonymous int

	// isFirst marks a user's first run of an operation. It may create rows that all later ones only use, so it is never compared.
	isFirst     bool
	isReference bool
	racers      [2]history.Racer

	evidence // It is empty unless the run is one of a call.
}

func (r *run) last() history.Operation { return r.attempts[len(r.attempts)-1] }

func (r *run) isAcknowledged() bool { return r.last().Outcome == history.OK }

// usuallyMakes reports whether undisturbed runs make some kind of change in a step. A pair has only one reading for all steps.
func (r *run) usuallyMakes(step int, matches func(rows.Kind) bool) bool {
	isIt := func(c rows.Change) bool {
		return !c.IsLate && (c.Step == step || len(r.subjects) > 1) && matches(c.Kind())
	}
	return slices.ContainsFunc(r.subjects, func(o *subject) bool { return len(o.runs) > 0 && slices.ContainsFunc(o.runs[0].changes, isIt) })
}

// hasUpdatedOlderRow reports whether a run has made a kind of update to a row that it has not inserted.
func (r *run) hasUpdatedOlderRow(kind rows.Kind) bool {
	return slices.ContainsFunc(r.changes, func(update rows.Change) bool {
		isItsInsert := func(c rows.Change) bool {
			return c.Action() == rows.Insert && c.Table == kind.Table && c.NewID == update.OldID
		}
		return update.Kind() == kind && !slices.ContainsFunc(r.changes, isItsInsert)
	})
}

// isDeclined reports whether the application has refused the run for a reason of its own, such as a lack of money.
func (r *run) isDeclined() bool {
	return !r.isAcknowledged() && r.last().Code != 0 && !new(r.last()).IsServerError()
}

// subject is an operation, or one serial order of a pair.
type subject struct {
	application.Operation
	*recorded // It is nil unless the subject is a call in a recording.
	// choices seeds its small random numbers, so that each run orders the same product. With 0, each run draws its own.
	choices uint64
	// needsOthers is set if it works on the data of other operations, as a shipment needs an order.
	needsOthers bool

	runs []*run
	// parts are the operations of a pair, whose masks apply to it too.
	parts []*subject
	// again makes one more undisturbed run. It returns nil if that was not acknowledged.
	again func(context.Context) *run

	mayDecline, hasSlowRun bool
	// isUnseen is set if it changes data outside the compared rows.
	isUnseen bool
	// anonymous is the usual number of its late changes that name no run.
	anonymous int

	baselines map[scope]cachedBaseline
}

// scope selects the changes of a run: those of its first steps, with the late ones or without them.
type scope struct {
	steps   int
	hasLate bool
}

type cachedBaseline struct {
	*rows.Baseline
	version int
}

// hasLateWork reports whether changes follow the responses of the subject.
func (o *subject) hasLateWork() bool {
	return slices.ContainsFunc(o.runs, func(r *run) bool { return r.lag > 0 })
}

// workTime returns the longest time until the late work of its first runs was done.
func (o *subject) workTime() (longest time.Duration) {
	for _, r := range o.runs[:min(len(o.runs), referenceRuns)] {
		longest = max(longest, r.workTime)
	}
	return longest
}

// changes reports whether an undisturbed run has changed a table.
func (o *subject) changes(table string) bool {
	return slices.ContainsFunc(o.runs, func(r *run) bool { return slices.Contains(rows.Tables(r.changes), table) })
}

// within returns the changes of a run in a scope. A kind that is ever late counts as late, because it may also come before the response.
func (l *ledger) within(r *run, in scope) (changes []rows.Change) {
	for _, c := range r.changes {
		kind := c.Kind()
		c.IsLate = c.IsLate || l.isLate[kind] && !l.hasCalls
		isChance := l.isSlow[kind] || l.isRoutine[kind] || c.IsIndirect && l.isUndivided[kind]
		if !isChance && (c.IsLate && in.hasLate || !c.IsLate && c.Step < in.steps) {
			changes = append(changes, c)
		}
	}
	return changes
}

// changesAfter returns the changes of each later run.
func (l *ledger) changesAfter(r *run) (all [][]rows.Change) {
	for _, other := range l.byKey {
		if other.began > r.began {
			all = append(all, other.changes)
		}
	}
	return all
}

// baseline learns it again whenever late changes have joined the undisturbed runs.
func (l *ledger) baseline(o *subject, in scope) *rows.Baseline {
	version := len(o.runs) + len(l.isLate) + len(l.isSlow) + len(l.isUndivided)
	for _, r := range o.runs {
		version += len(r.changes)
	}
	var masks []*rows.Baseline
	for _, part := range o.parts {
		version += len(part.runs)
		if len(part.runs) > 0 {
			masks = append(masks, l.baseline(part, scope{part.Steps, in.hasLate}))
		}
	}
	if cached := o.baselines[in]; cached.Baseline != nil && cached.version == version {
		return cached.Baseline
	}
	runs := make([][]rows.Change, len(o.runs))
	for i, r := range o.runs {
		runs[i] = l.within(r, in)
	}
	if o.recorded != nil && len(runs) > 0 && len(o.IDs) > 0 {
		renumbered := each.Map(runs[0], func(c rows.Change) rows.Change { return c.Renumbered(o.IDs) })
		masks = append(masks, rows.Learn([][]rows.Change{runs[0], renumbered}))
	}
	if o.baselines == nil {
		o.baselines = map[scope]cachedBaseline{}
	}
	o.baselines[in] = cachedBaseline{rows.Learn(runs, masks...), version}
	return o.baselines[in].Baseline
}

// warmth identifies the runs of one operation by one user.
type warmth struct {
	user      int
	operation string
}

// hasRun reports whether the present user has run an operation. The same call in the recording has had the same past.
func (s *stage) hasRun(o *subject) bool { return s.calls != nil || s.isWarm[warmth{s.user, o.Name}] }

// newRun takes the changes so far, which are not its own.
func (s *stage) newRun(ctx context.Context, of ...*subject) *run {
	s.collect(ctx, nil)
	s.runs++
	s.ledger.latest = &run{subjects: of, began: s.Elapsed(), ended: s.Elapsed()}
	if s.calls != nil {
		s.calls.adopt(s.ledger.latest)
	}
	return s.ledger.latest
}

// send runs an operation as the present user. The function, which may be nil, is called after each step.
func (s *stage) send(ctx context.Context, o *subject, afterStep func(*run)) *run {
	r := s.newRun(ctx, o)
	r.isFirst = !s.hasRun(o)
	s.attempt(ctx, r, afterStep, func(ctx context.Context) history.Operation {
		return s.Send(ctx, s.user, o.Name, s.cueOf(r, o))
	})
	if r.isAcknowledged() {
		s.isWarm[warmth{s.user, o.Name}] = true
	}
	return r
}

// cueOf returns a cue that holds no step. It makes the key of the run known before any row can have it.
func (s *stage) cueOf(r *run, o *subject) *load.Cue {
	return &load.Cue{Step: -1, Choices: o.choices, Began: func(index int) { s.register(index, r) }}
}

// register may be called while the stage waits for the two operations of a pair.
func (s *stage) register(index int, r *run) { s.ledger.byKey[index] = r }

func (s *stage) retry(ctx context.Context, r *run) {
	s.collect(ctx, nil)
	s.ledger.latest = r
	s.attempt(ctx, r, nil, func(ctx context.Context) history.Operation { return s.Retry(ctx, r.last()) })
}

// attempt reads the changes after each step.
func (s *stage) attempt(ctx context.Context, r *run, afterStep func(*run), send func(context.Context) history.Operation) {
	endStep := func() {
		r.ended = s.Elapsed()
		s.collect(ctx, r)
		if afterStep != nil {
			afterStep(r)
		}
	}
	r.stepsBegan = append(r.stepsBegan, s.Elapsed())
	op := send(application.WithStepObserver(ctx, func() {
		endStep()
		r.step++
		r.stepsBegan = append(r.stepsBegan, s.Elapsed())
	}))
	r.attempts = append(r.attempts, op)
	s.register(r.attempts[0].Index, r)
	if hasTimedOut := op.Code == 0 && op.Outcome == history.Unknown && op.Returned-op.Invoked > idleWindow; hasTimedOut {
		s.awaitHandler(ctx)
	}
	endStep()
}

// awaitHandler follows a step whose client has given up. The application may go on with it, and the next run would get its changes.
func (s *stage) awaitHandler(ctx context.Context) {
	const silence = idleWindow / 2
	isOfHandler := func(q Request) bool { return !q.IsOfWorker }
	for end := min(s.Elapsed()+s.Limit/2, s.Cutoff); s.Elapsed() < end; {
		since := s.Elapsed()
		if !wait.Sleep(ctx, silence) || !slices.ContainsFunc(s.RequestsSince(since), isOfHandler) {
			return
		}
	}
}

// collect reads the changes, given the run whose step has just ended, or nil.
func (s *stage) collect(ctx context.Context, during *run) {
	if !s.ComparesRows {
		return
	}
	changes, err := s.TakeChanges(ctx)
	if err != nil && ctx.Err() == nil {
		s.ComparesRows = false
		s.result.Database.Problem = err.Error()
	}
	all := make([]sighting, len(changes))
	now := s.Elapsed()
	for i, c := range changes {
		all[i] = sighting{Change: c, during: during, at: now}
		s.hasSeenWorker = s.hasSeenWorker || c.IsOfWorker
		if during != nil {
			all[i].Step = during.step
		}
	}
	switch {
	case s.calls != nil:
		s.calls.attribute(all)
	case s.isLearning:
		s.learned = append(s.learned, all)
	default:
		s.ledger.add(all, s.Limit, false)
	}
}
