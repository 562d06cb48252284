package sweep

import (
	"context"
	"slices"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/runner/sweep/rows"
)

// Witnesses are undisturbed runs after a failed try. They keep a value that the first runs have shared by chance from failing it.
const (
	mostWitnesses = 30
	witnessTime   = 500 * time.Millisecond
	// lateWitnesses suffice for an operation with late work, because more would queue up.
	lateWitnesses = 3
)

// awaitsWitnesses adds further undisturbed runs to the baselines of a failed try, and reports whether their late work is still to come.
//
// If some work has not happened at all since they began, the fault has broken the service for good. A repeat could not show that, so
// the try is reported once a slow timer has had twice the limit.
func (s *stage) awaitsWitnesses(ctx context.Context, t *try, differences []rows.Difference) bool {
	v := &t.verdict
	if v.witnesses == nil {
		k := s.kindOf(t, differences)
		if k.isWitnessed && s.order != nil && s.ledger.latest != t.run { // Only a later run can show that a cursor catches up.
			return false
		}
		if !k.isWitnessed {
			s.Suspect(s.effectOf(t, differences))
		}
		k.isWitnessed = true
		if s.calls != nil { // Its witness has come before it.
			return false
		}
		v.witnesses = map[*subject][]*run{}
		for _, o := range s.worthWitnesses(ctx, t) {
			v.witnesses[o] = s.sendWitnesses(ctx, o)
			for _, part := range append([]*subject{o}, o.parts...) {
				v.witnesses[part] = append(v.witnesses[part], s.sendSlowWitness(ctx, part)...)
			}
			if o.hasLateWork() || len(s.ledger.isLate) > 0 && o.Steps > 1 {
				v.notBefore = s.Elapsed() + s.quietTime()
			}
		}
		if v.notBefore > 0 {
			return true
		}
	}
	for o, witnesses := range v.witnesses {
		hasCeased := func(kind rows.Kind) bool { return s.ledger.lastSeen[kind] < witnesses[0].began }
		isStuck := func() bool {
			return len(witnesses) > 0 && slices.Contains(t.references(), o) && slices.ContainsFunc(s.absentWork(o, witnesses[0]), hasCeased)
		}
		if isStuck() {
			s.idle(ctx, t.ended+2*s.Limit-s.Elapsed(), func() bool { return !isStuck() })
			s.idle(ctx, s.quietTime(), nil)
		}
		if isStuck() && s.Elapsed() < s.Cutoff {
			s.report(ctx, t, s.examine(ctx, t, true))
			s.result.HasEnded = true
			return true
		}
		o.runs = append(o.runs, each.Filter(witnesses, func(r *run) bool { return !isStuck() && s.hasSettled(o, r) })...)
	}
	clear(v.witnesses)
	return false
}

// worthWitnesses returns the subject of a try, or the serial order that explains the most of a race.
func (s *stage) worthWitnesses(ctx context.Context, t *try) []*subject {
	if t.race == nil || t.isContested() {
		return t.references()
	}
	return []*subject{s.nearestOrder(ctx, t, scope{1, true})}
}

// hasSettled keeps a witness out of a baseline while its job waits behind others.
func (s *stage) hasSettled(o *subject, r *run) bool {
	return !o.hasLateWork() || len(s.absentWork(o, r)) == 0 || s.Elapsed()-s.ledger.turnOf(r) >= s.quietTime()
}

func (s *stage) sendWitnesses(ctx context.Context, o *subject) (witnesses []*run) {
	end := s.Elapsed() + witnessTime
	most := mostWitnesses
	if o.hasLateWork() {
		most = lateWitnesses
	}
	for len(witnesses) < most && (s.Elapsed() < end || o.hasLateWork()) {
		r := o.again(ctx)
		if r == nil {
			break
		}
		r.isReference = true
		witnesses = append(witnesses, r)
	}
	return witnesses
}

// sendSlowWitness lets the workers catch up before and after each step, once for each operation. So it shares no batch.
//
// Suppose that one step uploads a video, and the next one withdraws it. Undisturbed, that cancels its job. A fault delays the second step, so
// the job is done by then. That difference is one of timing, which a slow user causes without any fault.
func (s *stage) sendSlowWitness(ctx context.Context, o *subject) []*run {
	if o.hasSlowRun || len(o.parts) > 0 || len(o.runs) == 0 || len(s.ledger.isLate) == 0 || !s.warmUp(ctx, o) {
		return nil
	}
	o.hasSlowRun = true
	s.prepare(ctx, o)
	pause := func(*run) { s.idle(ctx, s.quietTime()/2, nil) }
	pause(nil)
	r := s.send(ctx, o, pause)
	if !r.isAcknowledged() {
		return nil
	}
	r.isReference = true
	return []*run{r}
}

// absentWork returns the kinds of change that all earlier runs have had and an undisturbed one lacks, if they are late or it has none at all.
func (s *stage) absentWork(o *subject, r *run) []rows.Kind {
	isAbsent := func(c rows.Change) bool {
		lacksIt := func(r *run) bool {
			return !slices.ContainsFunc(r.changes, func(other rows.Change) bool { return other.Kind() == c.Kind() })
		}
		isWork := c.IsLate && !c.IsIndirect && !s.ledger.isSlow[c.Kind()] || len(r.changes) == 0
		return isWork && lacksIt(r) && !slices.ContainsFunc(o.runs, lacksIt)
	}
	return each.Map(each.Filter(o.runs[0].changes, isAbsent), rows.Change.Kind)
}
