package search_test

import (
	"slices"
	"testing"

	"chaosctl/runner/schedule"
)

func TestRestartsOfOneNodeFollowEachOther(t *testing.T) {
	const nodes = 5
	var repeated, adjacent int
	for _, s := range application().run(t, thorough(t, 1, nodes, applicationRoles()), 60).schedules {
		lastRound := map[int]int{} // by node
		for i, round := range s.Rounds {
			targets := schedule.RestartTargets(nodes, round.Faults...)
			if len(round.Faults) != 1 || len(targets) != 1 || !slices.Contains([]string{"kill", "stop"}, round.Faults[0].Spec.Name) {
				continue
			}
			if _, isRepeated := lastRound[targets[0]]; isRepeated {
				repeated++
				if slices.Equal(schedule.RestartTargets(nodes, s.Rounds[i-1].Faults...), targets) {
					adjacent++
				}
			}
			lastRound[targets[0]] = i
		}
	}
	if repeated == 0 || adjacent < repeated {
		t.Errorf("%d of %d further restarts of a node follow one of that node", adjacent, repeated)
	}
}
