package search

import (
	"cmp"
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/input/faultexpr"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/cycle"
)

// timeoutsPerAllowance estimates a service's timeout after a silent fault: the allowance of the cycle, divided by this number.
const timeoutsPerAllowance = 15

// booking is the time that a move is expected to take. The target is charged before the cycle runs, so that clusters that are planned
// meanwhile get other targets.
type booking struct {
	target   *target
	position int           // of its first fault in the schedule
	estimate time.Duration // on the clock
	planned  time.Duration // the estimate, less the part that the last try of its branch did not need
	cost     time.Duration // charged to the target
}

// book counts a move as a pending try, and charges its estimated time, divided by share, to its target. The nth try of a target costs
// n times as much as the first, unless the target draws new parameters each time.
func book(m *move, share time.Duration) booking {
	t := m.target
	work := m.speed.unit()/2 + m.speed.burstTime(m.options.Burst) + m.options.CrashPoints
	wait := max(cmp.Or(m.expected, m.length()), m.options.Load) + m.options.Allowance/timeoutsPerAllowance
	switch {
	case t.isSolo:
		work = m.expected
		wait = 0
	case m.restartsNode():
		work += m.speed.restart()
	}
	work /= share
	wait /= share
	b := booking{target: t, estimate: work + wait}
	b.cost = b.estimate
	if m.Elastic {
		b.cost = work + scale(wait, m.tuning.WaitCost)
	}
	needed := 1 - t.path[1].saving
	b.planned = scale(b.estimate, needed)
	t.tries++
	t.pending++
	if !t.isDrawn {
		b.cost *= time.Duration(t.tries) // each try makes another one less promising
	}
	t.charge(b.cost)
	return b
}

// markQueued takes the cost of a cycle off its activity until the cycle has run. The cycle waits behind others on its cluster, and the
// activity should be able to get another cluster meanwhile. The branches below the activity stay charged.
func (c *Cycle) markQueued() {
	c.isQueued = true
	for _, b := range c.moves {
		b.target.activity().spent -= b.cost
	}
}

// Cancel undoes the bookings of a cycle: its targets get their tries and their time back.
func (c Cycle) Cancel() {
	for _, b := range c.moves {
		b.target.tries--
		b.target.pending--
		b.target.charge(-b.cost)
		if c.isQueued {
			b.target.activity().spent += b.cost
		}
	}
}

func scale(d time.Duration, factor float64) time.Duration { return time.Duration(factor * float64(d)) }

// Learn takes the record of a cycle, and returns the names of the targets that its faults have hit.
//
// It adds the targets that the record's profile reveals. It then cancels the bookings of the cycle, and charges again each move that
// the cycle has reached, scaled by the measured time. A miss costs Tuning.WasteFactor times as much, and so does each move of a cycle
// that has only repeated a failure.
func (g *Generator) Learn(c Cycle, r metrics.Record) (tried []string) {
	g.observe(r, c.load, c.Observes == profile.Operations)
	g.outages.addBacklog(c.moves[0].target, r)
	if c.Observes == profile.Functions && r.Profile != nil && len(r.Profile.Gaps) > 0 {
		addIntensiveKinds(g.service, func(k *kind) bool { return suits(k.Kind, fault.OnFunction) })
	}
	isRepeat := g.repeats.add(c.moves[0].target.workload, r)
	reached := slices.DeleteFunc(slices.Clone(c.moves), func(b booking) bool { return !b.wasReached(r) })
	var estimate time.Duration
	for _, b := range reached {
		estimate += b.estimate
	}
	slowdown := r.DurationMS / metrics.Milliseconds(max(estimate, time.Millisecond))
	c.Cancel()
	for _, b := range reached {
		t := b.target
		t.tries++
		window := windowAt(r, b.position)
		hadEffect := window != nil && hasHitPlace(*window)
		hasHit := r.Control || hadEffect // a control has no fault that could miss
		if t.needsPass && r.Verdict != metrics.Pass {
			hasHit = false
		}
		cost := scale(b.cost, slowdown)
		if isRepeat || !hasHit {
			cost = scale(cost, g.tuning.WasteFactor)
		}
		t.charge(cost)
		t.path[1].saving = max(0, 1-slowdown)
		if hasHit {
			t.hits++
		}
		for _, name := range t.names() {
			if hasHit && !slices.Contains(tried, name) {
				tried = append(tried, name)
			}
		}
	}
	g.hasFailed = g.hasFailed || r.Verdict == metrics.Fail && !metrics.HasOnlyKnownFailures(r)
	return tried
}

// observe updates the measured times from a record, and adds the targets that its profile reveals. The record of the survey also fills
// the table for the first time. The argument load is the setup of the cycle if its load was heavy, and zero otherwise.
func (g *Generator) observe(r metrics.Record, load setup, isSurvey bool) {
	g.speed.add(r)
	hasSurvey := r.Profile != nil && r.Profile.Survey != nil
	endsSurvey := isSurvey || hasSurvey // a survey that has failed may have no result
	opens := !g.hasTargets && endsSurvey
	if opens && hasSurvey {
		g.applySurvey(r.Profile.Survey)
		g.isOfOperation = g.findCaused(r.Profile)
	}
	if opens {
		g.addTargets()
	}
	if !g.hasTargets { // a regression test has ended before the survey
		return
	}
	g.places.requests.addRecoveries(r)
	g.places.add(r.Profile, load)
	g.outages.add(r)
	if opens && hasSurvey && slices.ContainsFunc(r.Profile.Requests, g.canHit) {
		r.Profile.Survey.SweepMS = int64(r.DurationMS)
	}
}

func (s *service) canHit(request profile.Request) bool {
	r, isTarget := s.canonicalRequest(request)
	p := requestPlace{Request: r}
	return isTarget && (len(p.tactics(s, p.quickTypes()...)) > 0 || r.Errors != "" && len(s.tacticsFor(fault.OnFallibleRequest)) > 0)
}

// hasHitPlace reports whether a fault had an effect. A fault that aims at a request must have hit one: it is not enough that its
// callers had to reconnect.
func hasHitPlace(w history.FaultWindow) bool {
	hits, aimsAtRequest := w.Facts[history.RequestsHit]
	missedRequest := aimsAtRequest && hits <= 0
	return w.Effective && !missedRequest
}

// wasReached reports whether the cycle got as far as the move. The first move always counts, so it pays for a cluster that did not
// start.
func (b booking) wasReached(r metrics.Record) bool {
	return b.position == 0 || windowAt(r, b.position) != nil
}

// Recall takes a record for which the generator has no booking, such as one from before a resume. Its tried targets count as hit.
func (g *Generator) Recall(r metrics.Record) {
	g.observe(r, g.heavyLoadOf(r), false)
	g.repeats.add("", r)
	for _, name := range r.Targets.Tried {
		t := g.table.byName[name]
		if t != nil && t.name == name {
			t.tries++
			t.hits++
			t.charge(g.speed.recovery())
		}
	}
}

// heavyLoadOf estimates the setup of a stored cycle from its number of acknowledged operations. It returns zero for a light load.
func (g *Generator) heavyLoadOf(r metrics.Record) setup {
	if r.OK < g.tuning.HeavyBurst/2 {
		return setup{}
	}
	burst := g.limitBurst(max(r.OK, g.tuning.HeavyBurst))
	if g.LargeWorkload != "" && faultexpr.Split(r.FaultSpec).Settings().Param("workload") == g.LargeWorkload {
		return largeValues(g.service, burst)
	}
	return setup{burst: burst}
}

// windowAt returns the window of a fault of the schedule, or nil if the cycle has not reached it.
func windowAt(r metrics.Record, position int) *history.FaultWindow {
	id := cycle.WindowID(r.Cycle, position)
	for i := range r.FaultWindows {
		if r.FaultWindows[i].ID == id {
			return &r.FaultWindows[i]
		}
	}
	return nil
}
