package race

import (
	"context"
	"errors"
	"slices"
	"time"

	"chaosctl/metrics/history"
	"chaosctl/runner/effects"
	"chaosctl/runner/load"
)

const (
	// serialRuns of each order tell its regular changes from ids, keys and times.
	serialRuns = 2
	// spareRuns allows for operations that the service declines, and for holds that miss.
	spareRuns = 2
	// A difference counts once it has come so often, and no serial run in between has shown it.
	provingRaces = 3
	// Those serial runs are at least leastControls, and at most as many as fit into the time.
	leastControls = 2
	mostControls  = 100
)

// errDamaged ends a round after which the cycle fails.
var errDamaged = errors.New("a race has done damage")

// Service is a running application whose other clients rest.
type Service interface {
	// Send runs an operation as one of two clients. The second one gets the cue that has a first.
	Send(ctx context.Context, name string, cue *load.Cue) history.Operation
	// WarmUp lets both clients run their operations. With mayReplace, a new user takes the place of one that is no longer served.
	WarmUp(ctx context.Context, mayReplace bool) (hasReplaced bool)
	// RequestsSince returns the requests that the serving nodes have caused since a time.
	RequestsSince(since time.Duration) []Request
	// Hold keeps the next such request from its server, and closes held when it has come. release returns nil if it has not.
	Hold(r Request) (held <-chan struct{}, release func() *history.RequestHit)
	// WaiveBroken follows the first serial runs. An invariant that they have broken cannot judge the races.
	WaiveBroken(ctx context.Context)
	// IsUndamaged reports whether the invariants hold.
	IsUndamaged(ctx context.Context) bool
	// Record follows each race.
	Record(races history.Races, hit history.RequestHit)
	// IsOver reports whether no further hold should begin.
	IsOver() bool
	// Elapsed returns the time on the clock of the history.
	Elapsed() time.Duration
}

// Round tries the races of one pair.
//
// Suppose that pay checks an invoice and then inserts a payment. Two serial runs show that the second pay is refused, and that one payment
// is added. They also show the requests of pay. The round then holds the INSERT while a second pay runs. Both are acknowledged, and there
// are two payments. No serial order leaves that, so the round repeats the race, and then gives the service its time for a repair.
type Round struct {
	Service
	Plan

	Database *effects.PairComparison // nil if none is compared

	serial         map[string]int         // the number of runs, by order
	traces         map[string][][]Request // of the step that comes first, by order
	latency        time.Duration          // the longest one of a serial step
	hasSerialError bool
	hasAskedLoser  bool // the round has tested whether a user whom a serial order refused is served again
	blocksLoser    bool // that user was not served again
	races          history.Races
}

// Run returns why no request was held, if that is so.
func (r *Round) Run(ctx context.Context) error {
	r.serial = map[string]int{}
	r.traces = map[string][][]Request{}
	r.WarmUp(ctx, false)
	ofSecond := firstBefore
	if r.Second != r.First {
		ofSecond = secondBefore
	}
	err := r.learn(ctx, firstBefore, ofSecond)
	r.WaiveBroken(ctx)
	if err != nil {
		return err
	}
	holds := choose(r.Holds, usual(r.traces[firstBefore]), usual(r.traces[ofSecond]))
	for _, at := range holds { // the serial runs have cost more than a hold, so even a late round gets its first one
		if r.try(ctx, at) != nil || r.IsOver() {
			break
		}
	}
	switch {
	case r.races.Last.Request != "":
		return nil
	case len(r.traces[firstBefore]) == 0:
		return errors.New("the step was not acknowledged, or has sent no request")
	}
	return errors.New("no request of the step was held")
}

// learn runs each of some orders until it has had its serialRuns.
func (r *Round) learn(ctx context.Context, orders ...string) error {
	declined := 0
	for _, order := range orders {
		for r.serial[order] < serialRuns {
			err := r.runSerial(ctx, order)
			if errors.Is(err, errDeclined) && declined < spareRuns {
				declined++
			} else if err != nil {
				return err
			}
		}
	}
	return nil
}

// try runs the race at one request, and judges it.
func (r *Round) try(ctx context.Context, at Request) error {
	run, isHit, err := r.race(ctx, at)
	if err != nil || !isHit || !r.Database.IsNew(run) {
		return err
	}
	r.WarmUp(ctx, r.Database.Fails(run)) // it also mends a counter that would spoil the next run
	if err := r.learn(ctx, r.ordersLike(run)...); err != nil {
		return err
	}
	runs := []effects.PairRun{run}
	for missed := 0; r.Database.IsNew(runs...) && len(runs) < provingRaces; {
		again, isHit, err := r.race(ctx, at)
		isRepeated := isHit && r.Database.IsNew(append(slices.Clip(runs), again)...)
		switch {
		case err != nil:
			return err
		case isRepeated:
			runs = append(runs, again)
		case missed == spareRuns-1:
			return nil
		default:
			missed++
		}
		if len(runs) < provingRaces {
			r.WarmUp(ctx, r.Database.Fails(runs...))
		}
		if isRepeated && len(runs) == provingRaces-1 {
			if err := r.control(ctx, runs); err != nil {
				return err
			}
		}
	}
	if len(runs) < provingRaces {
		return nil
	}
	hasFailed := r.Database.Judge(ctx, runs...)
	r.WarmUp(ctx, hasFailed)
	if hasFailed {
		return errDamaged
	}
	return nil
}

// ordersLike returns the further orders that may explain a race. A step that has failed may also have done nothing at all.
func (r *Round) ordersLike(run effects.PairRun) (orders []string) {
	if !r.IsTwice() { // its two orders are the same
		orders = append(orders, secondBefore)
	}
	mayBeUndone := func(step history.Racer) bool { return !step.IsAcknowledged || r.Database.IsUnusual(step) }
	if mayBeUndone(run.Racers[0]) {
		orders = append(orders, onlySecond)
	}
	if mayBeUndone(run.Racers[1]) {
		orders = append(orders, onlyFirst)
	}
	return orders
}

// control repeats the serial orders while some races still differ from them, to see whether they vary by themselves.
func (r *Round) control(ctx context.Context, runs []effects.PairRun) error {
	orders := append(r.ordersLike(runs[0]), firstBefore)
	deadline := r.Elapsed() + r.Database.ControlTime(runs...)
	for n := 0; n < mostControls && (n < leastControls || r.Elapsed() < deadline) && r.Database.IsNew(runs...); n++ {
		if err := r.runSerial(ctx, orders[n%len(orders)]); err != nil && !errors.Is(err, errDeclined) {
			return err
		}
	}
	return nil
}

// race is runRace with the evidence and the invariants.
func (r *Round) race(ctx context.Context, at Request) (_ effects.PairRun, isHit bool, _ error) {
	run, hit, err := r.runRace(ctx, at)
	if errors.Is(err, errDeclined) {
		return run, false, nil
	}
	if err != nil || hit == nil {
		return run, false, err
	}
	r.Database.Count(run)
	r.races.Last = run.Race
	hasSameStatus := func(other history.Race) bool { return other.ServerError() == run.Race.ServerError() }
	if run.Race.ServerError() != 0 && !r.hasSerialError && !slices.ContainsFunc(r.races.Errors, hasSameStatus) {
		r.races.Errors = append(r.races.Errors, run.Race)
	}
	r.Record(r.races, *hit)
	if !r.IsUndamaged(ctx) {
		return run, true, errDamaged
	}
	return run, true, nil
}
