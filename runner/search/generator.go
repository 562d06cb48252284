package search

import (
	"math/bits"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/metrics/profile"
)

// Generator writes the cycles of a search, and learns from their records.
type Generator struct {
	*service
	places   places
	outages  outages
	repeats  repeatCounts
	clusters int

	isSurveying bool // the cycle of the survey has been written
	hasTargets  bool
}

// New returns a generator. If the search opens with a survey, the table gets its targets only when Learn has the survey's record.
func New(c Config) *Generator {
	s := newService(c)
	g := &Generator{service: s, places: newPlaces(s), repeats: newRepeatCounts()}
	g.outages = outages{service: s, hanging: map[*target]string{}}
	if !c.Surveys {
		g.addTargets()
	}
	return g
}

// addTargets adds the targets that follow from the description of the service, and so need no profile.
func (g *Generator) addTargets() {
	s := g.service
	g.hasTargets = true
	if s.Surveys && s.cluster.hasDifferentRoles() {
		s.table.price = s.leastTime
	}
	addGuaranteeTests(s)
	if s.Gentle {
		addSingleFaults(s)
		return
	}
	addCalmCrashes(s)
	addRoles(s)
	addHeldFaults(s)
	addHeavyLoad(s)
	addOverlaps(s)
	addOtherWorkloads(s)
	addCrashPoints(s)
	addUnprofiledErrors(s)
	addIntensiveKinds(s, func(k *kind) bool { return !suits(k.Kind, fault.OnFunction) })
	addCoverage(s)
}

// Next returns up to most cycles for a new cluster, given the remaining time of the search. It returns none while the survey runs, or
// if no target fits into that time. Pass the record of each cycle to Learn, or call its Cancel.
//
// Each cycle comes from nextCycle. The package comment explains the choice, with an example.
func (g *Generator) Next(remaining time.Duration, most int) []Cycle {
	switch {
	case g.hasTargets:
	case g.isSurveying:
		return nil
	default:
		g.isSurveying = true
		return []Cycle{surveyCycle(g.service)}
	}
	remaining -= g.speed.setUp
	if remaining <= 0 && !g.table.awaits(forVerdict) { // the time would end before its first fault
		return nil
	}
	return g.fillCluster(nil, remaining, most)
}

// Continue returns up to most cycles that follow the survey on its cluster. Call it after Learn has got the survey's record.
func (g *Generator) Continue(survey Cycle, remaining time.Duration, most int) []Cycle {
	if !g.hasTargets || most == 0 {
		return nil
	}
	return g.fillCluster([]Cycle{survey}, remaining, 1+most)[1:]
}

// fillCluster appends cycles to those of a cluster until their planned time reaches the planned life of the cluster. That life varies
// between clusters; see luby. It asks for at least one cycle, however short the life is.
func (g *Generator) fillCluster(cycles []Cycle, remaining time.Duration, most int) []Cycle {
	g.clusters++
	usualLife := g.speed.clusterTime()
	life := min(usualLife*time.Duration(luby(g.clusters)), remaining)
	first := len(cycles)
	var planned time.Duration
	hasRoom := func() bool { return planned < life && len(cycles) < min(most, MaxCycles) }
	for len(cycles) == first || hasRoom() {
		age := clusterAge{isLate: planned > usualLife, owesStart: planned < g.speed.payOffTime()}
		c, ok := g.nextCycle(cycles, remaining-planned, age)
		if !ok {
			break
		}
		cycles = append(cycles, c)
		planned += c.plannedTime()
	}
	for i := first + 1; i < len(cycles); i++ {
		cycles[i].markQueued()
	}
	return cycles
}

// luby returns an element of 1, 1, 2, 1, 1, 2, 4, 1, and so on. Clusters of each length then get about the same time, which suits a bug
// that needs an unknown age (Luby et al., 1993).
func luby(n int) int {
	half := 1 << (bits.Len(uint(n)) - 1)
	if n == 2*half-1 {
		return half
	}
	return luby(n - half + 1)
}

// clusterAge says how much of its planned life a cluster has behind it.
type clusterAge struct {
	owesStart bool // it has not run long enough to be worth its start, so it goes on even with a less urgent target
	isLate    bool // it has outlived the usual life, so a target with a priority gets a new cluster and need not wait
}

// nextCycle chooses a target, and writes the cycle that begins with it. The cycle follows the earlier ones on their cluster. It
// returns false if the cluster should get no further cycle.
//
// If the best target cannot use this cluster, there are two cases. The cluster ends if that target has a priority, or if the cluster
// began with a one-time target, provided that it has been worth its start. Otherwise the best target that can use the cluster takes
// the turn.
func (g *Generator) nextCycle(earlier []Cycle, remaining time.Duration, age clusterAge) (Cycle, bool) {
	avoided := g.repeats.drawAvoided(g.random)
	fits := func(t *target) bool {
		wouldStartLate := t.urgency() == lengthy && len(earlier) > 0
		return g.timeFor(t) <= max(remaining, 0) && !wouldStartLate
	}
	isAvoided := func(t *target) bool { return t.urgency() == inDepth && avoided.has(t.workload, t.kinds) }
	isWanted := func(t *target) bool { return fits(t) && !isAvoided(t) }
	first := g.table.next(isWanted)
	if first == nil {
		first = g.table.next(fits)
	}
	if first == nil {
		return Cycle{}, false
	}
	if age.isLate && first.urgency() > inDepth {
		return Cycle{}, false
	}
	if len(earlier) > 0 && !canFollow(earlier, first, age) {
		prefersNewCluster := first.urgency() > inDepth || earlier[0].moves[0].target.isOnce
		if prefersNewCluster && !age.owesStart {
			return Cycle{}, false
		}
		first = g.table.next(func(t *target) bool { return isWanted(t) && canFollow(earlier, t, age) })
		if first == nil {
			return Cycle{}, false
		}
	}
	return writeChain(g.service, first, avoided, remaining), true
}

// canFollow reports whether a target can run on the cluster of some earlier cycles.
func canFollow(earlier []Cycle, t *target, age clusterAge) bool {
	last := earlier[len(earlier)-1].moves[0].target
	// The hook that records steps cheaply can only be installed when the nodes start.
	hasCheapHook := earlier[0].Observes == profile.StepsAndLinks || earlier[0].Observes == profile.Operations
	switch {
	case last.isSilent: // a cycle with the usual limits could be the first to use a dead connection
		return false
	case t.ownsCluster, last.ownsCluster:
		return false
	case last.hasLargeValues: // each later cycle would read them again
		return false
	case t.observes == profile.StepsAndLinks && !hasCheapHook:
		return false
	}
	// Tests of guarantees share a cluster with other targets only to save a costly start.
	hasSamePurpose := (t.priority == forVerdict) == (last.priority == forVerdict)
	mayShareCluster := hasSamePurpose || age.owesStart
	return t.nodes == last.nodes && mayShareCluster
}

// HasUrgent reports whether a target with a priority awaits its first try.
func (g *Generator) HasUrgent() bool { return g.table.awaits(early) }

// TakeNewTargets returns the names of the targets that have appeared since its last call.
func (g *Generator) TakeNewTargets() []string {
	names := g.table.unreported
	g.table.unreported = nil
	return names
}
