package sweep

import (
	"context"
	"slices"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/sweep/rows"
)

// The pause between two runs of an operation that has not done what it should doubles within these limits.
const (
	minPause = 25 * time.Millisecond
	maxPause = 400 * time.Millisecond
)

// exitDelay is the time in which a process ends after it has closed its sockets.
const exitDelay = 100 * time.Millisecond

// try is a run with a fault or a hold.
type try struct {
	*run
	plan    *plan
	subject *subject
	window  string
	user    int
	hitStep int

	sawError bool
	// first is what the attempt with the error has left, and retries counts those that have followed it.
	first   partialWork
	retries int
	// isFamiliar is set if an earlier try has had the same damage. One operation is then enough to take up what it has left.
	isFamiliar bool
	// blocksUser is set if the next operation of its user has failed.
	blocksUser bool
	// broken has the invariants that its first attempt has broken. They are only evaluated for a proof.
	broken map[string]Evaluation

	// race is nil unless a request was held. allowed then has the serial orders that may explain it, and otherwise the other calls.
	race          *history.Race
	allowed       []*subject
	isSameRequest bool

	callTry
	verdict verdict
}

// partialWork describes the step of an attempt that has got an error.
type partialWork struct {
	differences []rows.Difference
	written     []string
}

// isProof reports whether the damage of the try needs no repeat.
func (s *stage) isProof(p *plan) bool { return s.order == nil || p.original != nil }

// try runs a plan. The tries before it have left a service that works, so they no longer explain an outage.
func (s *stage) try(ctx context.Context, p *plan) {
	if plan, isRace := p.race(); isRace {
		s.tryPair(ctx, p, plan)
		return
	}
	o := s.subjectOf(p.Operation)
	if !s.warmUp(ctx, o) {
		if isLearnedAgain := s.subjectOf(p.Operation) != o; isLearnedAgain {
			s.queue = slices.Insert(s.queue, 0, p)
			return
		}
		s.skip(p)
		return
	}
	if p.isLate || EndsCaller(p.Fault) {
		s.awaitWorkers(ctx)
	}
	s.clearLast()
	before := s.evaluateIf(ctx, s.isProof(p) && s.compares(o))
	tries, hasHit := s.disturb(ctx, p, o)
	if s.calls != nil && !hasHit && len(tries) > 0 && s.calls.missesByChance(ctx, tries[0]) {
		return
	}
	// A request is no part of each run if an acknowledged one lacks it, unless its worker is too slow for the fault.
	isNeedless := len(tries) > 0 && tries[len(tries)-1].isAcknowledged() && (!p.isLate || len(s.ledger.isSlow) == 0)
	if hasHit || isNeedless {
		s.meetNeed(p)
	}
	if !hasHit && (isNeedless || p.isLate || p.need == "" || p.original != nil) {
		s.skip(p)
	}
	if len(tries) == 0 {
		return
	}
	last := tries[len(tries)-1]
	if hasHit {
		s.begin(tries...)
		if EndsCaller(p.Fault) && !s.restartCaller(ctx, tries) {
			return
		}
		last.broken = s.brokenSince(ctx, before, tries[0].began)
	}
	if (last.last().Code == 0 && last.sawError || p.isLate) && !EndsCaller(p.Fault) {
		wait.Sleep(ctx, exitDelay/time.Duration(1+countIf(p.isLate)))
	}
	if s.handleExit(ctx) {
		return
	}
	if !hasHit {
		if last.sawError && !last.isDeclined() {
			s.restore(ctx, last)
		}
		return
	}
	for _, t := range tries {
		if t.sawError {
			s.retryIfNeeded(ctx, t)
		}
	}
	s.follow(ctx, last)
}

// disturb injects a fault, and sends its operation. It does that again while the fault waits, unless the request is one of each run.
func (s *stage) disturb(ctx context.Context, p *plan, o *subject) (tries []*try, hasHit bool) {
	s.prepare(ctx, o)
	active, err := s.Inject(ctx, p.Round)
	if active == nil {
		s.err = err
		return nil, false
	}
	for pause := minPause; ; pause = min(2*pause, maxPause) {
		t := &try{plan: p, subject: o, user: s.user, hitStep: -1}
		t.run = s.send(ctx, o, func(r *run) {
			if t.hitStep < 0 && active.HasHit() {
				t.hitStep = r.step
			}
		})
		if t.hitStep < 0 {
			t.hitStep = t.step
		}
		t.sawError = !t.isAcknowledged()
		tries = append(tries, t)
		if EndsCaller(p.Fault) && t.sawError && !t.isDeclined() { // The client may learn of the kill before its fault has the evidence.
			wait.For(ctx, active.Healed())
		}
		if s.calls != nil {
			s.calls.awaitHit(ctx, t, active)
			break
		}
		isSure := s.order != nil && !o.isMixed()
		if isSure && !p.isLate && !active.HasHit() {
			break
		}
		if isSure || o.hasLateWork() || active.HasHit() && p.Fault.Param("count") == "1" {
			pause = faultTime + s.Limit
		}
		if wait.Within(active.Healed(), pause) || !s.goesOn(ctx) {
			break
		}
	}
	window, err := active.End()
	s.err = err
	for _, t := range tries {
		t.window = window
	}
	return tries, active.HasHit()
}

// begin lets some tries age.
func (s *stage) begin(tries ...*try) {
	s.result.Tried = each.AppendNew(s.result.Tried, tries[0].plan.target)
	tries[0].try = tries[0]
	s.tries = append(s.tries, tries...)
	s.unjudged = append(s.unjudged, tries...)
}

// skip drops the other outcomes at a request that has not come. It may have filled a cache.
func (s *stage) skip(missed *plan) {
	if missed.original != nil {
		s.refute(missed.original)
	}
	s.dropPlans(func(p *plan) bool {
		return s.order != nil && p.Aim() == missed.Aim() && p.Fault.Param("nth") == missed.Fault.Param("nth")
	})
}

func (s *stage) dropPlans(isDropped func(*plan) bool) {
	s.queue = slices.DeleteFunc(s.queue, func(p *plan) bool { return p.original == nil && isDropped(p) })
}

func (s *stage) clearLast() {
	if len(s.tries) > 0 {
		s.Clear(s.tries[len(s.tries)-1].window, true)
	}
}

// retryIfNeeded repeats a failed step as a user would, unless it has done all its work.
func (s *stage) retryIfNeeded(ctx context.Context, t *try) {
	if s.calls != nil {
		s.calls.retryCall(ctx, t)
		return
	}
	o := t.subject
	isDescribed := o.Retries > 0 && t.last().Outcome == history.Unknown && !t.last().Mismatch
	if !s.compares(o) {
		return
	}
	t.first = s.partialWorkOf(ctx, t)
	isUnneeded := s.isDone(t) || len(t.first.written) == 0 && o.isUnseen
	if isDescribed || !isUnneeded {
		s.retryTry(ctx, t)
	}
}

// retryTry waives the invariants that only a retry beyond the description breaks. After damage, finish waives them anyway.
func (s *stage) retryTry(ctx context.Context, t *try) {
	work := t.subject.Name + describe(t.first.differences)
	isNew := len(t.first.written) > 0 && t.subject.Retries == 0 && !s.bracketed[work] && !s.hasDamage
	s.bracketed[work] = true
	before := s.evaluateIf(ctx, isNew)
	s.retry(ctx, t.run)
	t.retries++
	s.Waive(s.lastinglyBroken(ctx, before, t.began), nil)
}

// follow sends the undisturbed operations after a try, and asks the invariants, which cannot look back.
func (s *stage) follow(ctx context.Context, t *try) {
	o := t.subject
	s.awaitAnonymousWork(ctx, o, t.run, t.plan.isLate || t.retries > 0 || s.order == nil)
	differences := s.examine(ctx, t, false)
	isSuspect := s.fails(differences)
	t.differs = len(differences) > 0
	if s.reportBrokenAtOnce(ctx, t) {
		return
	}
	hasStopped := !t.isAcknowledged() && (t.retries > 0 || t.step < o.Steps-1 || !s.isDone(t))
	if isSuspect || hasStopped || !s.compares(o) || t.sawError && o.isUnseen || t.plan.isLate {
		t.isFamiliar = isSuspect && s.order != nil && s.kindOf(t, differences).hasRepeat()
		s.restore(ctx, t)
	}
	if isSuspect {
		s.repeatIfNew(t, differences)
	}
	s.askInvariants(ctx, t, isSuspect)
}

// askInvariants ends the stage if one is broken. It stays so, and therefore cannot judge beside damage.
func (s *stage) askInvariants(ctx context.Context, t *try, isSuspect bool) {
	s.hasSuspect = s.hasSuspect || isSuspect
	needsInvariants := (t.subject.isUnseen || !s.compares(t.subject)) && !s.hasSuspect
	if s.goesOn(ctx) && needsInvariants && !s.IsUndamaged(ctx) && !s.handleExit(ctx) {
		s.result.HasEnded = true
	}
}

// awaitWorkers lets the workers finish the earlier runs, so that a fault at one of their requests hits the job of its own try.
func (s *stage) awaitWorkers(ctx context.Context) {
	if s.calls != nil {
		s.calls.awaitEarlierWork(ctx)
		return
	}
	r := s.ledger.latest
	if o := s.subjects[r.last().ID]; o != nil && r.isAcknowledged() && s.compares(o) && o.hasLateWork() {
		in := scope{o.Steps, true}
		lacks := func(d rows.Difference) bool { return d.How == rows.Lacks }
		s.idle(ctx, s.Limit-(s.Elapsed()-r.ended), func() bool {
			return !slices.ContainsFunc(s.ledger.baseline(o, in).Compare(s.ledger.within(r, in)), lacks)
		})
	}
}

// keepPace lets the workers catch up once their backlog has grown by a second. It would otherwise outlast the search.
func (s *stage) keepPace(ctx context.Context) {
	backlog := func() arrival { return s.ledger.backlog[len(s.ledger.backlog)-1] }
	if len(s.ledger.backlog) == 0 || backlog().of.lag < s.quietTime() {
		return
	}
	s.idle(ctx, s.Limit, func() bool { return backlog().of == s.ledger.latest || s.Elapsed()-backlog().at > idleWindow/2 })
}
