package cycle

import (
	"fmt"
	"slices"

	"chaosctl/faults/fault"
	"chaosctl/runner/schedule"
)

// scheduledFault is a fault of the cycle's schedule, as prepared for the cycle.
type scheduledFault struct {
	fault.Fault
	position int         // in the schedule, from 0
	atOnce   bool        // it is injected with one of the first writes of its round
	pacer    fault.Pacer // of a fault with steps, while it is injected
	start    schedule.Start
	// A random choice prefers the node of the fault's event, and avoids those that other faults name.
	preferred, avoided []int
}

// purpose distinguishes the random choices of a fault from those of the others.
func (f *scheduledFault) purpose(p purpose) purpose {
	if f.position == 0 {
		return p
	}
	return purpose(fmt.Sprintf("%s-%d", p, f.position+1))
}

// ignoresPrimary reports whether the fault aims at the same nodes, whichever is the primary.
func (f *scheduledFault) ignoresPrimary(nodes int) bool {
	aim := f.Aim(nodes, 0)
	namesPrimary := func(p fault.Param) bool { return f.Param(p.Name) == "primary" }
	if aim.Param == "" || slices.ContainsFunc(f.Spec.Params, namesPrimary) {
		return false
	}
	return slices.Equal(aim.Among, f.Aim(nodes, 1).Among)
}

// scheduleFaults returns the faults of a schedule by round.
func scheduleFaults(s schedule.Schedule) [][]scheduledFault {
	rounds := make([][]scheduledFault, len(s.Rounds))
	position := 0
	for i, round := range s.Rounds {
		for j, f := range round.Faults {
			rounds[i] = append(rounds[i], scheduledFault{Fault: f, position: position, atOnce: round.AtOnce, start: round.Start(j)})
			position++
		}
	}
	return rounds
}
