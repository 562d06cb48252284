package sweep

import (
	"context"
	"slices"
	"strings"

	"chaosctl/cluster/feed"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/runner/sweep/rows"
)

// examine compares a try with its baseline, with the late changes or without them. An attempt that has failed and left nothing is in order.
func (s *stage) examine(ctx context.Context, t *try, hasLate bool) []rows.Difference {
	switch {
	case t.subject == nil: // Its cluster is gone.
		return t.verdict.damage
	case t.isRefused() && (!s.compares(t.subject) || len(s.writtenBy(t, hasLate)) == 0 || t.outage != nil):
		return []rows.Difference{{How: refused}}
	case !s.compares(t.subject), t.isFirst:
		return nil
	case t.race != nil:
		return s.examineRace(ctx, t, hasLate)
	case !t.isAcknowledged() && len(s.writtenBy(t, hasLate)) == 0:
		return nil
	}
	in := scope{t.step + 1, hasLate && t.step+1 == t.subject.Steps}
	if len(t.allowed) > 1 {
		return s.compare(ctx, t, s.nearestOrder(ctx, t, in), in)
	}
	return s.compare(ctx, t, t.subject, in)
}

func (s *stage) compare(ctx context.Context, t *try, o *subject, in scope) []rows.Difference {
	isOwnRetry := t.retries > 0 && t.subject.Retries == 0 || t.race != nil && t.sawError
	return rows.Judge(rows.Try{
		Changes: s.ledger.within(t.run, scope{t.step + 1, in.hasLate}), Step: t.hitStep,
		Usual: s.ledger.baseline(o, in), UntilHit: s.ledger.baseline(o, scope{min(t.hitStep+1, in.steps), in.hasLate}),
		SawError: t.sawError, IsOwnRetry: isOwnRetry, WasDone: t.wasDone, HasGivenUp: t.sawError && (t.race != nil || !t.isAcknowledged()),
		IsShown: func(table string) bool { return s.isShown(ctx, t.subject, table) },
		Later:   s.movementsAfter(t.run), Following: func() [][]rows.Change { return s.ledger.changesAfter(t.run) },
	})
}

// noteMovements keeps the numbers that an undisturbed run has moved further than usual, or less far. They may correct those of an earlier try.
func (s *stage) noteMovements(r *run, differences []rows.Difference) {
	s.deviations[r] = each.Filter(differences, func(d rows.Difference) bool { return d.Surplus != 0 })
}

func (s *stage) movementsAfter(r *run) (later []rows.Difference) {
	for _, m := range slices.Backward(s.ledger.unowned) {
		if m.at < r.ended {
			break
		}
		later = append(later, m.Difference)
	}
	for other, differences := range s.deviations {
		if other.began > r.began {
			later = append(later, differences...)
		}
	}
	return later
}

// writtenBy returns the tables in which a try has left a part of the work of the disturbed step, or of a later one.
func (s *stage) writtenBy(t *try, hasLate bool) []string {
	changes := s.ledger.within(t.run, scope{t.step + 1, hasLate && t.hitStep == 0})
	changes = slices.DeleteFunc(changes, func(c rows.Change) bool { return !c.IsLate && c.Step < t.hitStep })
	return s.ledger.baseline(t.subject, scope{t.subject.Steps, true}).WorkIn(changes)
}

func (s *stage) partialWorkOf(ctx context.Context, t *try) partialWork {
	return partialWork{differences: s.compare(ctx, t, t.subject, scope{steps: t.step + 1}), written: s.writtenBy(t, false)}
}

// isDone reports whether a step that has got an error has made its usual changes. One that only changes a session never has.
func (s *stage) isDone(t *try) bool {
	if !s.compares(t.subject) || len(t.first.written) == 0 {
		return false
	}
	isVisible := len(s.ledger.baseline(t.subject, scope{steps: t.step + 1}).Compare(s.ledger.within(t.run, scope{steps: t.step}))) > 0
	return isVisible && !slices.ContainsFunc(t.first.differences, func(d rows.Difference) bool { return d.How != rows.Extra || d.Excuse == "" })
}

// effectOf describes the differences of a try without their values.
func (s *stage) effectOf(t *try, differences []rows.Difference) history.Effect {
	e := history.Effect{
		Window: t.window, Operation: t.plan.Operation, Index: t.attempts[0].Index, Ended: s.Elapsed(), IsAcknowledged: true, Race: t.race,
	}
	placeOf := func(d rows.Difference) history.Place { return d.Place }
	if damage := rows.Damage(differences); len(damage) > 0 && !s.IsStrict {
		differences = damage
	}
	e.Damage = each.Unique(each.Map(rows.Damage(differences), placeOf))
	e.Parts = partsOf(differences)
	isExtra := func(d rows.Difference) bool { return d.How == rows.Extra }
	lacking := slices.DeleteFunc(slices.Clone(t.first.differences), isExtra)
	switch {
	case t.race != nil:
		e.IsAcknowledged = !t.sawError
		if t.isContested() {
			for i := range e.Parts {
				e.Parts[i].State = history.PartContested
			}
		}
	case !t.sawError, t.subject.Retries > 0 && t.isAcknowledged(), len(t.first.written) == 0 && t.isAcknowledged():
	case len(lacking) == 0 && slices.ContainsFunc(differences, isExtra):
		e.IsAcknowledged = false
	default:
		e = halfDone(e, t, differences, lacking)
	}
	return e
}

// halfDone describes an attempt that has left a part of its work, given the differences after its retry and what it lacked before.
func halfDone(e history.Effect, t *try, differences, lacking []rows.Difference) history.Effect {
	e.IsAcknowledged = false
	e.Retry = history.RetryFailed
	if t.isAcknowledged() {
		e.Retry = history.RetryOK
	}
	e.Parts = nil
	for _, d := range differences {
		if d.How == rows.Extra {
			e.Surplus = each.AppendNew(e.Surplus, d.Place)
		} else {
			lacking = append(lacking, d)
		}
	}
	if slices.ContainsFunc(differences, func(d rows.Difference) bool { return d.How != rows.Extra }) || !t.isAcknowledged() {
		e.Surplus = nil
	}
	for _, d := range lacking {
		e.Parts = each.AppendNew(e.Parts, history.Part{Place: d.Place, State: history.PartMissing})
	}
	written := t.first.written
	if len(written) == 0 {
		written = rows.Tables(t.changes)
	}
	for _, table := range written {
		e.Parts = append(e.Parts, history.Part{Place: history.Place{Table: table}, State: history.PartDone})
	}
	return e
}

func partsOf(differences []rows.Difference) (parts []history.Part) {
	states := map[rows.How]history.PartState{
		rows.Lacks: history.PartMissing, rows.Extra: history.PartTwice, rows.Wrong: history.PartWrong, rows.Repeated: history.PartRepeated,
	}
	for _, d := range differences {
		parts = each.AppendNew(parts, history.Part{Place: d.Place, State: states[d.How]})
	}
	return parts
}

// duplicateOf returns nil unless all damage of an effect is a surplus at one route of a provider. For a call, any of it may be.
func (s *stage) duplicateOf(t *try, e history.Effect) *history.Repeat {
	if t.race != nil || s.calls == nil && (e.Kind() != history.DoneTwice || len(e.Damage) != 1) {
		return nil
	}
	for _, place := range e.Damage {
		if repeat := t.repeatAt(place.Table); repeat.Found > repeat.Usual {
			return &repeat
		}
	}
	return nil
}

func (t *try) repeatAt(route string) history.Repeat {
	count := func(r *run) int {
		return each.Count(r.changes, func(c rows.Change) bool {
			return c.Table == route && c.Class == feed.Object && c.Action() == rows.Insert
		})
	}
	link, _, _ := strings.Cut(route, ": ")
	_, provider, _ := strings.Cut(link, " → ")
	return history.Repeat{
		Kind: history.RepeatedObject, Route: route, Provider: provider, Operation: t.plan.Operation, Key: t.last().Key,
		Found: count(t.run), Usual: count(t.subject.runs[0]), First: t.began, Decided: t.ended,
	}
}
