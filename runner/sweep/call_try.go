package sweep

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/sweep/rows"
)

const (
	// chainTime bounds the tries that share a call, because its client has a timeout.
	chainTime = 700 * time.Millisecond
	// mostMisses is the number of calls at which a fault may miss its request because the call has gone wrong for another reason.
	mostMisses = 3
	// valueRuns are the references that a wrong value needs. With fewer, one that is drawn from a few may look like a constant.
	valueRuns = 6
	// longestLease outlasts the time after which common queues give the job of a silent worker to another one.
	longestLease = 70 * time.Second
	// refused is the difference of a call that has left nothing, and cannot be repeated.
	refused rows.How = "is refused"
)

// callTry is the part of a try that only a call has.
type callTry struct {
	// wasDone is set if the failed attempt has done all its work, so that only the retry of the gate can have done more.
	wasDone bool
	// wasHeld is set if the tests have waited while it aged, and differs if it has had any difference at once.
	wasHeld      bool
	isOnUsedData bool
	differs      bool
	// outage is a later call that has got only server errors after it.
	outage *run
	// delay is how much longer than usual the call has taken, and hasUsedUpID is set if it has repeated an insert.
	delay       time.Duration
	hasUsedUpID bool
	// isSwallowed is set if the application has gone on without the request.
	isSwallowed bool
}

// mayAwaitLease reports whether a fault hits a worker at its queue, which may then keep the job until its lease ends.
func (p *plan) mayAwaitLease() bool { return p.at.Context != "" && p.at.IsOfWorker && p.at.IsAtQueue }

func (s *stage) awaitsLease(ctx context.Context, t *try, age time.Duration) bool {
	return t.plan.mayAwaitLease() && age < s.Limit+longestLease && s.fails(s.examine(ctx, t, true))
}

// tryCall runs a plan at the present call.
func (s *calls) tryCall(ctx context.Context, p *plan) {
	c := s.present
	earlier, runs := len(s.tries), s.runs
	c.isAnswered = true
	s.pass.hasAdvanced = true
	if p.mustHold && len(c.variant.Late) > 0 {
		s.awaitEarlierWork(ctx)
		s.idle(ctx, s.Limit, func() bool {
			return !slices.ContainsFunc(s.unjudged, func(t *try) bool { return s.Elapsed()-t.ended < s.Limit && s.fails(s.examine(ctx, t, true)) })
		})
	}
	if plan, isRace := p.race(); isRace {
		s.raceCall(ctx, p, plan)
		if s.runs > runs {
			s.noteLoud(p)
		}
	} else {
		s.try(ctx, p)
	}
	c.isAnswered = c.isAnswered && s.runs > runs
	if len(s.tries) == earlier {
		return
	}
	t := s.tries[len(s.tries)-1]
	t.isOnUsedData = s.passes > 1
	s.pass.tries = append(s.pass.tries, t)
	if !c.isAnswered {
		return
	}
	if t.retries == 0 && !c.isAcknowledged && t.race == nil && s.goesOn(ctx) { // A crash has ended the try.
		s.retry(ctx, t.run)
	}
	s.measure(t)
	if t.wasDone || !c.isAcknowledged || p.isLate || t.differs {
		s.noteLoud(p)
	}
	if s.isProof(p) && (p.mustHold || c.entry.IsOvertaken || s.order == nil || !t.isAcknowledged() && t.race == nil) {
		s.hold(ctx, t)
	}
	s.isSpent = s.isSpent || !c.isAcknowledged && c.response.IsServerError() && t.isRefused()
}

func (s *calls) noteLoud(p *plan) {
	s.pass.isLoud = true
	if p.original == nil {
		s.pass.lastLoud = s.Elapsed()
	}
}

// hold keeps the tests waiting until a proof has been repaired or judged. A repair could otherwise find its rows gone.
func (s *calls) hold(ctx context.Context, t *try) {
	t.wasHeld = true
	for s.goesOn(ctx) && slices.Contains(s.unjudged, t) && s.fails(s.examine(ctx, t, true)) {
		s.pass.wasSlow = true
		s.idle(ctx, 2*pollInterval, nil)
		s.handleExit(ctx)
		s.review(ctx)
	}
	if slices.Contains(s.unjudged, t) && s.goesOn(ctx) { // It has been repaired, and what the tests do next is not its fault.
		s.judge(ctx, t)
	}
}

// awaitEarlierWork lets the workers finish the earlier calls, so that a fault at one of their requests hits the job of its own try.
func (s *calls) awaitEarlierWork(ctx context.Context) {
	s.idle(ctx, s.quietTime(), func() bool {
		return !slices.ContainsFunc(s.recent, func(r *run) bool {
			return r.call.isUndisturbed && r.call.isAcknowledged && s.Elapsed()-r.ended < s.quietTime() && r.call.subject.recorded != nil && s.lacksLateWork(r)
		})
	})
}

// awaitHit follows the only attempt under a fault. Work that is sometimes done before the response may also come after it.
func (s *calls) awaitHit(ctx context.Context, t *try, active Injection) {
	if s.pass.isAstray || s.pass.isLoud || s.passes > 1 {
		t.allowed = s.alike(t.call)
	}
	v := t.call.variant
	if t.isAcknowledged() && (t.plan.isLate || len(v.Late) > 0 && v.Lag < mostCredit) {
		s.watch(ctx, t.run, max(mostCredit, v.Waited), func() bool { return active.HasHit() || wait.IsClosed(active.Healed()) })
	}
}

// missesByChance puts a plan back if its call has failed before the request.
func (s *calls) missesByChance(ctx context.Context, t *try) bool {
	if t.isAcknowledged() {
		return false
	}
	if t.call.response.IsServerError() {
		s.retry(ctx, t.run)
	}
	if !t.call.isAcknowledged {
		s.noteUnusual(t.run, t.subject)
		s.noteLoud(t.plan)
	}
	t.plan.misses++
	if t.plan.misses < mostMisses {
		s.requeue(t.plan)
	} else if t.plan.original != nil {
		s.refute(t.plan.original)
	}
	return true
}

func (s *calls) requeue(p *plan) {
	if p.isOfTrial {
		return
	}
	s.queue = append(s.queue, p)
	if s.order != nil {
		slices.SortStableFunc(s.queue, s.order.compare)
	}
}

// requeueChain gives each try of a call that has failed for good a call of its own. Any of them may have left a lock.
func (s *calls) requeueChain(c *call) {
	for _, p := range c.chain {
		p.isAlone = true
		s.requeue(p)
	}
}

// retryCall repeats a failed call, because its test needs a response. If the attempt has left no trace, the next plan does that.
func (s *calls) retryCall(ctx context.Context, t *try) {
	c, o := t.call, t.subject
	isDelivered := func(q Request) bool {
		isRefused := q.isLike(t.plan.at.Request) && t.plan.mayLeaveNoTrace
		return q.isChange() && !isRefused && (q.IsUnseen || !s.ComparesRows)
	}
	hasHiddenWork := slices.ContainsFunc(s.promptTrace(t.began), isDelivered)
	if s.compares(o) {
		t.first = s.partialWorkOf(ctx, t)
	}
	hasNoRows := !s.compares(o) || s.ledger.baseline(o, scope{steps: 1}).IsEmpty()
	t.wasDone = !c.HasKey && s.isDone(t) || hasHiddenWork && hasNoRows && (!c.HasKey || !s.compares(o))
	if status := t.last().Code; status >= http.StatusBadRequest && status < http.StatusInternalServerError && !t.plan.at.IsHTTP {
		s.note("a failure of %s gets status %d, as if the client had made a mistake", t.plan.at.From+" → "+t.plan.at.To+": "+t.plan.at.Name, status)
	}
	mayChain := !s.isProof(t.plan) && !t.plan.isAlone && !t.plan.isOfTrial && s.Elapsed()-c.began < chainTime
	if mayChain && len(t.first.written) == 0 && !hasHiddenWork && !EndsCaller(t.plan.Fault) {
		c.chain = append(c.chain, t.plan)
		c.isAnswered = s.choose() == nil
		if !c.isAnswered {
			s.recent = slices.DeleteFunc(s.recent, func(r *run) bool { return r == t.run }) // The next attempt gets what follows.
			return
		}
		c.chain = c.chain[:len(c.chain)-1]
	}
	stored := len(t.changes)
	s.retryTry(ctx, t)
	switch {
	case t.wasDone && c.response.IsServerError():
		s.note("%s gets a server error if it is repeated after it has done its work", c.Route)
	case t.wasDone && slices.ContainsFunc(t.changes[stored:], rows.Change.AddsUp) && len(s.ledger.baseline(o, scope{steps: 1}).Compare(s.ledger.within(t.run, scope{steps: 1}))) > 0:
		s.note("%s stores its rows again if it is repeated after an error: it needs a key for idempotency", c.Route)
	}
}

func (s *calls) note(format string, args ...any) {
	const most = 20
	if len(s.found.Notes) < most {
		s.found.Notes = each.AppendNew(s.found.Notes, fmt.Sprintf(format, args...))
	}
}

// isRefused reports whether a call has left none of its work, and its retry has failed too. A client whose login or token has been used up
// gets a new one, which the gate cannot do.
func (t *try) isRefused() bool {
	const tokenExpired = 419
	if t.call == nil || t.outage != nil {
		return t.outage != nil
	}
	needsLogin := slices.Contains([]int{http.StatusUnauthorized, http.StatusForbidden, tokenExpired}, t.last().Code)
	return t.retries > 0 && !t.isAcknowledged() && !t.wasDone && len(t.first.written) == 0 && t.call.response.Shape.HasError && !needsLogin
}

// outlastErrors repeats an undisturbed call that has got a server error after a fault. If that lasts, and the last try has left nothing
// to explain it, then that try has broken the service.
func (s *calls) outlastErrors(ctx context.Context, r *run) {
	last := s.tries[len(s.tries)-1]
	isGuilty := !s.pass.isLoud && slices.Contains(s.pass.tries, last) && slices.Contains(s.unjudged, last)
	end := s.Elapsed() + s.Limit*time.Duration(countIf(isGuilty))
	for s.retry(ctx, r); r.call.response.IsServerError() && s.Elapsed() < end && !s.handleExit(ctx) && wait.Sleep(ctx, maxPause); {
		s.retry(ctx, r)
	}
	r.call.isUndisturbed = false
	if isGuilty && s.Elapsed() >= end && r.call.response.IsServerError() {
		last.outage = r
		last.wasHeld = true
		s.isSpent = true
	}
}

// isPremature runs a proof again if its damage may have another cause: the later calls of its test, a value that varies by chance, a
// worker whose recount has also covered another call, or used data that has led the call into another branch.
func (s *calls) isPremature(t *try) bool {
	damage := t.verdict.damage
	if len(damage) == 0 || !s.isProof(t.plan) {
		return false
	}
	isOnly := func(action rows.Action) bool {
		return !slices.ContainsFunc(damage, func(d rows.Difference) bool { return d.Action != action || d.Column == "" })
	}
	isAmount := func(d rows.Difference) bool { return d.Surplus != 0 }
	o := t.call.subject
	drawsValues := t.call.Form != t.call.entry.Form && !slices.ContainsFunc(damage, func(d rows.Difference) bool { return d.Column == "" })
	lacksRuns := (isOnly(rows.Insert) || drawsValues) && len(o.runs) < valueRuns
	if lacksRuns {
		o.Wanted = valueRuns
	}
	mayBeRecount := isOnly(rows.Update) && slices.ContainsFunc(damage, isAmount) && t.call.variant.makes(Change{Change: rows.Change{Table: damage[0].Table}})
	needsHold := t.isOvertaken && !t.wasHeld || mayBeRecount && !t.plan.mustHold
	isNewKind := func(c rows.Change) bool {
		return !c.IsLate && !slices.ContainsFunc(o.Kinds, func(k rows.Kind) bool { return k.Table == c.Table && k.Action == c.Action() })
	}
	mayBeOtherBranch := t.isOnUsedData && slices.ContainsFunc(s.ledger.within(t.run, scope{1, true}), isNewKind)
	if mayBeOtherBranch && o.twice != nil {
		serial := o.twice.orders[firstBefore]
		serial.runs = serial.runs[:min(1, len(serial.runs))]
	}
	if lacksRuns || needsHold || mayBeOtherBranch {
		again := *t.plan
		again.needsNewData = again.needsNewData || mayBeOtherBranch
		again.mustHold = again.mustHold || needsHold
		s.requeue(&again)
	}
	return lacksRuns || needsHold || mayBeOtherBranch
}

// callEvidence adds the statuses to a problem. The damage that only suites have had names for keeps those, because known entries use them.
func (s *calls) callEvidence(t *try, p *Problem) {
	p.Operations = nil
	p.Call = new(t.summary())
	switch {
	case p.Effect == nil:
		return
	case slices.ContainsFunc(t.verdict.damage, func(d rows.Difference) bool { return d.How == refused }):
		p.Call.Result = history.CallRefused
	case p.Duplicate != nil:
		p.Call.Result = history.CallDuplicated
		p.Call.Difference = fmt.Sprintf("%d objects with %s", p.Duplicate.Found, p.Duplicate.Route)
	case t.race != nil && len(p.Effect.Places(history.PartTwice)) > 0 && p.Effect.IsAcknowledged:
		p.Call.Result = history.CallRaced
		p.Call.Difference = fmt.Sprint("twice the change in ", p.Effect.Places(history.PartTwice))
	default:
		return
	}
	p.Call.IsProven = true
	p.Effect, p.Duplicate = nil, nil
}

func (t *try) summary() history.CallTry {
	r := t.run
	if t.outage != nil {
		r = t.outage
	}
	statusOf := func(op history.Operation) int {
		if op.Code == 0 {
			return history.NoResponse
		}
		return op.Code
	}
	summary := history.CallTry{Window: t.window, Route: r.call.Route, Status: statusOf(r.attempts[0]), Result: history.CallClean}
	if len(r.attempts) > 1 {
		summary.Retry = statusOf(r.last())
	}
	switch {
	case len(t.verdict.damage) > 0:
		summary.Result = history.CallDeviant
	case t.wasDone:
		summary.Result = history.CallExcused
	}
	return summary
}
