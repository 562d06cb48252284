package effects

import (
	"context"
	"slices"
	"time"

	"chaosctl/cluster/sqlstate"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// PairRun is one run of the two steps of a pair.
type PairRun struct {
	Order         string       // of a serial run; its repeats have the same one
	Race          history.Race // of any other run
	Racers        [2]history.Racer
	Operations    [2]history.Operation
	IsSameRequest bool
	// The samples around the two steps. They are nil if the database could not be read.
	Before, After *sqlstate.Sample
}

// PairOptions describe the round of a pair.
type PairOptions struct {
	history.Pair

	Window string // the ID of its fault
	// IsHurried leaves out the tables that change after a response, and so needs no wait for the workers.
	IsHurried bool
}

// PairComparison compares the races of a pair with its serial orders. Nil compares nothing, and finds no difference.
type PairComparison struct {
	observer *Observer
	options  PairOptions

	serial   []*reference
	statuses []int    // of their acknowledged steps
	recorded []string // as describe names them
}

// ComparePair begins a comparison. The receiver may be nil.
func (o *Observer) ComparePair(ctx context.Context, options PairOptions) *PairComparison {
	if o == nil || o.Problem != "" || !o.IsLearned {
		return nil
	}
	if !o.isWarm {
		o.sendAll(ctx)
	}
	o.Pause()
	return &PairComparison{observer: o, options: options}
}

func (c *PairComparison) operations() []string {
	return []string{c.options.First.Operation, c.options.Second.Operation}
}

// Settle returns a sample once the compared tables have their changes, or nil.
func (c *PairComparison) Settle(ctx context.Context) *sqlstate.Sample {
	if c == nil {
		return nil
	}
	var quiet time.Duration
	for _, name := range c.operations() {
		if !c.options.IsHurried && c.observer.mayWorkLater(attempt{Operation: history.Operation{ID: name}}) {
			quiet = c.observer.Quiet
		}
	}
	w, err := c.observer.watch(ctx, quietFor(quiet), nil)
	if err != nil {
		return nil
	}
	return w.last
}

// AddSerial takes a run without a hold.
func (c *PairComparison) AddSerial(r PairRun) {
	if c == nil || r.Before == nil || r.After == nil {
		return
	}
	for _, step := range r.Racers {
		if step.IsAcknowledged {
			c.statuses = each.AppendNew(c.statuses, step.Code)
		}
	}
	c.addReference(r)
	if c.options.IsTwice() && r.Racers[0].Began > 0 && r.Racers[1].Began > 0 { // the other order would only swap the responses
		r.Order += " swapped"
		r.Racers[0], r.Racers[1] = r.Racers[1], r.Racers[0]
		c.addReference(r)
	}
}

func (c *PairComparison) addReference(r PairRun) {
	acknowledged := [2]bool{r.Racers[0].IsAcknowledged, r.Racers[1].IsAcknowledged}
	i := slices.IndexFunc(c.serial, func(s *reference) bool { return s.order == r.Order && s.acknowledged == acknowledged })
	if i < 0 {
		i = len(c.serial)
		c.serial = append(c.serial, &reference{order: r.Order, acknowledged: acknowledged})
	}
	c.serial[i].runs = append(c.serial[i].runs, r.measured())
}

// IsNew reports whether some races all differ from the serial orders in the same way, and Judge has not yet got that difference.
func (c *PairComparison) IsNew(races ...PairRun) bool {
	if c == nil {
		return false
	}
	e := c.effectOf(races)
	return e.Kind() != "" && !slices.Contains(c.recorded, describe(e))
}

// Fails reports whether the difference of some races would fail the cycle if it lasted.
func (c *PairComparison) Fails(races ...PairRun) bool {
	return c.IsNew(races...) && c.observer.fails(c.effectOf(races))
}

// ControlTime returns the time for the serial runs that must not show the difference of some races.
func (c *PairComparison) ControlTime(races ...PairRun) time.Duration {
	if c.Fails(races...) { // a later cycle cannot withdraw a failure
		return c.observer.Patience / 2
	}
	return controlTime
}

// Count notes that a race was compared.
func (c *PairComparison) Count(r PairRun) {
	if c != nil && r.Before != nil && r.After != nil {
		c.observer.result.Compared++
	}
}

// Judge records the difference that some races share, and reports whether it fails the cycle. Call it right after the last one, because
// the service first gets its time to repair damage. Damage that has not had that time is listed as unproven.
func (c *PairComparison) Judge(ctx context.Context, races ...PairRun) (hasFailed bool) {
	o := c.observer
	e := c.effectOf(races)
	c.recorded = append(c.recorded, describe(e))
	if o.fails(e) {
		isRepaired, err := c.awaitRepair(ctx, e)
		if isRepaired {
			o.result.HasRepaired = true
			return false
		}
		if err != nil {
			o.result.Unproven = append(o.result.Unproven, e)
			e.Damage = nil
		}
	}
	e.Ended = o.Elapsed()
	o.result.Effects = append(o.result.Effects, e)
	return o.fails(e)
}

// awaitRepair takes any change at a place that differs for a repair.
func (c *PairComparison) awaitRepair(ctx context.Context, e history.Effect) (isRepaired bool, _ error) {
	defer c.observer.BeginProof(e)()
	before := c.Settle(ctx) // with the work of the later steps
	if before == nil {
		return false, errUndecided
	}
	_, err := c.observer.watch(ctx, lasting(c.observer.limit()), func(w watch) bool {
		for q := range changesBetween(before, w.last) {
			isRepaired = isRepaired || slices.ContainsFunc(e.Parts, func(p history.Part) bool { return p.Place == q.place() })
		}
		return isRepaired
	})
	return isRepaired, err
}

// effectOf returns the parts that all of some races have, each against its nearest serial order. Parts that do not matter only count if
// there is no damage.
func (c *PairComparison) effectOf(races []PairRun) history.Effect {
	last := races[len(races)-1]
	common := c.differenceOf(last)
	for _, r := range races[:len(races)-1] {
		other := c.differenceOf(r)
		common = each.Filter(common, func(p weighedPart) bool { return slices.Contains(other, p) })
	}
	e := history.Effect{
		Window: c.options.Window, Operation: c.options.First.Operation, Index: last.Racers[0].Index, Race: &last.Race,
		IsAcknowledged: last.Racers[0].IsAcknowledged && last.Racers[1].IsAcknowledged,
	}
	hasDamage := countDamage(common) > 0
	for _, p := range common {
		if p.isDamage || !hasDamage {
			e.Parts = each.AppendNew(e.Parts, p.Part)
		}
	}
	if hasDamage {
		e.Damage = e.Places(history.PartTwice, history.PartMissing, history.PartLower, history.PartRepeated, history.PartContested)
	}
	return e
}
