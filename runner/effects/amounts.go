package effects

import (
	"context"
	"slices"
	"time"

	"chaosctl/cluster/sqlstate"
	"chaosctl/metrics/history"
)

// leastRepeats rules out luck. Suppose that a service draws 1 or 2 at random. The odds that 16 repeats all draw 1 are 1 in 65,000.
const leastRepeats = 16

// compareAmounts completes the effect of an acknowledged attempt that has made all its regular changes.
//
// Suppose that a purchase of item 7 lowers a balance by that item's price. No number of the request explains the amount, so the baseline
// lacks it. But an undisturbed purchase of the same item shows it. If that costs half as much, and each further one does too, the
// subject has paid twice. Most rounds end after the first repeat.
func (r *Round) compareAmounts(ctx context.Context, c comparison, e history.Effect) (history.Effect, error) {
	found := changesBetween(r.before, r.settled)
	doubled := slices.DeleteFunc(slices.Clone(r.Baselines[e.Operation].Amounts), func(q quantity) bool {
		return found[q] == 0 || r.isLeftOut(e.Operation, q.place())
	})
	began := time.Now()
	for repeats := 0; len(doubled) > 0 && repeats < mostControls; repeats++ {
		if repeats >= leastRepeats && time.Since(began) > controlTime {
			break
		}
		before := r.settled
		same, err := r.control(ctx, func() []attempt { return []attempt{newAttempt(r.Repeat(ctx, c.subject.Operation))} })
		if err != nil || !same.isValid || r.IsOver() {
			return e, err
		}
		usual := changesBetween(before, r.settled)
		doubled = slices.DeleteFunc(doubled, func(q quantity) bool { return !isNear(found[q], 2*usual[q]) })
	}
	if len(doubled) == 0 {
		return e, nil
	}
	twice := e
	for _, q := range doubled {
		twice.Parts = append(slices.Clip(twice.Parts), history.Part{Place: q.place(), State: history.PartTwice})
	}
	twice = c.withDamage(twice)
	if !r.fails(twice) {
		return twice, nil
	}
	before := r.settled
	open := func(s *sqlstate.Sample) string { // a refund ends the difference
		for q := range changesBetween(before, s) {
			if slices.Contains(twice.Places(history.PartTwice), q.place()) {
				return ""
			}
		}
		return describe(twice)
	}
	if err := r.awaitEnd(ctx, c.subject, twice, open); err != nil || open(r.settled) == "" {
		return e, err
	}
	return twice, nil
}
