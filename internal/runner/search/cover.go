package search

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/metrics/profile"
	"chaosctl/internal/sys/filecall"
)

const (
	// A covering cluster is short, so that the other strategies get their turns soon, and the next one can use what they have seen. For a
	// slow service, it lasts some recoveries, because its start takes one too.
	coverTime       = 15 * time.Second
	coverRecoveries = 4
	// checkTime is about what the checks after a round take.
	checkTime = 500 * time.Millisecond
	maxRounds = 4
)

// cover writes a cluster that tries the least tried targets of a group. Each has its own round, which begins once the service serves
// again. A cycle has one tactic, so that one which always fails hides no other.
func (c *coverage) cover(group targetGroup, turn int) (cycles []Cycle, cost time.Duration) {
	random := rand.New(rand.NewPCG(c.seed, 1<<63+uint64(group)<<32+uint64(turn)))
	targets := c.targets.in(group)
	if len(targets) == 0 {
		return nil, 0
	}
	tries := map[*target]int{} // on this cluster
	budget := max(coverTime, coverRecoveries*c.speed.recovery())
	for cost < budget && len(cycles) < MaxCycles {
		batch := c.leastTried(random, targets)
		if tries[batch[0]] > turn { // a small group must not keep the others from their first tries
			break
		}
		for _, t := range batch {
			tries[t]++
			t.tries++
			t.place.tries++
		}
		w := &coverCycle{coverage: c, Rand: random, isOnNewCluster: len(cycles) == 0}
		cycles = append(cycles, w.write(batch))
		cost += w.cost
	}
	// Each pass over all targets makes another one less promising.
	passes := slices.MinFunc(targets, func(a, b *target) int { return cmp.Compare(a.tries, b.tries) }).tries
	return cycles, cost * time.Duration(1+passes)
}

// leastTried returns the targets of a cycle. Each target gets about the same time, so that quick ones are repeated more often.
// Among untried ones, every place gets a try before any gets its second one.
func (c *coverage) leastTried(random *rand.Rand, targets []*target) []*target {
	lots := map[*place]int{}
	for _, t := range targets {
		lots[t.place] = random.Int()
	}
	spent := map[*target]time.Duration{}
	for _, t := range targets {
		spent[t] = time.Duration((float64(t.tries) + c.penalty(t)) * float64(c.costOfTry(t)))
		if t.tactic.isSilent() {
			spent[t] += time.Duration(t.tries) * silenceCost
		}
		if t.endsInKnown {
			spent[t] = time.Duration(float64(spent[t]) / leastShare)
		}
	}
	need := func(a, b *target) int {
		return cmp.Or(cmp.Compare(spent[a], spent[b]), cmp.Compare(a.place.tries, b.place.tries))
	}
	sorted := slices.SortedStableFunc(slices.Values(targets), func(a, b *target) int {
		return cmp.Or(need(a, b), cmp.Compare(a.place.rank, b.place.rank), cmp.Compare(lots[a.place], lots[b.place]))
	})
	var batch []*target
	var cost time.Duration
	for _, t := range sorted {
		if need(t, sorted[0]) > 0 || len(batch) == maxRounds || cost > coverTime {
			break
		}
		if t.tactic == sorted[0].tactic && (t.place.group != roleTargets || t.place.rank == sorted[0].place.rank) {
			batch = append(batch, t)
			cost += c.costOfTry(t)
		}
	}
	return batch
}

// penalty lets a target wait if others probably leave the same state. It counts as a part of a try.
func (c *coverage) penalty(t *target) (tries float64) {
	const (
		secondChoice = 0.5
		sameCode     = 0.4
		sameFiles    = 0.1
	)
	step := t.place.step
	if step.Call == "" {
		return 0
	}
	underLoad := func(call string) *place {
		return c.targets.steps[profile.Place{Role: step.Role, Phase: profile.Load, Call: call, File: step.File}]
	}
	tries = secondChoice * float64(t.place.misses) // the step may need more than its round provides
	if !slices.Contains(t.tactic.bestAt, step.Call) {
		tries += secondChoice
	}
	isRepeated := step.Phase != profile.Load && step.Phase != profile.Start && underLoad(step.Call) != nil
	inFailover := step.Place
	inFailover.Phase = profile.Failover
	needsElection := step.Phase == profile.CatchUp && c.targets.steps[inFailover] != nil
	isSyncedLater := step.Call == filecall.Send && underLoad(filecall.Sync) != nil && !isFrequentStep(step)
	switch {
	case isRepeated && step.Phase == profile.CatchUp && c.isReplicated(step.Role) && step.Call != filecall.Write && step.Call != filecall.Send:
		tries += sameFiles // a snapshot from a peer takes the same steps as the node's own, in other code
	case isRepeated, isSyncedLater, needsElection:
		tries += sameCode
	}
	return tries
}

func (c *coverage) isReplicated(role string) bool {
	return c.cluster.holdsData(role) && len(c.cluster.members(role)) > 1
}

// costOfTry estimates how long the round of a target takes.
func (c *coverage) costOfTry(t *target) time.Duration {
	cost := c.speed.recovery() + checkTime
	switch {
	case t.tactic.target == fault.OnLease:
		return cost + c.longFault(t)
	case t.tactic.target == fault.OnTimeout: // most callers give up sooner
		return cost + c.longFault(t)/3
	case t.place.step.Phase == profile.CatchUp:
		return cost + c.absenceFor(t.place)
	case t.place.group == rareSteps && t.place.step.Phase == profile.Load:
		return cost + waitFor(t.place.step)/3
	}
	return cost
}

// longFault returns the duration of a fault that is to outlast a lease or a timeout. A service that recovers within its limit has no
// longer lease. Timeouts may be longer, so their later tries last longer.
func (c *coverage) longFault(t *target) time.Duration {
	const (
		shortest   = 2 * time.Second
		longest    = 65 * time.Second
		usualLimit = 10 * time.Second
		timeShare  = 6
	)
	duration := cmp.Or(c.maxRecovery, usualLimit) + time.Second
	if t.tactic.target == fault.OnTimeout && t.tries > 1 {
		duration = longest
	}
	return max(shortest, min(duration, longest, (c.limit/timeShare).Round(time.Second)))
}

// waitFor returns how long a fault waits for a step.
func waitFor(step profile.Step) time.Duration {
	return roundUp(2 * time.Duration(step.IntervalMS) * time.Millisecond)
}

// absenceFor returns how long a node is away before it catches up. A replica must fall far behind.
func (c *coverage) absenceFor(p *place) time.Duration {
	if !c.isReplicated(p.role) {
		return firstFaultAt
	}
	return absenceOf(max(p.fill, firstFill))
}

// isFrequentStep reports whether a fault can expect a step at once.
func isFrequentStep(step profile.Step) bool {
	const leastCount = 20
	return step.Count >= leastCount && step.IntervalMS < time.Second.Milliseconds()
}
