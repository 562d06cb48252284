package search

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"chaosctl/metrics/profile"
	"chaosctl/runner/schedule"
)

// largeChanges is the number of changes after which the workload with large values has only small ones.
const largeChanges = 1000

// silenceAllowance is the longest ordinary timeout. Only a timeout can tell a service that a connection has ended silently.
const silenceAllowance = time.Minute

// Cycle is a generated cycle.
type Cycle struct {
	Schedule string
	Observes profile.Subject
	Limit    time.Duration // for its load, after which no further round begins; 0 for none

	load     setup // zero unless its load is heavy; the steps that it finds need this load again
	moves    []booking
	isQueued bool // behind another cycle of its cluster
}

func (c Cycle) plannedTime() (sum time.Duration) {
	for _, b := range c.moves {
		sum += b.planned
	}
	return sum
}

// chain is a cycle while it is being written. Its moves share their activity and their setup.
type chain struct {
	*service
	options   schedule.Options
	remaining time.Duration // of the search
	avoided   avoidance
	victim    int // selects the same member of a role in all moves, so that their damage adds up

	cycle Cycle
	moves []*move // in the order of their bookings in the cycle
}

// writeChain returns a cycle that begins with a target. It adds moves of the same activity and setup until the chain has its length,
// has used its time, or no target suits it.
//
// The length is drawn. Short chains are needed too, because a later restart can repair damaged data before the final read sees it.
func writeChain(s *service, first *target, avoided avoidance, remaining time.Duration) Cycle {
	c := &chain{service: s, options: optionsFor(s, first), remaining: remaining, avoided: avoided, victim: s.random.IntN(1 << 16)}
	isUrgent := first.urgency() > inDepth
	opening := c.draft(first)
	c.add(opening)
	length := pick(s.random, s.tuning.ChainLengths...)
	if isUrgent { // a short chain would delay the first tries
		length = max(length, s.tuning.BreadthLength)
	}
	length = min(length, s.mostRounds(c.options.Burst))
	if first.hasLargeValues {
		length = min(length, max(1, largeChanges/first.burst))
	}
	if first.isAlone || opening.excuse() == ownExcuse {
		length = 1
	}
	isRejected := map[*target]bool{}
	suits := func(t *target) bool {
		mayMissAgain := t.burst >= s.tuning.HeavyBurst && t.pending > 0 && t.hits == 0 // each miss costs a whole burst
		fits := s.timeFor(t) <= remaining-c.cycle.plannedTime()
		return t.setup == first.setup && !mayMissAgain && !isRejected[t] && fits && !s.table.costsMore(t, first)
	}
	// An activity with a small share gets shorter chains. Otherwise one chain could exceed its share of a short search.
	limit := scale(s.speed.chainTime(), min(1, cmp.Or(first.activity().share, 1)))
	for len(c.cycle.moves) < length && c.cycle.plannedTime() < limit {
		t := c.nextTarget(first.activity(), isUrgent, suits)
		if t == nil {
			break
		}
		if m := c.draft(t); m.excuse() == opening.excuse() {
			c.add(m)
		} else {
			isRejected[t] = true
		}
	}
	return c.finish(first)
}

// nextTarget returns the target of the chain's next move, or nil to end the chain.
//
// An urgent chain, which began with a first try, prefers other first tries. If none suits it, it takes tries in depth, which cost much
// less here than in a cycle of their own. It does that only up to Tuning.BreadthLength moves, and only if no first try with at least
// the priority everyday is waiting.
func (c *chain) nextTarget(activity *branch, isUrgent bool, suits func(*target) bool) *target {
	if isUrgent {
		t := activity.choose(func(t *target) bool { return suits(t) && t.urgency() > inDepth })
		if t != nil || len(c.cycle.moves) >= c.tuning.BreadthLength || c.table.awaits(everyday) {
			return t
		}
	}
	return activity.choose(func(t *target) bool { return suits(t) && !t.isOnce && !c.avoided.has(t.workload, t.kinds) })
}

func optionsFor(s *service, t *target) schedule.Options {
	o := schedule.Options{Nodes: t.nodes, Workload: t.workload, Burst: cmp.Or(t.burst, s.tuning.LightBurst)}
	if o.Workload == "" && len(s.Workloads) > 0 {
		o.Workload = drawWorkload(s, t)
	}
	if t.isSolo {
		o.Burst = 1
		return o
	}
	if t.isSilent {
		o.Allowance = silenceAllowance
	}
	if s.Heavy && t.burst == 0 {
		light := s.tuning.LightBurst
		o.Burst = pick(s.random, light, light, light, light, s.limitBurst(s.tuning.MediumBurst))
	}
	return o
}

// drawWorkload returns the workload for a target that names none. A first try gets the general workload, which shows the most bugs.
// Other tries draw from Settings.Workloads, where a repeated name is more likely. A target with its own burst ignores such repeats,
// because the general workload costs the most per change.
func drawWorkload(s *service, t *target) string {
	switch {
	case t.burst > 0:
		return pick(s.random, slices.Compact(slices.Clone(s.Workloads))...)
	case t.urgency() > inDepth:
		return s.generalWorkload()
	}
	return pick(s.random, s.Workloads...)
}

// draft lets a target write a move, which is not yet part of the chain.
func (c *chain) draft(t *target) *move {
	m := &move{chain: c, target: t, size: cmp.Or(t.nodes, c.Nodes), unit: c.speed.unit()}
	t.write(m)
	return m
}

// add books a move, and inserts it into the chain. Other targets may then share its round.
func (c *chain) add(m *move) {
	place := placeOf(m, c.moves)
	c.moves = slices.Insert(c.moves, place, m)
	c.cycle.moves = slices.Insert(c.cycle.moves, place, book(m, 1))
	c.fillRound(m)
}

// finish writes the schedule of the chain, and tells each booking the position of its first fault.
func (c *chain) finish(first *target) Cycle {
	var rounds []string
	faults := 0
	for i, m := range c.moves {
		c.cycle.moves[i].position = faults
		for _, guest := range m.guests {
			guest.position += faults
			c.cycle.moves = append(c.cycle.moves, guest)
		}
		for _, round := range m.allRounds() {
			rounds = append(rounds, formatRound(round))
			faults += len(round)
		}
	}
	c.setLoad(first, len(rounds))
	c.cycle.Schedule = strings.TrimSpace(strings.Join(rounds, " then at once ") + " " + c.options.String())
	c.cycle.Observes = first.observes
	if first.burst > 0 {
		c.cycle.load = setup{workload: first.workload, burst: c.options.Burst, hasLargeValues: first.hasLargeValues}
	}
	return c.cycle
}

// setLoad sets the clients and the number of changes of a cycle, given its number of rounds.
func (c *chain) setLoad(first *target, rounds int) {
	o := &c.options
	writes := c.Writes
	if !c.KeepsWrites {
		writes = c.limitBurst(writes)
	}
	switch {
	case o.CrashPoints > 0, o.Clients > 0:
	case first.isSolo && !c.KeepsWrites:
	case c.Heavy && o.Burst > c.tuning.LightBurst:
		o.Clients = c.tuning.BusyClients
	case c.Heavy:
		o.Clients = c.tuning.UsualClients
	case o.Burst > 0: // the user has chosen the operations of a cycle
		o.Burst = min(max(o.Burst, writes/rounds), schedule.MaxBurst)
	}
	if first.isSolo && c.FitsClients {
		o.Clients = 1
	}
	if o.Burst == 0 && !c.KeepsWrites && 0 < c.fit.burst && c.fit.burst < c.Writes {
		o.Writes = c.fit.burst
	}
	c.fit.apply(o, c.Concurrency)
}
