package minimize

import (
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/runner/reproducer"
	"chaosctl/runner/schedule"
)

const (
	// manyFaults is the length above which a schedule first loses halves, kinds and nodes, which takes fewer trials.
	manyFaults = 4
	// leadTime lets the service acknowledge writes before the first of a few faults.
	leadTime = 500 * time.Millisecond
)

// fewerFaults returns cases with a part of the faults or of the earlier cycles, the most promising first.
func fewerFaults(c reproducer.Case) []reproducer.Case {
	if c.CrashPoints > 0 { // they need exactly one power cut
		return fewerCyclesBefore(c)
	}
	faults := c.Faults()
	cases := slices.Concat(fewerCyclesBefore(c), partsOfChain(c), inPieces(c))
	add := func(fewer reproducer.Case) {
		if n := len(fewer.Faults()); n > 0 && n < len(faults) {
			cases = append(cases, fewer)
		}
	}
	addPart := func(keep func(position int) bool) { add(startingWithin(c.Keeping(keep), leadTime)) }
	if len(faults) > manyFaults {
		addPart(func(position int) bool { return position >= len(faults)/2 })
		addPart(func(position int) bool { return position < len(faults)/2 })
		for _, f := range faults {
			addPart(func(position int) bool { return faults[position].Spec.Name != f.Spec.Name })
		}
		for node := range c.Nodes { // most bugs need their faults on one node
			addPart(func(position int) bool { return slices.Contains(faults[position].Aim(c.Nodes, node).Among, node) })
		}
	}
	for i := range slices.Backward(faults) {
		addPart(func(position int) bool { return position == i })
	}
	for i := range faults { // these keep their times, in case that the failure needs the writes before them
		cases = append(cases, c.Keeping(func(position int) bool { return position != i }))
	}
	return cases
}

// partsOfChain returns the last round of a chain, and then its halves. A chain ends with the round after which its symptom was seen.
func partsOfChain(c reproducer.Case) (cases []reproducer.Case) {
	n := len(c.Rounds)
	if c.Burst == 0 || n < 2 {
		return nil
	}
	for _, rounds := range [][]schedule.Round{c.Rounds[n-1:], c.Rounds[n/2:], c.Rounds[:n/2]} {
		part := c
		part.Rounds = rounds
		cases = append(cases, part.Clone())
	}
	return cases
}

// inPieces cuts a long fault into several short ones, which take less time and have more of the changes at which most bugs strike. It
// returns no case unless a short schedule has such a fault.
func inPieces(c reproducer.Case) []reproducer.Case {
	const (
		longFault = 20 * time.Second
		piece     = 4 * time.Second // longer than most elections
		pieces    = 4
	)
	if c.Schedule().LongestFault() < longFault || len(c.Faults())*pieces > maxRepeated {
		return nil
	}
	short := c.Replacing(func(_ int, f fault.Fault) fault.Fault {
		f.Duration = min(f.Duration, piece)
		return f
	})
	return []reproducer.Case{repeated(short, pieces)}
}

func fewerCyclesBefore(c reproducer.Case) []reproducer.Case {
	n := len(c.Before)
	if n == 0 {
		return nil
	}
	cases := []reproducer.Case{withBefore(c, nil)}
	if n > 1 {
		cases = append(cases, withBefore(c, c.Before[n-1:]), withBefore(c, c.Before[n/2:]), withBefore(c, c.Before[:n/2]))
	}
	if slices.ContainsFunc(c.Before, func(b reproducer.Case) bool { return len(b.Rounds) > 0 }) {
		cases = append(cases, withBefore(c, onlyLoad(c.Before)))
	}
	for i := range c.Before {
		cases = append(cases, withBefore(c, slices.Delete(slices.Clone(c.Before), i, i+1)))
	}
	for i, earlier := range c.Before {
		for _, fewer := range fewerFaults(earlier) {
			cases = append(cases, withBefore(c, slices.Replace(slices.Clone(c.Before), i, i+1, fewer)))
		}
	}
	return cases
}

// onlyLoad returns cycles that write as much without any fault.
func onlyLoad(cycles []reproducer.Case) []reproducer.Case {
	cycles = slices.Clone(cycles)
	for i, c := range cycles {
		if s := c.Schedule(); s.IsTimed() {
			cycles[i].Load = s.Length(0)
		}
		cycles[i].Rounds = nil
	}
	return cycles
}

func withBefore(c reproducer.Case, before []reproducer.Case) reproducer.Case {
	c.Before = before
	return c
}

// startingWithin shortens the time before the first fault of each round in which all begin with a delay.
func startingWithin(c reproducer.Case, lead time.Duration) reproducer.Case {
	c = c.Clone()
	for _, r := range c.Rounds {
		idle := time.Hour
		for _, start := range r.Starts {
			if len(start) == 0 {
				idle = 0
			} else {
				idle = min(idle, start[0].Delay-lead)
			}
		}
		for _, start := range r.Starts {
			if idle > 0 {
				start[0].Delay -= idle
			}
		}
	}
	return c
}
