package effects

import (
	"context"
	"slices"
	"time"

	"chaosctl/cluster/sqlstate"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// The first time that a difference lasts, so many undisturbed operations must keep their baseline, as far as they fit into controlTime.
const (
	leastControls = 2
	mostControls  = 100
	controlTime   = 500 * time.Millisecond
)

// confirm returns an effect without the places whose undisturbed changes turn out to vary.
//
// Suppose that an operation sets a random plan, and that six runs have each changed it. Under the fault, it happens to draw the plan
// that the customer has. So its first control repeats the random values, and changes nothing either. The other controls draw new
// ones, and find changes that are only rare.
//
// Before a failure, the first control gets time to change further. The baseline may have missed a worker that marks each new order as
// paid, and only the attempt under the fault would otherwise be old enough to show that.
func (r *Round) confirm(ctx context.Context, attempts []attempt, e history.Effect) (history.Effect, error) {
	isDeclined := false
	before := r.settled
	var repeated attempt
	var repeats []attempt
	for _, a := range attempts {
		again := r.repeat(ctx, a)
		isDeclinedAgain := a.isDeclined() && again.Code == a.Code && again.Outcome == a.Outcome
		isDeclined = isDeclined || isDeclinedAgain
		if a.Index == e.Index {
			repeated = again
		}
		repeats = append(repeats, again)
	}
	if r.fails(e) {
		if _, err := r.watch(ctx, lasting(timerTime), nil); err != nil {
			return e, err
		}
	}
	same, err := r.awaitBaselines(ctx, before, repeats)
	if err != nil || isDeclined { // the fault was not the reason for the refusal
		return e, errUndecided
	}
	if e.Retry == history.RetryFailed && repeated.isDeclined() && r.leavesSame(repeated, before, e) {
		return e, errUndecided
	}
	controls := []control{same}
	name := describe(e)
	limit := controlTime
	if r.fails(e) { // a later cycle cannot withdraw a failure
		limit = r.Patience
	}
	for began := time.Now(); !r.confirmed[name] && !r.IsOver(); {
		fresh, err := r.control(ctx, func() []attempt { return []attempt{newAttempt(r.Send(ctx, e.Operation))} })
		if err != nil {
			return e, err
		}
		controls = append(controls, fresh)
		isTimeUp := len(controls) >= leastControls && time.Since(began) > limit
		if isTimeUp || len(controls) == mostControls || !fresh.isValid || len(fresh.differing) > 0 {
			r.confirmed = withKey(r.confirmed, name)
		}
	}
	r.applyControls(controls)
	return e.Without(r.LeftOut), nil
}

// repeat runs an attempt again without a fault. It leaves out the places that then differ from the baseline after the step at which the
// attempt has failed, because the later steps may hide that.
//
// Suppose that an operation adds a row with the first free position, and then deletes it. Its baseline has the position "a0". Once a
// fault has left a row behind, each new one gets "a1", and seems to lack a change.
func (r *Round) repeat(ctx context.Context, a attempt) attempt {
	if a.isAcknowledged() || a.steps >= r.Baselines[a.ID].Steps {
		return newAttempt(r.Repeat(ctx, a.Operation))
	}
	again, steps, err := r.observeSteps(ctx, r.settled, func(ctx context.Context) history.Operation { return r.Repeat(ctx, a.Operation) })
	if err == nil && again.isAcknowledged() && len(steps) >= a.steps {
		for _, l := range controlOf([]comparison{{Knowledge: r.Knowledge, subject: a}}, steps[a.steps-1]).differing {
			r.leaveOut(l)
		}
	}
	return again
}

// leavesSame reports whether an undisturbed attempt that was declined has written all that a failed one has written. Suppose that a
// shop keeps each order whose card is declined. A fault after that write, and a declined retry, then leave nothing unusual.
func (r *Round) leavesSame(declined attempt, before *sqlstate.Sample, e history.Effect) bool {
	c := comparison{Knowledge: r.Knowledge, subject: declined}
	written := c.wholeEffect(changesBetween(before, r.settled)).Places(history.PartDone, history.PartBegun)
	return len(each.Without(e.Places(history.PartDone, history.PartBegun), written)) == 0
}

// control is the result of undisturbed attempts.
type control struct {
	isValid bool // all were acknowledged
	// differing has the places that have not kept their baseline.
	differing []history.LeftOut
	// lacksWork means that only changes of workers are missing.
	lacksWork bool
}

func (o *Observer) control(ctx context.Context, send func() []attempt) (control, error) {
	before := o.settled
	attempts := send()
	return o.awaitBaselines(ctx, before, attempts)
}

// awaitBaselines waits for the work of attempts that no fault has met.
func (o *Observer) awaitBaselines(ctx context.Context, before *sqlstate.Sample, attempts []attempt) (control, error) {
	all := o.comparisons(attempts)
	if slices.ContainsFunc(attempts, func(a attempt) bool { return !a.isAcknowledged() }) {
		all = nil
	}
	var l limits
	switch {
	case o.mayWorkLater(attempts...) && len(all) > 0: // a worker may still back off
		l = lasting(o.limit())
	case o.mayWorkLater(attempts...):
		l = quietFor(o.Quiet)
	case len(all) > 0:
		l = quietFor(minQuiet)
	}
	// Attempts that hide each other's changes cannot show that their work is done.
	isExact := !slices.ContainsFunc(all, func(c comparison) bool { return !c.showsWork() })
	w, err := o.watch(ctx, l, func(w watch) bool {
		c := controlOf(all, changesBetween(before, w.last))
		isComplete := isExact && c.isValid && len(c.differing) == 0
		hasSettled := !c.lacksWork && w.quiet() >= max(o.Quiet, minQuiet)
		return isComplete || hasSettled
	})
	if err != nil {
		return control{}, err
	}
	o.settleAt(w.last)
	found := changesBetween(before, w.last)
	o.noteWork(found)
	return controlOf(all, found), nil
}

func controlOf(all []comparison, found changes) control {
	result := control{isValid: len(all) > 0}
	hasOtherDifference := false
	for _, c := range all {
		late := c.Baselines[c.subject.ID].Late
		for _, p := range c.wholeEffect(found).Parts {
			if p.State == history.PartDone {
				continue
			}
			result.differing = append(result.differing, history.LeftOut{Place: p.Place, Operation: c.subject.ID})
			isLate := slices.ContainsFunc(late, func(table sqlstate.Object) bool { return table.Table == p.Table })
			hasOtherDifference = hasOtherDifference || !isLate || p.State == history.PartTwice || p.State == history.PartLower
		}
	}
	result.lacksWork = len(result.differing) > 0 && !hasOtherDifference
	return result
}

// applyControls leaves out what has varied. If no control has got its work, the fault has stopped the workers instead.
//
// A control that has repeated the random values may also do nothing at all, because one of them is a key for idempotency. That
// looks like an operation that sometimes has nothing to do, so it is left out too.
func (o *Observer) applyControls(controls []control) {
	valid := slices.DeleteFunc(controls, func(c control) bool { return !c.isValid })
	showsNoStop := func(c control) bool { return !c.lacksWork || o.hasNotBegun(c.differing) }
	if len(valid) > 1 && !slices.ContainsFunc(valid, showsNoStop) {
		o.IsSpent = true
		return
	}
	for _, c := range valid {
		for _, l := range c.differing {
			o.leaveOut(l)
		}
	}
}

// hasNotBegun reports whether the workers have done other work on this cluster, but never that at some places. They may begin it only
// after they have built an index, for example. Workers without any work may have met the fault at their first job.
func (o *Observer) hasNotBegun(places []history.LeftOut) bool {
	b := o.Baselines[places[0].Operation]
	hasOtherWork := b.has(func(q quantity, _ term) bool { return b.isLate(q) && o.working[q.Table.Table] })
	return hasOtherWork && !slices.ContainsFunc(places, func(l history.LeftOut) bool { return o.working[l.Table] })
}

// awaitEarlierWork returns a sample after which no earlier operation changes anything. The operations between two rounds also serve
// as controls, because no fault has met them.
func (o *Observer) awaitEarlierWork(ctx context.Context) (*sqlstate.Sample, error) {
	attempts, hasReads, err := o.attemptsSince(o.settledAt)
	if err != nil {
		return nil, err
	}
	if o.settled == nil {
		w, err := o.watch(ctx, quietFor(o.Quiet), nil)
		return w.last, err
	}
	c, err := o.awaitBaselines(ctx, o.settled, attempts)
	if err != nil || len(c.differing) == 0 || hasReads { // a read may write too, such as to a log
		return o.settled, err
	}
	controls := []control{c}
	if c.lacksWork {
		second, err := o.control(ctx, func() []attempt { return []attempt{newAttempt(o.Send(ctx, c.differing[0].Operation))} })
		if err != nil {
			return nil, err
		}
		controls = append(controls, second)
	}
	o.applyControls(controls)
	if o.IsSpent {
		return nil, errUndecided
	}
	return o.settled, nil
}
