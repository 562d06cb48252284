package sweep

import (
	"context"
	"errors"
	"maps"
	"slices"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/runner/race"
	"chaosctl/runner/sweep/rows"
)

// The serial orders of a pair. A is its first step, and B the second. In the empty order, neither is sent.
const (
	firstBefore  = "AB"
	secondBefore = "BA"
	onlyFirst    = "A"
	onlySecond   = "B"
	neither      = ""
)

// pair has the serial orders of two steps, which are the undisturbed runs of their races.
//
// Suppose that pay checks an invoice and then inserts a payment. A serial run shows that the second pay is refused, and that one payment
// is added. It also shows the requests of pay. A race then holds the INSERT while a second pay runs. Both are acknowledged, and there are
// two payments. No serial order leaves that, so the race is a suspect like any other try.
type pair struct {
	history.Pair
	orders map[string]*subject
	// traces has the requests of the step that comes first, by order.
	traces map[string][][]race.Request
	tried  []race.Request
	// waived has the invariants that a serial order breaks too.
	waived []string
	// hasSuspect ends the round of its first holds, whose others would mostly leave the same damage.
	hasSuspect bool
	// sharesThread is set once a hold has kept the second step from any progress, or SQLite has not let the first one wait.
	sharesThread bool
	timing
	errors []history.Race
}

// tryPair runs the races of a round, or only the one that a plan repeats.
func (s *stage) tryPair(ctx context.Context, p *plan, plan race.Plan) {
	s.clearLast()
	window := s.BeginRaces(p.Round)
	pair := s.learnPair(ctx, plan.Pair)
	holds := race.Choose(plan.Holds, pair.traces[firstBefore], pair.traces[pair.orderOfSecond()])
	if p.hold != nil {
		holds = []race.Request{*p.hold}
	} else if s.order != nil {
		holds = each.Without(holds, pair.tried)
	}
	missed := errors.New("no request of the step was held")
	if len(pair.traces[firstBefore]) == 0 {
		missed = errors.New("the step was not acknowledged, or has sent no request")
	}
	for i := 0; i < len(holds); i++ {
		at := holds[i]
		isLeftForLater := pair.hasSuspect && plan.Holds == race.FirstHolds && s.order != nil
		if !s.goesOn(ctx) || i > 0 && (s.Elapsed() > s.Until || isLeftForLater) {
			break
		}
		pair.tried = append(pair.tried, at)
		own := *p
		own.hold = &at
		if s.tryRace(ctx, &own, pair, window) {
			missed = nil
		}
		if pair.sharesThread && p.hold == nil && !slices.Contains(pair.tried, pair.lockstep()) {
			holds = slices.Insert(holds, i+1, pair.lockstep())
		}
		s.review(ctx)
	}
	if missed != nil && p.original != nil {
		s.refute(p.original)
	}
	if len(holds) == 0 && len(pair.tried) > 0 {
		s.result.Tried = each.AppendNew(s.result.Tried, p.target)
	}
	s.err = window.End(ctx, missed)
	if missed == nil || len(pair.traces[firstBefore]) > 0 {
		s.meetNeed(p)
	}
	// Without rows, the next pair needs the invariants that this one has waived.
	needsInvariants := !s.compares(pair.orders[firstBefore]) || pair.orders[firstBefore].isUnseen
	if len(pair.waived) > 0 && needsInvariants && s.order != nil && !s.hasOpenSuspect() {
		s.result.HasEnded = true
	}
}

// lockstep returns the hold for which both steps are sent at once. It has no number.
//
// Suppose that two steps share one connection to Redis, or one thread. While a write of the first is held, the second cannot even read.
// So the first request of both is held instead, until the other step has caught up. They then take turns, and each checks before either writes.
func (p *pair) lockstep() race.Request {
	trace := p.traces[firstBefore][len(p.traces[firstBefore])-1]
	if len(trace) == 0 {
		return race.Request{}
	}
	return trace[0]
}

func (p *pair) orderOfSecond() string {
	if p.Second != p.First || p.IsOtherClient && p.Shared > 0 {
		return secondBefore
	}
	return firstBefore
}

// learnPair runs the first serial orders, and waives the invariants that they break.
//
// Suppose that an invariant demands one post for each title. A post that is sent twice breaks that even if the first has long ended, and
// the description never promised otherwise.
func (s *stage) learnPair(ctx context.Context, of history.Pair) *pair {
	if p := s.pairs[of]; p != nil {
		return p
	}
	p := &pair{Pair: of, orders: map[string]*subject{}, traces: map[string][][]race.Request{}}
	s.pairs[of] = p
	if s.ledger.latest != nil && len(s.ledger.latest.subjects) > 1 { // Another pair may have left a basket that this one should create.
		s.coolUsers(p)
	}
	began := s.Elapsed()
	before := s.evaluateIf(ctx, true)
	s.learnOrder(ctx, p, firstBefore)
	s.learnOrder(ctx, p, p.orderOfSecond())
	p.waived = s.lastinglyBroken(ctx, before, began)
	s.Waive(p.waived, &of)
	return p
}

// learnOrder needs only one run, because the masks of its operations apply. A suspect gets its witnesses.
func (s *stage) learnOrder(ctx context.Context, p *pair, order string) *subject {
	const mostRuns = 3
	if o := p.orders[order]; o != nil {
		return o
	}
	o := &subject{parts: []*subject{s.subjectOf(p.First.Operation), s.subjectOf(p.Second.Operation)}}
	o.Name = p.First.Operation
	o.Steps = 1
	o.isUnseen = o.parts[0].isUnseen || o.parts[1].isUnseen
	o.again = func(ctx context.Context) *run { return s.runSerial(ctx, p, order) }
	p.orders[order] = o
	for sent := 0; len(o.runs) == 0 && sent < mostRuns && s.goesOn(ctx); sent++ {
		if r := o.again(ctx); r != nil {
			r.isReference = true
			o.runs = append(o.runs, r)
		}
	}
	return o
}

// tryRace reports whether its request was held.
func (s *stage) tryRace(ctx context.Context, p *plan, pair *pair, window RaceWindow) bool {
	o := pair.orders[firstBefore]
	if !s.warmUpPair(ctx, pair) {
		return false
	}
	before := s.evaluateIf(ctx, s.isProof(p) && s.compares(o))
	t, hit := s.runRace(ctx, pair, *p.hold, window)
	if t == nil {
		s.handleExit(ctx)
		return false
	}
	t.plan = p
	t.subject = o
	t.window = window.ID()
	t.allowed = each.Filter(slices.Compact([]*subject{o, pair.orders[pair.orderOfSecond()]}), func(o *subject) bool { return len(o.runs) > 0 })
	hasSameStatus := func(other history.Race) bool { return other.ServerError() == t.race.ServerError() }
	if t.race.ServerError() != 0 && !pair.hasSerialError && !slices.ContainsFunc(pair.errors, hasSameStatus) {
		pair.errors = append(pair.errors, *t.race)
	}
	window.Record(history.Races{Last: *t.race, Errors: pair.errors}, *hit)
	s.begin(t)
	t.broken = s.brokenSince(ctx, before, t.began)
	maps.DeleteFunc(t.broken, func(name string, _ Evaluation) bool { return slices.Contains(pair.waived, name) })
	if s.handleExit(ctx) || s.reportBrokenAtOnce(ctx, t) {
		return true
	}
	if s.compares(o) && (t.sawError || len(s.examine(ctx, t, false)) > 0 || o.hasLateWork()) {
		s.allowOtherOrders(ctx, t, pair)
	}
	differences := s.examine(ctx, t, false)
	if len(differences) > 0 || t.sawError && !s.compares(o) {
		s.coolUsers(pair)
	}
	if s.fails(differences) {
		s.repeatIfNew(t, differences)
		s.ExcuseUser(s.user)
		s.user = s.NewUser()
		pair.hasSuspect = true
	}
	s.askInvariants(ctx, t, s.fails(differences))
	return true
}

// allowOtherOrders learns the further orders that may explain a race. A step that has failed may also have done nothing at all, and so may
// one with a status that no serial order gives, such as 202.
func (s *stage) allowOtherOrders(ctx context.Context, t *try, p *pair) {
	isUndone := [2]bool{}
	for i, step := range t.racers {
		isUnusual := !slices.Contains(p.statuses, step.Code)
		isUndone[i] = !step.IsAcknowledged || isUnusual
	}
	isPossible := map[string]bool{secondBefore: !p.IsTwice(), onlySecond: isUndone[0], onlyFirst: isUndone[1], neither: isUndone[0] && isUndone[1]}
	for _, order := range []string{secondBefore, onlySecond, onlyFirst, neither} {
		isNeeded := len(s.examine(ctx, t, false)) > 0 || t.subject.hasLateWork()
		if o := p.orders[order]; isPossible[order] && (o != nil || isNeeded) {
			t.allowed = each.AppendNew(t.allowed, s.learnOrder(ctx, p, order))
		}
	}
	t.allowed = slices.DeleteFunc(t.allowed, func(o *subject) bool { return len(o.runs) == 0 })
}

// examineRace returns the differences from the serial order that explains the most.
func (s *stage) examineRace(ctx context.Context, t *try, hasLate bool) []rows.Difference {
	in := scope{1, hasLate}
	if t.isContested() {
		return each.Map(rows.Tables(s.ledger.within(t.run, in)), func(table string) rows.Difference {
			return rows.Difference{Place: history.Place{Table: table}, How: rows.Extra}
		})
	}
	return s.compare(ctx, t, s.nearestOrder(ctx, t, in), in)
}

func (s *stage) nearestOrder(ctx context.Context, t *try, in scope) *subject {
	distance := func(o *subject) []int {
		differences := s.compare(ctx, t, o, in)
		return []int{len(rows.Damage(differences)), len(differences)}
	}
	return slices.MinFunc(t.allowed, func(a, b *subject) int { return slices.Compare(distance(a), distance(b)) })
}

// isContested reports whether two different requests were both acknowledged, although each serial order refuses one. Both may have passed
// If-Match, for example, so that one edit is lost without a trace in the rows.
func (t *try) isContested() bool {
	if t.race == nil || t.sawError || t.isSameRequest || len(t.allowed) < 2 {
		return false
	}
	return !slices.ContainsFunc(t.allowed, func(o *subject) bool {
		return slices.ContainsFunc(o.runs, func(r *run) bool {
			return r.racers[0].IsAcknowledged && r.racers[1].IsAcknowledged || r.racers[0].Began == 0 || r.racers[1].Began == 0
		})
	})
}
