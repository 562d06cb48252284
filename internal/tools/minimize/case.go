package minimize

import (
	"fmt"
	"slices"
	"time"

	"chaosctl/internal/runner"
	"chaosctl/internal/runner/cycle"
	"chaosctl/internal/runner/schedule"
)

// Case is a schedule with the settings that decide the size of its cycles.
type Case struct {
	Schedule string `json:"schedule"`
	Faults   int    `json:"faults"`
	Rounds   int    `json:"rounds"`
	Nodes    int    `json:"nodes"`
	Quorum   int    `json:"quorum"`
	Writes   int    `json:"writes"`
	Clients  int    `json:"clients"`

	rounds      []schedule.Round // shared with other cases
	watch, load time.Duration
}

func newCase(s schedule.Schedule, campaign cycle.Settings) Case {
	own := campaign.With(s.Options)
	return Case{Nodes: own.Nodes, Quorum: own.Quorum, Writes: own.Writes, Clients: min(own.Concurrency, own.Writes), watch: s.Watch, load: s.Load}.withRounds(s.Rounds)
}

func (c Case) String() string {
	return fmt.Sprintf("schedule=%q nodes=%d writes=%d clients=%d", c.Schedule, c.Nodes, c.Writes, c.Clients)
}

// withRounds leaves out empty rounds, and updates the fields that describe the schedule.
func (c Case) withRounds(rounds []schedule.Round) Case {
	c.rounds, c.Faults = nil, 0
	for _, r := range rounds {
		if len(r.Faults) > 0 {
			c.rounds = append(c.rounds, schedule.Round{Faults: slices.Clone(r.Faults), Starts: slices.Clone(r.Starts), AtOnce: r.AtOnce && c.Faults > 0})
			c.Faults += len(r.Faults)
		}
	}
	c.Rounds = max(1, len(c.rounds))
	s := schedule.Schedule{Rounds: c.rounds, Options: schedule.Options{Watch: c.watch, Load: c.load}}
	if c.Faults == 0 {
		s.Rounds = []schedule.Round{{}}
	}
	c.Schedule = s.Brief()
	return c
}

// keeping returns the case with the faults at some positions.
func (c Case) keeping(keep func(position int) bool) Case {
	rounds, position := make([]schedule.Round, len(c.rounds)), 0
	for i, r := range c.rounds {
		rounds[i].AtOnce = r.AtOnce
		for j, f := range r.Faults {
			if keep(position) {
				rounds[i].Faults, rounds[i].Starts = append(rounds[i].Faults, f), append(rounds[i].Starts, r.Start(j))
			}
			position++
		}
	}
	return c.withRounds(rounds)
}

const manyFaults = 5

// fewerFaults returns cases with a part of the faults, the smallest first: each fault alone, and then all but one. A long schedule
// first loses whole kinds and halves, which takes fewer trials.
func (c Case) fewerFaults() (cases []Case) {
	if faults := (schedule.Schedule{Rounds: c.rounds}).Faults(); len(faults) > manyFaults {
		cases = []Case{c.keeping(func(position int) bool { return position < c.Faults/2 }), c.keeping(func(position int) bool { return position >= c.Faults/2 })}
		for _, f := range faults {
			if fewer := c.keeping(func(position int) bool { return faults[position].Name != f.Name }); fewer.Faults > 0 {
				cases = append(cases, fewer)
			}
		}
	}
	for i := 0; i < c.Faults && c.Faults > 1; i++ {
		cases = append(cases, c.keeping(func(position int) bool { return position == i }))
	}
	for i := 0; i < c.Faults && c.Faults != 2; i++ {
		cases = append(cases, c.keeping(func(position int) bool { return position != i }))
	}
	return cases
}

// dimension is one measure of a case. It returns the cases that are smaller in it, the smallest first.
type dimension func(Case) []Case

// dimensions returns those that save the most time first.
func (c Case) dimensions() []dimension {
	all := []dimension{fewerWrites}
	for i, r := range c.rounds {
		for j := range r.Faults {
			all = append(all, milderFault(i, j), shorterFault(i, j))
		}
		all = append(all, settledBefore(i), earlier(i))
	}
	return append(all, shorterWatch, fewerClients, fewerNodes)
}

// steps returns the round numbers 1, 2, 5, 10 and so on, from low and below high.
func steps[T int | time.Duration](low, high T) (all []T) {
	for unit := low; unit < high; unit *= 10 {
		all = append(all, unit, 2*unit, 5*unit)
	}
	return slices.DeleteFunc(all, func(step T) bool { return step >= high })
}

// minWrites leaves writes before and after a fault, so that the case passes once the bug is fixed.
const minWrites = 10

func fewerWrites(c Case) (cases []Case) {
	least := minWrites
	if (schedule.Schedule{Rounds: c.rounds, Options: schedule.Options{Load: c.load}}).IsTimed() { // its time decides below that
		least = runner.DefaultWrites
	}
	for _, c.Writes = range steps(least, c.Writes) {
		fewer := c
		fewer.Clients = min(c.Clients, c.Writes)
		cases = append(cases, fewer)
	}
	return cases
}

func fewerClients(c Case) (cases []Case) {
	for _, c.Clients = range steps(1, c.Clients) {
		cases = append(cases, c)
	}
	return cases
}

// fewerNodes keeps a majority a majority, and any other number of copies as long as there are enough nodes.
func fewerNodes(c Case) (cases []Case) {
	for nodes := 1; nodes < c.Nodes; nodes++ {
		fewer := c
		if fewer.Nodes, fewer.Quorum = nodes, min(c.Quorum, nodes); c.Quorum == cycle.Majority(c.Nodes) {
			fewer.Quorum = cycle.Majority(nodes)
		}
		cases = append(cases, fewer)
	}
	return cases
}

// shortestFault lets a correct service refuse a write during the fault, if need be in a retry, so that the case can pass.
const shortestFault = 100 * time.Millisecond

func shorterFault(round, index int) dimension {
	return func(c Case) (cases []Case) {
		for _, duration := range steps(shortestFault, c.rounds[round].Faults[index].Duration) {
			shorter := c.withRounds(c.rounds)
			shorter.rounds[round].Faults[index].Duration = duration
			cases = append(cases, shorter.withRounds(shorter.rounds))
		}
		return cases
	}
}

// milderFault shows, for example, whether a failure needs a torn append.
func milderFault(round, index int) dimension {
	return func(c Case) (cases []Case) {
		for f, ok := c.rounds[round].Faults[index].Milder(); ok; f, ok = f.Milder() {
			milder := c.withRounds(c.rounds)
			milder.rounds[round].Faults[index] = f
			cases = slices.Insert(cases, 0, milder.withRounds(milder.rounds))
		}
		return cases
	}
}

// earlier removes the time before the first fault of a round, if all begin with a delay.
func earlier(round int) dimension {
	return func(c Case) []Case {
		r, idle := c.withRounds(c.rounds).rounds[round], time.Hour
		for i := range r.Faults {
			if len(r.Start(i)) == 0 {
				return nil
			}
			idle = min(idle, r.Starts[i][0].Delay-shortestFault)
		}
		if idle <= 0 {
			return nil
		}
		for i := range r.Starts {
			r.Starts[i] = slices.Clone(r.Starts[i])
			r.Starts[i][0].Delay -= idle
		}
		return []Case{c.withRounds(slices.Replace(slices.Clone(c.rounds), round, round+1, r))}
	}
}

// settledBefore replaces "then at once" by "then", which depends less on timing.
func settledBefore(round int) dimension {
	return func(c Case) []Case {
		if !c.rounds[round].AtOnce {
			return nil
		}
		rounds := slices.Clone(c.rounds)
		rounds[round].AtOnce = false
		return []Case{c.withRounds(rounds)}
	}
}

func shorterWatch(c Case) (cases []Case) {
	if c.watch > 0 {
		for _, c.watch = range append([]time.Duration{0}, steps(time.Second, c.watch)...) {
			cases = append(cases, c.withRounds(c.rounds))
		}
	}
	return cases
}
