package sweep

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/sweep/rows"
)

const (
	// provingRequests is the number of guilty requests from which a result blames their whole operation. Further ones need no proof.
	provingRequests = 2
	// mostRepeats is how often a suspect is repeated before it counts as chance.
	mostRepeats = 2
)

// verdict is the state of a try on its way to a result.
type verdict struct {
	isReviewed, isJudged bool
	// notBefore is set while it waits for the late work of its witnesses, or after a restart.
	notBefore time.Duration
	witnesses map[*subject][]*run

	// kind is set once it is a suspect. damage is what has outlasted the recovery limit.
	kind    *kind
	damage  []rows.Difference
	repeats int
}

// kind is one way in which an operation differs. One missing transaction gives the same kind at many requests.
type kind struct {
	// proving has the suspects with a repeat that is still open, and guilty the places at which a problem has been reported.
	proving []*try
	guilty  []Aim
	// waiting has the other suspects, which get their turn if a repeat refutes one.
	waiting     []*try
	isWitnessed bool
}

func (k *kind) hasRepeat() bool { return len(k.proving)+len(k.guilty) > 0 }

func (s *stage) compares(o *subject) bool {
	return s.ComparesRows && !o.isMixed() && !o.IsRead && len(o.runs) > 0
}

func (s *stage) failing(differences []rows.Difference) []rows.Difference {
	if s.IsStrict {
		return differences
	}
	return rows.Damage(differences)
}

func (s *stage) fails(differences []rows.Difference) bool { return len(s.failing(differences)) > 0 }

func describe(differences []rows.Difference) string {
	return strings.Join(each.Map(differences, func(d rows.Difference) string { return fmt.Sprint(" ", d.How, " ", d.Place) }), ",")
}

// review judges the tries that are old enough. Before that, it looks at their late work once, so that a repeat ages beside its suspect.
func (s *stage) review(ctx context.Context) {
	quiet := s.quietTime()
	for _, t := range slices.Clone(s.unjudged) {
		age := s.Elapsed() - s.ledger.turnOf(t.run)
		switch {
		case !s.goesOn(ctx), !slices.Contains(s.unjudged, t), s.Elapsed() < t.verdict.notBefore:
		case age >= s.Limit && !s.awaitsLease(ctx, t, age), s.isSettled(ctx, t, age >= quiet):
			s.judge(ctx, t)
		case age >= quiet && !t.verdict.isReviewed && !t.plan.mayAwaitLease():
			t.verdict.isReviewed = true
			if differences := s.examine(ctx, t, true); s.fails(differences) && (!t.sawError || t.retries > 0) {
				s.repeatIfNew(t, differences)
			}
		}
	}
}

// isSettled spares the last tries of a stage the rest of their time, if they differ in nothing. A worker may still repeat a job whose
// own request was hit.
func (s *stage) isSettled(ctx context.Context, t *try, isQuiet bool) bool {
	if s.mayBeginTry() || t.blocksUser {
		return false
	}
	mayRepeatJob := t.plan.isLate && s.Elapsed() < s.Until
	hasLateWork := len(s.ledger.isLate) > 0
	mayLackLateWork := !hasLateWork && (s.HasWorkers || !s.HasInvariants) && s.Elapsed() < min(s.learnedAt+slowestWorker, s.Until)
	hasHadTime := !mayLackLateWork && (!s.HasWorkers && !hasLateWork || isQuiet && !mayRepeatJob)
	return !s.compares(t.subject) || hasHadTime && !s.fails(s.examine(ctx, t, true))
}

// judge decides on a try that has had its time, unless it needs a further retry or witnesses first.
func (s *stage) judge(ctx context.Context, t *try) {
	differences := s.examine(ctx, t, true)
	needsMore := s.fails(differences) && (t.retries == 0 && t.sawError || s.needsProof(t, differences))
	if needsMore && (s.retryLate(ctx, t) || s.needsProof(t, differences) && s.awaitsWitnesses(ctx, t, differences)) {
		return
	}
	original := t.plan.original
	if original != nil && slices.Contains(s.unjudged, original) {
		return
	}
	differences = s.examine(ctx, t, true)
	s.unjudged = slices.DeleteFunc(s.unjudged, func(other *try) bool { return other == t })
	t.verdict.isJudged = true
	t.verdict.damage = s.failing(differences)
	s.result.Database.Compared += countIf(s.compares(t.subject) && len(t.subject.runs[0].changes) > 0)
	switch {
	case s.calls != nil && s.calls.isPremature(t):
	case original != nil && !s.confirms(ctx, t, original):
		for _, d := range original.verdict.damage {
			s.refutations[d.Place]++
		}
		s.refute(original)
	case original != nil && s.mayBeChance(t):
		again := *t.plan
		again.confirmations++
		s.queue = slices.Insert(s.queue, 0, &again)
	case len(t.verdict.damage) > 0 && s.isProof(t.plan):
		s.report(ctx, t, differences)
	case len(t.verdict.damage) > 0:
		s.repeatIfNew(t, differences)
	case len(differences) > 0:
		s.list(ctx, t, differences)
	}
	if t.blocksUser {
		s.judgeUser(ctx, t)
	}
}

// retryLate sends a step again that had looked complete after its error, or whose first retry has failed. It reports whether the try
// needs more time, because the workers may have new work.
func (s *stage) retryLate(ctx context.Context, t *try) bool {
	if t.race != nil || t.isAcknowledged() || t.retries > 1 || s.calls != nil && s.calls.present != t.call {
		return false
	}
	if t.retries == 0 {
		t.first = s.partialWorkOf(ctx, t)
		t.first.differences = s.examine(ctx, t, true)
	}
	ended := t.ended
	s.retryTry(ctx, t)
	t.retries = 2
	s.awaitAnonymousWork(ctx, t.subject, t.run, true)
	if !t.isAcknowledged() || !t.subject.hasLateWork() {
		t.ended = ended
	}
	return t.ended != ended
}

// confirms reports whether a repeat has some damage of its suspect, which the witnesses may have explained meanwhile.
func (s *stage) confirms(ctx context.Context, t, original *try) bool {
	lasting := s.failing(s.examine(ctx, original, true))
	return slices.ContainsFunc(t.verdict.damage, func(d rows.Difference) bool { return slices.ContainsFunc(lasting, d.IsLike) })
}

// mayBeChance reports whether a repeat needs a further one, because its places have differed in tries that did not repeat.
//
// Suppose that one run in twenty gets a row of another. Among 300 tries, that makes 15 suspects, and one of their repeats probably differs
// too. Each repeat that does not therefore asks for one more confirmation.
func (s *stage) mayBeChance(repeat *try) bool {
	isProven := func(d rows.Difference) bool {
		return repeat.plan.confirmations >= min(s.refutations[d.Place], mostRepeats)
	}
	return !slices.ContainsFunc(repeat.verdict.damage, isProven)
}

func (s *stage) kindOf(t *try, differences []rows.Difference) *kind {
	name := fmt.Sprint(t.plan.Operation, s.effectOf(t, differences).Kind(), describe(s.failing(differences)))
	if t.race != nil {
		name += fmt.Sprint(t.race.Pair)
	}
	if s.kinds[name] == nil {
		s.kinds[name] = &kind{}
	}
	return s.kinds[name]
}

// needsProof reports whether a try may lead to a problem that the stage has not reported yet.
func (s *stage) needsProof(t *try, differences []rows.Difference) bool {
	return s.isProof(t.plan) || len(s.kindOf(t, differences).guilty) == 0
}

// repeatIfNew puts a repeat of a suspect at the head of the queue, unless enough others of its kind have one.
func (s *stage) repeatIfNew(t *try, differences []rows.Difference) {
	k := t.verdict.kind
	if s.isProof(t.plan) || k != nil && slices.Contains(k.proving, t) || t.verdict.repeats == mostRepeats {
		return
	}
	k = s.kindOf(t, differences)
	t.verdict.kind = k
	aims := slices.Concat(k.guilty, each.Map(k.proving, func(other *try) Aim { return other.plan.Aim() }))
	provesEach := slices.Contains(s.order.ProvesEach, "") || slices.Contains(s.order.ProvesEach, t.plan.Operation)
	isEnough := len(aims) >= provingRequests && !provesEach || len(aims) > 0 && (t.race != nil || s.calls != nil && !provesEach)
	if isEnough || slices.Contains(aims, t.plan.Aim()) {
		k.waiting = each.AppendNew(k.waiting, t)
		return
	}
	k.proving = append(k.proving, t)
	t.verdict.repeats++
	repeat := *t.plan
	repeat.original = t
	s.queue = slices.Insert(s.queue, 0, &repeat)
}

// refute ends a repeat that has not confirmed its suspect. That and the other failed tries of its kind get a further one.
func (s *stage) refute(original *try) {
	k := original.verdict.kind
	k.proving = slices.DeleteFunc(k.proving, func(t *try) bool { return t == original })
	waiting := append(k.waiting, original)
	k.waiting = nil
	for _, t := range waiting {
		if len(t.verdict.damage) > 0 {
			s.repeatIfNew(t, t.verdict.damage)
		}
	}
}

// judgeUser asks again as the user whose operation has failed after a try. Only the liveness check can prove that the user stays broken.
func (s *stage) judgeUser(ctx context.Context, t *try) {
	if len(t.verdict.damage) > 0 && s.order != nil {
		s.ExcuseUser(t.user)
		return
	}
	present := s.user
	s.user = t.user
	r := s.send(ctx, t.subject, nil)
	s.user = present
	if !r.isAcknowledged() && s.goesOn(ctx) {
		s.clearLast()
		s.Clear(t.window, false)
		s.Clear(t.window, s.recover(ctx))
	}
}

func (s *stage) report(ctx context.Context, t *try, differences []rows.Difference) {
	p := t.problem()
	p.Effect = new(s.effectOf(t, differences))
	p.Duplicate = s.duplicateOf(t, *p.Effect)
	p.Broken = s.stillBroken(ctx, t, metrics.SignatureOfEffect(*p.Effect))
	s.conclude(ctx, t, p)
}

func (s *stage) submit(ctx context.Context, t *try, p Problem) (goesOn bool) {
	if s.calls != nil {
		s.calls.callEvidence(t, &p)
	}
	return s.Report(ctx, p)
}

func (s *stage) conclude(ctx context.Context, t *try, p Problem) {
	if original := t.plan.original; original != nil {
		k := original.verdict.kind
		k.proving = slices.DeleteFunc(k.proving, func(other *try) bool { return other == original })
		k.guilty = append(k.guilty, t.plan.Aim())
		original.verdict.repeats = mostRepeats
	}
	if s.submit(ctx, t, p) {
		s.hasDamage = true
		s.Clear(t.window, true)
		return
	}
	s.result.HasEnded = true
	for _, other := range s.tries { // Only this try stays a suspect, even if others have listed differences.
		s.Clear(other.window, other.window != t.window)
	}
}

// list keeps the fault as a suspect, in case that an invariant minds its difference. The first one of a kind asks them at once, because
// later damage would hide their answer.
func (s *stage) list(ctx context.Context, t *try, differences []rows.Difference) {
	e := s.effectOf(t, differences)
	isNew := !slices.ContainsFunc(s.result.Database.Effects, func(other history.Effect) bool {
		return other.Operation == e.Operation && slices.Equal(other.Parts, e.Parts)
	})
	if o := s.worthWitnesses(ctx, t)[0]; isNew && e.Kind() != "" && !o.hasLateWork() { // A log may vary without any fault.
		o.runs = append(o.runs, s.sendWitnesses(ctx, o)...)
		if len(s.examine(ctx, t, true)) == 0 {
			return
		}
	}
	if e.Kind() == "" {
		return
	}
	s.result.Database.Effects = append(s.result.Database.Effects, e)
	s.Clear(t.window, false)
	if isNew && s.HasInvariants && !s.hasDamage && !s.hasOpenSuspect() {
		s.result.HasEnded = s.result.HasEnded || !s.IsUndamaged(ctx)
	}
}

// hasOpenSuspect reports whether some damage has neither been confirmed nor ended.
func (s *stage) hasOpenSuspect() bool {
	return slices.ContainsFunc(s.unjudged, func(t *try) bool { return t.verdict.kind != nil || t.plan.original != nil })
}

// listUnproven finds the damage for whose proof the time has not sufficed.
func (s *stage) listUnproven(ctx context.Context) {
	isListed := map[*kind]bool{}
	for _, t := range s.tries {
		v := t.verdict
		awaitsRepeat := v.kind != nil && (v.repeats < mostRepeats || slices.Contains(v.kind.proving, t))
		if !slices.Contains(s.unjudged, t) && (len(v.damage) == 0 || !awaitsRepeat || s.calls != nil) { // The next cluster repeats a call.
			continue
		}
		differences := s.examine(ctx, t, true)
		if k := s.kindOf(t, differences); s.fails(differences) && len(k.guilty) == 0 && !isListed[k] {
			isListed[k] = true
			s.hasDamage = true
			s.result.Database.Unproven = append(s.result.Database.Unproven, s.effectOf(t, differences))
		}
	}
}

func (t *try) problem() Problem {
	return Problem{Round: t.plan.Round, Window: t.window, Began: t.began, Ended: t.ended, Operations: t.attempts, Race: t.race}
}

// references returns the subjects whose baselines may explain the try.
func (t *try) references() []*subject {
	if t.race != nil {
		return t.allowed
	}
	return []*subject{t.subject}
}
