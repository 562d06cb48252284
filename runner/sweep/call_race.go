package sweep

import (
	"context"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/runner/race"
)

// pairOf returns the serial orders of two equal calls. If one of them fails, the other is an undisturbed call.
func (s *calls) pairOf(o *subject) *pair {
	if o.twice == nil {
		step := history.OperationStep{Operation: o.Name, Number: 1}
		order := func(runs ...*run) *subject {
			return &subject{Operation: o.Operation, parts: []*subject{o}, isUnseen: o.isUnseen, again: noRun, runs: runs}
		}
		o.twice = &pair{
			Pair:   history.Pair{First: step, Second: step},
			orders: map[string]*subject{firstBefore: order(), onlyFirst: o, onlySecond: o, neither: order(&run{})},
			timing: timing{latency: o.Latency},
		}
	}
	trace := each.Map(each.Filter(o.Trace, canBeHeld), Request.unnumbered)
	o.twice.traces = map[string][][]race.Request{firstBefore: {trace}}
	return o.twice
}

// raceCall takes one step of a round of races, since each needs a call of its own: two copies in series, or one hold. A repeat needs a
// second serial run as its witness.
func (s *calls) raceCall(ctx context.Context, p *plan, plan race.Plan) {
	pair := s.pairOf(s.present.subject)
	s.pairs[plan.Pair] = pair
	if serial := pair.orders[firstBefore]; len(serial.runs) <= countIf(s.isProof(p)) {
		traces := pair.traces[firstBefore]
		before := s.evaluateIf(ctx, true)
		if r := s.runSerial(ctx, pair, firstBefore); r != nil && r.racers[0].IsAcknowledged {
			s.watch(ctx, r, s.quietTime(), func() bool { return !s.lacksLateWork(r) })
			serial.runs = append(serial.runs, r)
		} else if p.misses++; p.misses == mostMisses {
			return
		} else if r != nil {
			s.noteUnusual(r, s.present.subject)
		}
		pair.traces[firstBefore] = traces
		s.Waived = each.AppendNew(s.Waived, s.lastinglyBroken(ctx, before, s.present.began)...)
		s.Waive(s.Waived, &plan.Pair)
		s.requeue(p)
		return
	}
	holds := race.Choose(plan.Holds, pair.traces[firstBefore], pair.traces[firstBefore])
	if pair.sharesThread {
		holds = append(holds, pair.lockstep())
	}
	holds = each.Without(holds, pair.tried)
	one := *p
	switch {
	case p.hold != nil:
	case len(holds) == 0 || pair.hasSuspect && plan.Holds == race.FirstHolds && s.order != nil:
		s.meetNeed(p)
		return
	default:
		one.hold = &holds[0]
		one.need = ""
		s.requeue(p)
	}
	s.tryPair(ctx, &one, plan)
}
