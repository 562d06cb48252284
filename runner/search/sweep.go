package search

import (
	"cmp"
	"slices"
	"time"

	"chaosctl/faults/commit"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/failure"
	"chaosctl/metrics/history"
	"chaosctl/runner/cycle"
	"chaosctl/runner/schedule"
	"chaosctl/runner/sweep"
)

const (
	// sweepShare divides the time of a search that has only one cluster, and cycleShare the cycles of one that has a number of them.
	sweepShare = 2
	cycleShare = 4
	// leastSweep is the time for which a further start of a cluster is worth it.
	leastSweep = 3 * time.Second
	// longestSweep bounds one cycle.
	longestSweep = 2 * time.Minute
)

// Sweep writes the cycles that give each request of each operation each cheap outcome. Such a cycle learns the requests by itself, and
// runs until its rounds or its time are used up. A further one takes the rest, as after a failure that has broken the cluster.
type Sweep struct {
	*service
	order sweep.Order
	// kills are the outcomes of the extra cycle. They are nil once that has begun.
	kills []sweep.Outcome

	// hasCalls is set if its subjects are the calls of tests. recording then has what the last cycle has learned about them.
	hasCalls  bool
	recording []byte
	suite     *history.Suite

	running int // It is the number of the cycle that has no record yet, or 0.
	cycles  int
	spent   time.Duration
	start   time.Duration
	isOver  bool
}

// Sweep returns the sweep of the search. It has no cycles unless one operation can run alone, and there may be requests between roles
// or commits of SQLite.
func (g *Generator) Sweep() *Sweep {
	w := &Sweep{service: g.service, order: sweep.Order{Roles: map[string]sweep.Role{}}}
	for _, t := range g.tacticsFor(fault.OnRequest, fault.OnHTTPRequest, fault.OnFallibleRequest, fault.OnCaller, fault.OnCommit, fault.OnPair) {
		kills := sweep.EndsCaller(t.variants[0])
		if t.target == fault.OnCaller && !kills || t.kind == commit.KillName && slices.Contains(g.Without, "kill") {
			continue
		}
		for i, f := range t.variants {
			outcome := sweep.Outcome{Name: t.nameWithout("request"), Text: f.Brief(), Target: t.target, IsMinor: i > 0}
			w.order.Outcomes = append(w.order.Outcomes, outcome)
			if kills {
				w.kills = append(w.kills, outcome)
			}
		}
	}
	if len(g.Roles) == 0 {
		w.order.Roles[history.OnlyRole] = sweep.Role{Selector: "all"}
	}
	for _, role := range g.Roles {
		w.order.Roles[role.Name] = sweep.Role{Name: role.Name, Selector: g.cluster.selector(g.cluster.canonical(role.Name))}
	}
	for _, k := range g.Known {
		if k.Request != "" && k.Request != failure.AnyRequest {
			w.order.ProvesEach = each.AppendNew(w.order.ProvesEach, k.Operation)
		}
	}
	mayHaveRequests := g.Roles.AreDifferent() || g.IsApplication && len(g.tacticsFor(fault.OnCommit)) > 0
	w.isOver = !g.Surveys || g.IsRestless || g.Replayed != nil || !mayHaveRequests || len(w.order.Outcomes) == 0
	return w
}

// SweepOfCalls returns the sweep of the calls of tests.
func (g *Generator) SweepOfCalls(repeatsTests bool) *Sweep {
	w := g.Sweep()
	w.hasCalls = true
	w.kills = nil
	w.isOver = false
	w.order.RepeatsTests = repeatsTests
	return w
}

// Recording returns what the next cycle of a sweep of calls gets from the earlier ones.
func (w *Sweep) Recording() []byte { return w.recording }

// Suite returns the last result of a sweep of calls. It is nil until its first cycle has ended.
func (w *Sweep) Suite() *history.Suite { return w.suite }

// Next returns the cycle with a number, given the remaining time of the search. Without a cluster of its own, the sweep first gets half
// of the time. It goes on once the verdict has its tests, whenever the other cycles have caught up. A failed campaign has its verdict.
func (w *Sweep) Next(number int, remaining time.Duration, hasOwnCluster bool) (_ Cycle, _ sweep.Order, ok bool) {
	limit := remaining
	isVerdictWaiting := len(w.table.guarantees) < 2 || slices.ContainsFunc(w.table.guarantees, func(t *target) bool { return t.urgency() == forVerdict })
	if w.running > 0 && hasOwnCluster && !isVerdictWaiting && remaining < w.For-w.For/cycleShare {
		return w.nextOfKills(remaining / sweepShare)
	}
	if !hasOwnCluster && !w.hasFailed {
		limit = w.For/sweepShare - w.spent
		if limit < w.start+leastSweep && !isVerdictWaiting && w.spent*sweepShare < w.For-remaining {
			limit = remaining / sweepShare
		}
	}
	hasCycles := w.Cycles == 0 || w.hasCalls && w.Calls == OnlyCalls || w.cycles < max(1, w.Cycles/cycleShare)
	if w.isOver || w.running > 0 || w.cycles > 0 && (!hasCycles || min(limit, remaining) < w.start+leastSweep) {
		return Cycle{}, sweep.Order{}, false
	}
	w.running = number
	w.cycles++
	return w.cycleFor(limit - w.start), w.order, true
}

// nextOfKills lets a further cluster take the kills of a sweep that is still running after a quarter of the time, from
// the last one on.
func (w *Sweep) nextOfKills(limit time.Duration) (_ Cycle, _ sweep.Order, ok bool) {
	if len(w.kills) == 0 || !w.Elastic || limit < w.speed.setUp+leastSweep {
		return Cycle{}, sweep.Order{}, false
	}
	order := w.order
	order.Outcomes, w.kills = w.kills, nil
	order.IsExtra = true
	return w.cycleFor(limit), order, true
}

func (w *Sweep) cycleFor(limit time.Duration) Cycle {
	options := schedule.Options{Workload: w.generalWorkload(), Burst: 1}
	switch {
	case w.hasCalls:
		options.Workload = history.Calls
	case w.FitsClients:
		options.Clients = 1
	}
	if !w.hasCalls {
		limit = min(limit, longestSweep)
	}
	return Cycle{Schedule: formatRound(nil) + " " + options.String(), Limit: limit}
}

// Learn takes each record of the campaign, also a stored one, and reports whether it belongs to the sweep.
func (w *Sweep) Learn(r metrics.Record) bool {
	isOwn := r.Cycle == w.running
	if r.Purpose != "" || !isOwn && (r.Sweep == nil && r.Suite == nil || w.hasCalls != (r.Suite != nil)) {
		return false
	}
	w.hasFailed = w.hasFailed || r.Verdict == metrics.Fail && !metrics.HasOnlyKnownFailures(r)
	earlier := len(w.order.Done)
	ran, _ := schedule.Parse(w.Kinds, r.FaultSpec) // A stored record may have the fault of a missing plug-in.
	for position, round := range ran.Rounds {
		if len(round.Faults) == 0 {
			continue
		}
		own := sweep.Round{Operation: round.Operation(), Fault: round.Faults[0]}
		if !w.hasCalls { // The recording knows better, and a resumed campaign has none.
			w.order.Done = each.AppendNew(w.order.Done, own.ID())
		}
		isSuspect := func(s metrics.Symptom) bool {
			return len(s.Suspects) == 1 && r.FaultWindows[s.Suspects[0]].ID == cycle.WindowID(r.Cycle, position)
		}
		if slices.ContainsFunc(r.Symptoms, isSuspect) && !metrics.HasOnlyKnownFailures(r) {
			w.order.Guilty = each.AppendNew(w.order.Guilty, own.Aim())
		}
	}
	if r.Sweep != nil && (r.Sweep.TryOf > 0 || r.Sweep.IsExtra) {
		return true
	}
	if isOwn {
		w.running = 0
		w.spent += time.Duration(r.DurationMS * float64(time.Millisecond))
		w.start = time.Duration((r.StagesMS["start"] + r.StagesMS["warmup"]) * float64(time.Millisecond))
	}
	hasAdvanced := len(w.order.Done) > earlier
	if w.hasCalls {
		w.suite = cmp.Or(r.Suite, &history.Suite{})
		w.recording = r.Profile.TakeRecording()
		hasAdvanced = w.recording != nil
	}
	w.isOver = w.isOver || r.Sweep != nil && r.Sweep.Left == 0 && !r.Interrupted || isOwn && !hasAdvanced
	return true
}

// IsSweeping reports whether a cycle of the sweep is running, or the first one is still to come.
func (w *Sweep) IsSweeping() bool {
	return w.running > 0 || !w.isOver && (w.cycles == 0 || w.hasCalls && w.Calls == OnlyCalls)
}

// OtherCycles returns how many cycles a cluster beside the sweep gets at once. Two save a start, as long as the verdict waits for them.
func (w *Sweep) OtherCycles() int {
	if w.hasFailed {
		return 1
	}
	return 2
}
