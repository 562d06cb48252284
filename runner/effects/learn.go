package effects

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster/sqlstate"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/load/application"
)

const (
	// A baseline rests on mostRuns, or on leastRuns if more would take longer than learningTime.
	leastRuns    = 3
	mostRuns     = 6
	learningTime = 700 * time.Millisecond
	// maxFailedRuns ends the tries of an operation that the service declines.
	maxFailedRuns = 6
	// longHorizon is how long a service gets to begin its work, if no invariant can wait for that.
	longHorizon = 5 * time.Second
	// quickWork is the least wait after the first run of an operation. learnTiming misses work that ends while it runs the other operations.
	quickWork = 2 * minQuiet
	// slowestWorker bounds the wait for the invariants.
	slowestWorker = 20 * time.Second
	// maxReadTime is the time for a sample at which the comparison would cost more than the faults.
	maxReadTime = 300 * time.Millisecond
)

// Learn runs each operation undisturbed. It takes at least a second, in which no operation runs. If it fails, Problem says why.
func (o *Observer) Learn(ctx context.Context) {
	err := o.learn(ctx)
	for errors.Is(err, sqlstate.ErrIncompleteLog) { // at most once for each table
		err = o.learn(ctx)
	}
	if errors.Is(err, errUndecided) || ctx.Err() != nil {
		return
	}
	o.IsLearned = true
	if err != nil {
		o.Problem = err.Error()
	}
}

func (o *Observer) learn(ctx context.Context) error {
	if err := o.checkSpeed(ctx); err != nil {
		return err
	}
	o.TakeSources() // those of the start, such as a migration, say nothing about the operations
	if err := o.learnTiming(ctx); err != nil {
		return err
	}
	o.Baselines = map[string]*baseline{}
	o.Unlearned = nil
	for _, name := range o.Operations {
		if err := o.learnOperation(ctx, name); err != nil {
			return err
		}
	}
	if !o.IsGuaranteed {
		o.learnWeights(ctx)
	}
	return nil
}

// learnWeights finds out which tables matter to the application.
func (o *Observer) learnWeights(ctx context.Context) {
	ofOthers := o.TakeSources()
	for _, name := range o.Reads {
		o.Send(ctx, name)
	}
	var r readers
	if len(o.Reads) > 0 {
		r.OfReads = o.TakeSources()
	}
	o.InvariantsHold(ctx)
	r.OfAll = slices.Concat(ofOthers, r.OfReads, o.TakeSources())
	o.Readers = r
	for _, b := range o.Baselines {
		for q := range b.Terms {
			b.Weights[q] = b.weigh(q, r)
		}
	}
}

// checkSpeed takes the fastest of some samples, because the first one must connect, and the host may delay another one.
func (o *Observer) checkSpeed(ctx context.Context) error {
	const tries = 3
	for range tries {
		began := time.Now()
		if _, err := o.read(ctx); err != nil || time.Since(began) <= maxReadTime {
			return err
		}
	}
	return errors.New("reading all its tables takes longer than " + maxReadTime.String())
}

// learnTiming tells the work that follows an operation from the work that belongs to none. The first one ends, and the second goes on.
func (o *Observer) learnTiming(ctx context.Context) error {
	horizon := timerTime
	mayHaveUnseenWork := o.HasWorkers || !o.HasInvariants
	if mayHaveUnseenWork && !o.AwaitsWork {
		horizon = min(longHorizon, o.Patience)
	}
	busy, err := o.watchAfterAll(ctx, horizon, func(watch) bool { return false })
	if err != nil {
		return err
	}
	for table, moments := range busy.moments {
		if len(moments) > maxMoments && slices.Max(moments) > horizon/2 {
			o.leaveOut(history.LeftOut{Place: history.Place{Table: table.Table}})
			delete(busy.moments, table)
		}
	}
	if busy.lag() > horizon/2 {
		idle, err := o.watch(ctx, lasting(horizon), nil)
		if err != nil {
			return err
		}
		for table := range idle.moments {
			o.leaveOut(history.LeftOut{Place: history.Place{Table: table.Table}})
			delete(busy.moments, table)
		}
	}
	if len(busy.moments) == 0 && !o.HasWorkers {
		return nil
	}
	// The operations may have come just before a poll. Those that follow the work at once wait for a whole interval.
	lag := busy.lag()
	for probes := 0; probes < 2 && lag > 0; probes++ {
		again, err := o.watchAfterAll(ctx, horizon, func(w watch) bool { return len(w.moments) > 0 })
		if err != nil {
			return err
		}
		lag = max(lag, again.lag())
	}
	o.Quiet = withMargin(lag)
	_, err = o.watch(ctx, quietFor(o.Quiet), nil)
	return err
}

// AwaitWork returns once the workers are done with the runs of an operation.
func (o *Observer) AwaitWork(ctx context.Context, operation string) {
	if b := o.Baselines[operation]; b != nil && len(b.Late) > 0 {
		_, _ = o.watch(ctx, quietFor(o.Quiet), nil) // the next round meets the same error
	}
}

func withMargin(lag time.Duration) time.Duration { return lag + lag/2 + minQuiet }

// watchAfterAll runs each operation once, and watches what follows.
func (o *Observer) watchAfterAll(ctx context.Context, horizon time.Duration, isEnough func(watch) bool) (watch, error) {
	o.sendAll(ctx)
	// Only after the first sample, so that the next one shows the work for which they have waited, and their own changes.
	askInvariants := sync.OnceFunc(func() {
		for began := time.Now(); !o.InvariantsHold(ctx) && time.Since(began) < slowestWorker && !o.IsOver(); {
			if !wait.Sleep(ctx, min(max(minPause, time.Since(began)/4), maxPause)) {
				return
			}
		}
	})
	return o.watch(ctx, lasting(horizon), func(w watch) bool {
		askInvariants()
		return isEnough(w)
	})
}

func (o *Observer) sendAll(ctx context.Context) {
	for _, name := range o.Operations {
		o.Send(ctx, name)
	}
	o.isWarm = true
}

// learnOperation leaves an operation without a baseline if the service keeps declining it.
func (o *Observer) learnOperation(ctx context.Context, name string) error {
	l := learner{Observer: o, name: name, isLate: map[quantity]bool{}}
	var runs []run
	var began time.Time
	hasTimeForMore := func() bool { return len(runs) < mostRuns && time.Since(began) < learningTime }
	for failures := 0; len(runs) < leastRuns || hasTimeForMore(); {
		r, err := l.run(ctx)
		switch {
		case err != nil:
			return err
		case r.changes != nil:
			runs = append(runs, r)
		case failures == maxFailedRuns:
			o.Unlearned = append(o.Unlearned, name)
			return nil
		default:
			failures++
			if err := o.prepare(ctx); err != nil {
				return err
			}
		}
		if len(runs) <= 1 {
			began = time.Now()
		}
	}
	b, varying := newBaseline(runs, l.isLate)
	b.Late = l.late
	o.Baselines[name] = b
	for _, table := range varying {
		o.leaveOut(history.LeftOut{Place: history.Place{Table: table.Table}, Operation: name})
	}
	return nil
}

// prepare runs each operation once, because the one that was declined may need the data of another.
func (o *Observer) prepare(ctx context.Context) error {
	o.sendAll(ctx)
	_, err := o.watch(ctx, quietFor(o.Quiet), nil)
	return err
}

// learner runs one operation. Its first run waits until the database is quiet. The later ones end as soon as they have the late changes
// that all earlier ones have had in common.
type learner struct {
	*Observer

	name   string
	runs   int
	common changes
	late   []sqlstate.Object
	isLate map[quantity]bool
}

// run returns no changes for an attempt that has failed.
func (l *learner) run(ctx context.Context) (run, error) {
	before, err := l.read(ctx)
	if err != nil {
		return run{}, err
	}
	a, all, err := l.observeSteps(ctx, before, func(ctx context.Context) history.Operation { return l.Send(ctx, l.name) })
	r := run{attempt: a}
	if err != nil || !r.isAcknowledged() {
		return r, err
	}
	whole, err := l.awaitWork(ctx, before)
	if err == nil {
		r.changes = append(all, whole)
	}
	return r, err
}

// observeSteps runs an attempt, and returns its changes from a sample until the end of each step but the last.
func (o *Observer) observeSteps(ctx context.Context, before *sqlstate.Sample, send func(context.Context) history.Operation) (attempt, []changes, error) {
	var all []changes
	var stepErr error
	op := send(application.WithStepObserver(ctx, func() {
		w, err := o.watch(ctx, quietFor(min(o.Quiet, minQuiet)), nil)
		if err != nil {
			stepErr = err
			return
		}
		all = append(all, changesBetween(before, w.last))
	}))
	return newAttempt(op), all, stepErr
}

func (l *learner) awaitWork(ctx context.Context, before *sqlstate.Sample) (changes, error) {
	quiet := l.Quiet
	switch {
	case l.runs == 0:
		quiet = max(quiet, quickWork)
	case len(l.late) == 0:
		quiet = min(quiet, minQuiet)
	}
	w, err := l.watch(ctx, quietFor(quiet), func(w watch) bool { return l.hasUsualWork(changesBetween(before, w.last)) })
	if err != nil {
		return nil, err
	}
	for table := range w.moments {
		l.late = each.AppendNew(l.late, table)
	}
	if len(w.moments) > 0 && l.Quiet < quiet { // learnTiming has missed this work
		l.Quiet = withMargin(quiet)
	}
	whole := changesBetween(before, w.last)
	prompt := changesBetween(before, w.first)
	for _, q := range slices.Concat(sortedQuantities(whole), sortedQuantities(prompt)) {
		l.isLate[q] = l.isLate[q] || !isNear(prompt[q], whole[q])
	}
	if l.runs == 0 {
		l.common = whole
	}
	l.common = intersect(l.common, whole)
	l.runs++
	return whole, nil
}

// hasUsualWork is false until it is known which changes are late. A text may be new in each run, so the second run ignores texts.
func (l *learner) hasUsualWork(found changes) bool {
	if l.runs > 1 {
		return len(intersect(l.common, found)) == len(l.common)
	}
	for q, isLate := range l.isLate {
		if isLate && q.Measure != cellsSet && !isNear(found[q], l.common[q]) {
			return false
		}
	}
	return len(l.late) > 0
}

func intersect(a, b changes) changes {
	common := maps.Clone(a)
	maps.DeleteFunc(common, func(q quantity, n float64) bool { return !isNear(b[q], n) })
	return common
}
