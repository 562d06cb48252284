package search

import (
	"math/bits"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/metrics/profile"
)

// Generator writes the cycles of a search, and learns from their records.
type Generator struct {
	*service
	places   places
	outages  outages
	repeats  repeatCounts
	clusters int
}

// New returns a generator with the targets that need no profile.
func New(c Config) *Generator {
	s := newService(c)
	g := &Generator{service: s, places: newPlaces(s), outages: outages{service: s}, repeats: newRepeatCounts()}
	addPromises(s)
	if c.Gentle {
		addSingleFaults(s)
		return g
	}
	addCalmCrashes(s)
	addRoles(s)
	addHeldFaults(s)
	addHeavyLoad(s)
	addOverlaps(s)
	addOtherWorkloads(s)
	addCrashPoints(s)
	addUnprofiledErrors(s)
	addSweeps(s, func(k *kind) bool { return !suits(k.Kind, fault.OnFunction) })
	addCoverage(s)
	return g
}

// Next returns the cycles of another cluster, at most some number.
func (g *Generator) Next(remaining time.Duration, most int) []Cycle {
	g.clusters++
	usualLife := g.speed.clusterTime()
	life := min(usualLife*time.Duration(luby(g.clusters)), remaining)
	var cycles []Cycle
	var planned time.Duration
	for len(cycles) == 0 || planned < life && len(cycles) < min(most, MaxCycles) {
		c, ok := g.nextCycle(cycles, remaining-planned, planned > usualLife)
		if !ok {
			break
		}
		cycles = append(cycles, c)
		planned += c.plannedTime()
	}
	for i := 1; i < len(cycles); i++ {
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

// nextCycle writes the cycle that follows others on their cluster. A late one must not hold back a target with a priority.
func (g *Generator) nextCycle(earlier []Cycle, remaining time.Duration, isLate bool) (Cycle, bool) {
	avoided := g.repeats.drawAvoided(g.random)
	fits := func(t *target) bool { return g.timeFor(t) <= max(remaining, 0) }
	first := g.table.next(func(t *target) bool { return fits(t) && (t.urgency() > inDepth || !avoided.has(t.workload, t.kinds)) })
	if first == nil {
		first = g.table.next(fits)
	}
	if first == nil || isLate && first.urgency() > inDepth {
		return Cycle{}, false
	}
	if len(earlier) > 0 && !canFollow(earlier, first) {
		if first.urgency() > inDepth || earlier[0].moves[0].target.isOnce {
			return Cycle{}, false
		}
		first = g.table.next(func(t *target) bool { return fits(t) && !avoided.has(t.workload, t.kinds) && canFollow(earlier, t) })
		if first == nil {
			return Cycle{}, false
		}
	}
	return writeChain(g.service, first, avoided, remaining), true
}

// canFollow reports whether a target can use the cluster of some cycles.
func canFollow(earlier []Cycle, t *target) bool {
	last := earlier[len(earlier)-1].moves[0].target
	switch {
	case last.isSilent: // a cycle with the usual limits could be the first to use a dead connection
		return false
	case t.ownsCluster, last.ownsCluster:
		return false
	case last.hasLargeValues: // each later cycle would read them again
		return false
	case t.observes == profile.StepsAndLinks && earlier[0].Observes != profile.StepsAndLinks: // the hook is cheap only from a start on
		return false
	}
	return t.nodes == last.nodes && (t.priority == promised) == (last.priority == promised)
}

// HasUrgent reports whether a target with a priority awaits its first try.
func (g *Generator) HasUrgent() bool { return g.table.awaits(early) }

// TakeNewTargets returns the names of the targets that have appeared since its last call.
func (g *Generator) TakeNewTargets() []string {
	names := g.table.unreported
	g.table.unreported = nil
	return names
}
