package search

import (
	"slices"

	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/each"
	"chaosctl/runner/schedule"
)

// placeOf returns where a move joins the earlier ones of its chain. A restart must wait until its node has shown that it works, unless
// the round before has restarted that very node. So the restarts of one node follow each other: "kill db, pause web, stop db" waits
// once, and "kill db, stop db, pause web" never.
func placeOf(m *move, earlier []*move) int {
	nodes := restartTargets(m.size, m.allRounds()[0])
	if len(nodes) != 1 {
		return len(earlier)
	}
	for i, other := range slices.Backward(earlier) {
		last := other.entries
		if len(last) == 1 && restarts(last[0].Spec) && slices.Equal(restartTargets(m.size, last), nodes) {
			return i + 1
		}
	}
	return len(earlier)
}

func restartTargets(size int, round []entry) []int {
	return schedule.RestartTargets(size, each.Map(round, func(e entry) fault.Fault { return e.Fault })...)
}
