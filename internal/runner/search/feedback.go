package search

import (
	"cmp"
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/input/faultexpr"
	"chaosctl/internal/metrics/profile"
	"chaosctl/internal/runner/cycle"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// timeoutsPerAllowance gives the first estimate for the timeout after a silent fault.
const timeoutsPerAllowance = 15

// booking is the time that a move is expected to take. Its target pays that at once, so that other clusters get other targets.
type booking struct {
	target   *target
	position int // of its first fault in the schedule
	estimate time.Duration
	planned  time.Duration // the estimate, shortened by experience
	cost     time.Duration
}

// book charges a share of the time of a move: all of it with 1, half of it with 2.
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

// markQueued lets the activity of a cycle pay only at its end. Otherwise it would get no other cluster while the cycle waits.
func (c *Cycle) markQueued() {
	c.isQueued = true
	for _, b := range c.moves {
		b.target.activity().spent -= b.cost
	}
}

// Cancel gives the targets of a cycle their tries and their time back.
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

// Learn replaces the estimates of a cycle with its measured time, and returns the names of the targets that it has tried.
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
		hasHit := r.Control || window != nil && hasHitPlace(*window)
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
	if last := reached[len(reached)-1].target; last.aim.request != "" && r.Verdict == metrics.Fail {
		g.sweep.postpone(last)
	}
	return tried
}

// observe takes the measurements and the profile of a record, and the load of its cycle if that was heavy.
func (g *Generator) observe(r metrics.Record, load setup, isSurvey bool) {
	g.speed.add(r)
	hasSurvey := r.Profile != nil && r.Profile.Survey != nil
	opens := !g.hasTargets && (isSurvey || hasSurvey)
	if opens && hasSurvey {
		g.applySurvey(r.Profile.Survey)
		g.firstTries = g.findFirstTries(r.Profile)
	}
	if opens {
		g.addTargets()
	}
	if !g.hasTargets { // a regression test has ended before the survey
		return
	}
	g.places.add(r.Profile, load)
	g.outages.add(r)
	if opens && hasSurvey {
		g.sweep.add(r)
	}
}

// hasHitPlace is false for a fault that has only made its callers connect again.
func hasHitPlace(w history.FaultWindow) bool {
	hits, aimsAtRequest := w.Facts[history.RequestsHit]
	return w.Effective && (!aimsAtRequest || hits > 0)
}

// wasReached is false if the chain has ended before the move. The first one pays for a cluster that did not start.
func (b booking) wasReached(r metrics.Record) bool {
	return b.position == 0 || windowAt(r, b.position) != nil
}

// Recall takes the record of an earlier run of the campaign into account.
func (g *Generator) Recall(r metrics.Record) {
	g.observe(r, g.heavyLoadOf(r), false)
	g.repeats.add("", r)
	for _, name := range r.Targets.Tried {
		t := cmp.Or(g.sweep.untried(name), g.table.byName[name])
		if t != nil && t.name == name {
			t.tries++
			t.hits++
			t.charge(g.speed.recovery())
		}
	}
}

// heavyLoadOf returns about the load of a stored cycle, unless that was light.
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
