package sweep

import (
	"context"
	"slices"
	"time"

	"chaosctl/internal/stdlib/wait"
)

const (
	// runsPerWorker meet the process that a fault has hit. Processes that are chosen at random miss it once in 20 times.
	runsPerWorker = 3
	// The threads of one process look like one worker. So up to hiddenWorkers runs follow a try, as far as they fit into meetingTime.
	hiddenWorkers = 8
	meetingTime   = 50 * time.Millisecond
	// briefShare divides the recovery limit. After that time without service, the liveness check takes over, which can prove an outage.
	briefShare = 5
)

// undisturbed returns an acknowledged run that is not the first one of its user, or nil.
func (s *stage) undisturbed(ctx context.Context, o *subject) *run {
	for declined := 0; declined < 1+mostDeclined*countIf(o.mayDecline) && s.warmUp(ctx, o); declined++ {
		s.prepare(ctx, o)
		r := s.send(ctx, o, nil)
		s.awaitAnonymousWork(ctx, o, r, false)
		if r.isAcknowledged() {
			return r
		}
	}
	return nil
}

// warmUp reports whether the present user has run an operation, and sends it if not.
func (s *stage) warmUp(ctx context.Context, o *subject) bool {
	return s.hasRun(o) || !s.compares(o) || s.awaitService(ctx, o)
}

// restore sends undisturbed operations after a try. They take up what it has left, for which the next try would get the blame. A user
// who is no longer served, or whose operations differ, is replaced.
func (s *stage) restore(ctx context.Context, t *try) {
	if s.calls != nil {
		return
	}
	o := t.subject
	isBlocked := t.retries > 0 && !t.isAcknowledged() && (!t.isDeclined() || len(t.first.written) > 0)
	if !isBlocked {
		control := s.meetWorkers(ctx, o, t.isFamiliar)
		t.blocksUser = control == nil
		if control != nil && (!control.isAcknowledged() || !s.compares(o)) {
			return
		}
		if control != nil && !s.differs(t, control) {
			return
		}
	}
	if s.handleExit(ctx) || !s.goesOn(ctx) {
		return
	}
	if isBlocked && s.order != nil {
		s.ExcuseUser(s.user)
	}
	if t.blocksUser && !s.compares(o) {
		t.blocksUser = false // The liveness check decides now, and accepts a refusal that the description expects.
		if !s.recover(ctx) {
			return
		}
	}
	s.user = s.NewUser()
	s.awaitService(ctx, o)
}

// differs compares the run after a try. One that follows a fault at a worker also waits for its late work, as a try of the same plan.
func (s *stage) differs(t *try, control *run) bool {
	if t.plan.isLate && !control.isFirst {
		plan := *t.plan
		plan.original = nil
		s.unjudged = append(s.unjudged, &try{run: control, plan: &plan, subject: t.subject, window: t.window, user: s.user, hitStep: control.step})
	}
	in := scope{steps: t.subject.Steps}
	differences := s.ledger.baseline(t.subject, in).Compare(s.ledger.within(control, in))
	s.noteMovements(control, differences)
	return len(differences) > 0
}

// meetWorkers repeats an operation until the process that the last fault has hit takes one. It returns nil if errors come instead.
//
// Suppose that two processes take turns, and a lost response leaves the first with a transaction that it never ends. The next operation
// meets the second one and succeeds. Without a further one, the damage would show in the next try, whose fault would get the blame.
func (s *stage) meetWorkers(ctx context.Context, o *subject, isOneEnough bool) *run {
	workers, hasReturned := s.Rotation()
	began := s.Elapsed()
	failures, sinceError := 0, 0
	for s.goesOn(ctx) && failures < runsPerWorker*workers {
		s.prepare(ctx, o)
		r := s.send(ctx, o, nil)
		s.awaitAnonymousWork(ctx, o, r, false)
		if !r.isAcknowledged() && (!r.isDeclined() || !o.mayDecline) {
			if isDown, _ := s.FindExit(); isDown {
				break
			}
			wait.Sleep(ctx, min(minPause<<failures, maxPause))
			failures++
			sinceError = 0
			continue
		}
		sinceError++
		isSlow := s.order != nil && failures == 0 && s.Elapsed()-began > witnessTime
		hasMetProcess := workers == 1 || hasReturned() || sinceError >= runsPerWorker*workers || isSlow && sinceError >= workers
		hasMetThreads := sinceError >= hiddenWorkers || failures == 0 && s.Elapsed()-began > meetingTime
		if hasMetProcess && hasMetThreads || isOneEnough && failures == 0 {
			return r
		}
	}
	return nil
}

// awaitService repeats an operation until it is acknowledged. If the application keeps declining it, as when a product is sold out, it
// gets other random values, and at last no further tries.
func (s *stage) awaitService(ctx context.Context, o *subject) bool {
	isServed := func() (is, isDeclined bool) {
		end := s.Elapsed() + s.Limit/briefShare
		for pause := minPause; ; pause = min(2*pause, maxPause) {
			s.prepare(ctx, o)
			r := s.send(ctx, o, nil)
			s.awaitAnonymousWork(ctx, o, r, false)
			if r.isAcknowledged() || s.Elapsed() > end || !wait.Sleep(ctx, pause) {
				return r.isAcknowledged(), r.isDeclined()
			}
		}
	}
	is, isDeclined := isServed()
	switch {
	case is:
		return true
	case isDeclined && o.choices != 0:
		renewed := &subject{Operation: o.Operation, isUnseen: o.isUnseen, anonymous: o.anonymous}
		renewed.again = func(ctx context.Context) *run { return s.undisturbed(ctx, renewed) }
		if s.learnSubject(ctx, renewed); len(renewed.runs) > 0 {
			s.subjects[o.Name] = renewed
			return false
		}
	}
	if !s.handleExit(ctx) && s.recover(ctx) {
		if is, _ = isServed(); is {
			return true
		}
		s.dropPlans(func(p *plan) bool { return p.Operation == o.Name })
	}
	return false
}

// recover leaves a service that does not serve to the liveness check, and ends the stage if that fails.
func (s *stage) recover(ctx context.Context) bool {
	if s.goesOn(ctx) && !s.Recovers(ctx) && !s.handleExit(ctx) {
		s.result.HasEnded = true
	}
	return s.goesOn(ctx)
}

// handleExit restarts the nodes that are down, and reports whether there were any. A crash fails the last try at once.
func (s *stage) handleExit(ctx context.Context) bool {
	isDown, isCrash := s.FindExit()
	if !isDown || s.result.HasEnded {
		return isDown
	}
	if isCrash && (len(s.tries) == 0 || !s.reportCrash(ctx, s.tries[len(s.tries)-1])) || !s.Restart(ctx) {
		s.result.HasEnded = true
	}
	clear(s.isWarm)
	return true
}

// reportCrash drops the other outcomes at its request. The neighbors of a worker's request go last, since each may cost a restart too.
func (s *stage) reportCrash(ctx context.Context, t *try) (goesOn bool) {
	s.hasDamage = true
	s.unjudged = slices.DeleteFunc(s.unjudged, func(other *try) bool { return other.window == t.window })
	s.skip(t.plan)
	if t.plan.isLate {
		slices.SortStableFunc(s.queue, func(a, b *plan) int { return countIf(a.isLate) - countIf(b.isLate) })
	}
	s.ExcuseUser(t.user)
	p := t.problem()
	p.IsCrash = true
	return s.submit(ctx, t, p)
}
