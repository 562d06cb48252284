package minimize

import (
	"slices"
	"time"

	"chaosctl/runner"
	"chaosctl/runner/cycle"
	"chaosctl/runner/reproducer"
)

// dimension is one measure of a case. It returns the cases that are smaller in it, the smallest first.
type dimension func(reproducer.Case) []reproducer.Case

// dimensions returns those that save the most time first.
func dimensions(c reproducer.Case) []dimension {
	all := []dimension{fewerWrites, smallerBurst, earlier}
	for i, r := range c.Rounds {
		for j := range r.Faults {
			all = append(all, milderFault(i, j), shorterFault(i, j))
		}
		all = append(all, settledBefore(i))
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

func fewerWrites(c reproducer.Case) (cases []reproducer.Case) {
	least := minWrites
	if c.Schedule().IsTimed() { // its time decides below that
		least = runner.DefaultWrites
	}
	for _, writes := range steps(least, c.Writes) {
		fewer := c
		fewer.Writes = writes
		fewer.Clients = min(c.Clients, writes)
		cases = append(cases, fewer)
	}
	return cases
}

func smallerBurst(c reproducer.Case) (cases []reproducer.Case) {
	for _, burst := range steps(minWrites, c.Burst) {
		c.Burst = burst
		cases = append(cases, c)
	}
	return cases
}

func fewerClients(c reproducer.Case) (cases []reproducer.Case) {
	for _, clients := range steps(1, c.Clients) {
		c.Clients = clients
		cases = append(cases, c)
	}
	return cases
}

// fewerNodes keeps a majority a majority, and any other number of copies as long as there are enough nodes.
func fewerNodes(c reproducer.Case) (cases []reproducer.Case) {
	for nodes := 1; nodes < c.Nodes; nodes++ {
		fewer := c
		fewer.Nodes = nodes
		fewer.Quorum = min(c.Quorum, nodes)
		if c.Quorum == cycle.Majority(c.Nodes) {
			fewer.Quorum = cycle.Majority(nodes)
		}
		cases = append(cases, fewer)
	}
	return cases
}

// shortestFault lets a correct service refuse a write during the fault, if need be in a retry, so that the case can pass.
const shortestFault = 100 * time.Millisecond

func shorterFault(round, index int) dimension {
	return func(c reproducer.Case) (cases []reproducer.Case) {
		for _, duration := range steps(shortestFault, c.Rounds[round].Faults[index].Duration) {
			shorter := c.Clone()
			shorter.Rounds[round].Faults[index].Duration = duration
			cases = append(cases, shorter)
		}
		return cases
	}
}

// milderFault shows, for example, whether a failure needs a torn append.
func milderFault(round, index int) dimension {
	return func(c reproducer.Case) (cases []reproducer.Case) {
		for f, ok := c.Rounds[round].Faults[index].Milder(); ok; f, ok = f.Milder() {
			milder := c.Clone()
			milder.Rounds[round].Faults[index] = f
			cases = slices.Insert(cases, 0, milder)
		}
		return cases
	}
}

func earlier(c reproducer.Case) []reproducer.Case {
	if moved := startingWithin(c, shortestFault); moved.Key() != c.Key() {
		return []reproducer.Case{moved}
	}
	return nil
}

// settledBefore replaces "then at once" by "then", which depends less on timing.
func settledBefore(round int) dimension {
	return func(c reproducer.Case) []reproducer.Case {
		if !c.Rounds[round].AtOnce {
			return nil
		}
		c = c.Clone()
		c.Rounds[round].AtOnce = false
		return []reproducer.Case{c}
	}
}

func shorterWatch(c reproducer.Case) (cases []reproducer.Case) {
	if c.Watch == 0 {
		return nil
	}
	for _, watch := range append([]time.Duration{0}, steps(time.Second, c.Watch)...) {
		c.Watch = watch
		cases = append(cases, c)
	}
	return cases
}
