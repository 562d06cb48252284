package sweep

import (
	"context"
	"maps"
	"slices"
	"time"

	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics"
)

// evaluateIf returns nil unless the evaluations are wanted.
func (s *stage) evaluateIf(ctx context.Context, isWanted bool) map[string]Evaluation {
	if !isWanted || !s.HasInvariants {
		return nil
	}
	return s.Evaluate(ctx, s.Elapsed(), s.Elapsed())
}

// brokenSince returns the invariants that the operations since some evaluations have broken. A broken invariant stays broken, so one
// that was broken before counts only if its response has changed.
func (s *stage) brokenSince(ctx context.Context, before map[string]Evaluation, since time.Duration) map[string]Evaluation {
	if before == nil {
		return nil
	}
	after := s.Evaluate(ctx, since, s.Elapsed())
	maps.DeleteFunc(after, func(name string, e Evaluation) bool {
		return !e.IsBroken() || before[name].IsBroken() && before[name].Detail == e.Detail
	})
	return after
}

// lastinglyBroken is brokenSince after the workers have had half of the recovery limit.
func (s *stage) lastinglyBroken(ctx context.Context, before map[string]Evaluation, since time.Duration) []string {
	broken := s.brokenSince(ctx, before, since)
	mayHold := func(e Evaluation) bool {
		return e.IsEventual && (s.HasWorkers || len(s.ledger.isLate) > 0 || !s.ComparesRows)
	}
	end := s.Elapsed() + s.Limit/2
	for pause := minPause; slices.ContainsFunc(slices.Collect(maps.Values(broken)), mayHold) && s.Elapsed() < end; pause *= 2 {
		wait.Sleep(ctx, min(pause, end-s.Elapsed()))
		broken = s.brokenSince(ctx, before, since)
	}
	return brokenNames(broken)
}

func brokenNames(evaluations map[string]Evaluation) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(evaluations)), func(name string) bool { return !evaluations[name].IsBroken() })
}

// reportBrokenAtOnce reports a try that has broken an invariant which must always hold. No repair can undo that.
func (s *stage) reportBrokenAtOnce(ctx context.Context, t *try) (hasEnded bool) {
	p := t.problem()
	p.Broken = maps.Clone(t.broken)
	maps.DeleteFunc(p.Broken, func(_ string, e Evaluation) bool { return e.IsEventual })
	if len(p.Broken) > 0 {
		s.unjudged = slices.DeleteFunc(s.unjudged, func(other *try) bool { return other == t })
		s.conclude(ctx, t, p)
	}
	return s.result.HasEnded
}

// stillBroken returns the invariants that name the damage of a try in the words of their owner. One whose response is only true or false
// cannot break twice, so it also names later damage with the same signature.
func (s *stage) stillBroken(ctx context.Context, t *try, damage metrics.Signature) map[string]Evaluation {
	if !s.HasInvariants || s.order == nil {
		return nil
	}
	names := brokenNames(t.broken)
	if t.race == nil {
		names = append(names, s.named[damage]...)
	}
	now := s.Evaluate(ctx, t.began, t.attempts[0].Returned)
	mayAwaitWork := func(name string) bool { return now[name].IsEventual && !slices.Contains(s.named[damage], name) }
	if len(s.ledger.isLate) > 0 && slices.ContainsFunc(brokenNames(now), mayAwaitWork) { // The work of later runs may be open.
		s.idle(ctx, s.quietTime(), nil)
		now = s.Evaluate(ctx, t.began, t.attempts[0].Returned)
	}
	maps.DeleteFunc(now, func(name string, e Evaluation) bool {
		readsBackTry := e.Missing != nil && t.retries == 0 && t.race == nil
		return !e.IsBroken() || !slices.Contains(names, name) && !readsBackTry
	})
	if t.race == nil {
		s.named[damage] = brokenNames(now)
	}
	return now
}
