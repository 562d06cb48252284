package search

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"chaosctl/internal/runner/cycle"
	"chaosctl/internal/sys/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// Cycle is a generated cycle.
type Cycle struct {
	Schedule   string
	IsProfiled bool // its record is to have a profile

	targets map[int]*target // by the position of their fault
	fill    time.Duration   // how long it runs under full load, if it is there to find rare work
}

// strategy is one way to write the cycles of a cluster.
type strategy struct {
	share float64 // of the time, relative to the others
	// write returns no cycles if it has nothing to do. The turn counts its earlier clusters.
	write func(turn int) (cycles []Cycle, cost time.Duration)
	turn  int
	due   float64 // its costs so far, divided by its share (stride scheduling)
}

// newStrategies lists the strategies in the order of their first turns.
func (g *Generator) newStrategies() []*strategy {
	random := &strategy{share: 50, write: g.randomCluster}
	others := each.Map(g.settings.OtherWorkloads, func(name string) *strategy {
		return &strategy{share: 25, write: func(turn int) ([]Cycle, time.Duration) { return g.promises.with(name).workloadCluster(turn) }}
	})
	if !g.isThorough() {
		return append([]*strategy{random}, others...)
	}
	covering := func(group targetGroup) func(int) ([]Cycle, time.Duration) {
		return func(turn int) ([]Cycle, time.Duration) { return g.coverage.cover(group, turn) }
	}
	usual := []*strategy{
		{share: 35, write: covering(usualSteps)},
		{share: 10, write: covering(linkTargets)},
		{share: 5, write: g.coverage.fill},
		{share: 15, write: covering(roleTargets)},
		{share: 1, write: g.promises.largeMinority},
		{share: 20, write: covering(rareSteps)},
		{share: 20, write: g.sweepCluster},
		random,
		{share: 5, write: g.coverage.crashPoints},
		{share: 7, write: g.promises.heldCluster},
	}
	return slices.Insert(usual, 1, others...) // early, because no other strategy tests their promises
}

// Next returns the cycles of another cluster. After the opening, it takes the strategy that is furthest behind its share. It counts
// planned times, because measured ones would make the schedules depend on the host.
func (g *Generator) Next(remaining time.Duration) []Cycle {
	g.remaining = remaining
	for g.opened < OpeningClusters {
		g.opened++
		if cycles := g.promises.opening(g.opened - 1); len(cycles) > 0 {
			return cycles
		}
	}
	waiting := slices.SortedStableFunc(slices.Values(g.strategies), func(a, b *strategy) int { return cmp.Compare(a.due, b.due) })
	for i, s := range waiting {
		cycles, cost := s.write(s.turn)
		if len(cycles) == 0 {
			continue
		}
		for _, idle := range waiting[:i] { // they save up no time
			idle.due = s.due
		}
		s.turn++
		s.due += cost.Seconds() / s.share
		return allowForTimeouts(g.all, cycles)
	}
	return nil
}

func (g *Generator) randomCluster(turn int) ([]Cycle, time.Duration) {
	cycles := each.Map(g.swarm(turn), func(text string) Cycle { return Cycle{Schedule: text} })
	return cycles, g.costOf(cycles)
}

// sweepCluster repeats a kind that draws its own places in the program, such as the functions between two steps on files. After the
// first turn, it goes on only if such a place was a function.
func (g *Generator) sweepCluster(turn int) ([]Cycle, time.Duration) {
	const maxSweeps = 4
	intensive := slices.DeleteFunc(slices.Clone(g.common), func(k *kind) bool { return !isIntensive(k) })
	if len(intensive) == 0 || turn > 0 && !g.hasFunctions {
		return nil, 0
	}
	random := rand.New(rand.NewPCG(g.seed, 1<<62+uint64(turn)))
	cycles := make([]Cycle, min(1+turn, maxSweeps))
	for i := range cycles {
		d := g.plainDraft()
		d.Rand = random
		d.kinds = g.common
		d.unit = unitOf(g.speed.failover())
		d.scale = 1
		d.sweep(intensive[turn%len(intensive)])
		cycles[i].Schedule = d.String()
	}
	return cycles, g.costOf(cycles)
}

// Learn takes the record of a cycle into account, and returns the names of the targets that it has tried.
func (g *Generator) Learn(c Cycle, r metrics.Record) (tried []string) {
	g.addTriggers(metrics.KnownTriggers(r))
	g.speed.add(r)
	g.hasFunctions = g.hasFunctions || slices.ContainsFunc(r.FaultWindows, func(w history.FaultWindow) bool { return w.Drawn["function"] != "" })
	if r.Profile != nil && g.isThorough() {
		g.coverage.addProfile(*r.Profile, c.fill)
	}
	for _, position := range slices.Sorted(maps.Keys(c.targets)) {
		t := c.targets[position]
		window := windowAt(r, position)
		switch {
		case window == nil && position > 0 && r.Verdict == metrics.Fail: // an earlier round has ended the cycle
			t.tries--
		case window != nil && window.Effective:
			tried = append(tried, t.name)
			t.hasHit = true
			t.endsInKnown = len(r.Known) > 0 && isLastTarget(c, r, position)
			t.place.misses = 0
		case window != nil:
			t.place.misses++
		}
	}
	return tried
}

// isLastTarget reports whether a cycle has reached no target after that at a position.
func isLastTarget(c Cycle, r metrics.Record, position int) bool {
	for later := range c.targets {
		if later > position && windowAt(r, later) != nil {
			return false
		}
	}
	return true
}

// windowAt returns the window of a fault of the schedule, or nil if the cycle has not reached it.
func windowAt(r metrics.Record, position int) *history.FaultWindow {
	for i, w := range r.FaultWindows {
		if w.ID == cycle.WindowID(r.Cycle, position) {
			return &r.FaultWindows[i]
		}
	}
	return nil
}

// Essentials returns the fields of a record that Learn needs, so that many can wait in memory.
func Essentials(r metrics.Record) metrics.Record {
	if r.Verdict == metrics.Fail || r.Profile != nil {
		return r
	}
	return metrics.Record{
		Cycle: r.Cycle, Verdict: r.Verdict, FaultWindows: r.FaultWindows, Guarantees: r.Guarantees,
		Findings: slices.DeleteFunc(slices.Clone(r.Findings), func(f metrics.Finding) bool { return f.Checker != metrics.RecoveryTimeCheck }),
	}
}

// TakeNewTargets returns the names of the targets that have appeared since its last call.
func (g *Generator) TakeNewTargets() []string { return g.targets.takeNew() }
