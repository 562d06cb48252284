package search

import (
	"fmt"
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/race"
)

const (
	racing = "races"
	// The first holds of all pairs come early, until they have had the time of the search divided by raceShare.
	raceShare = 4
	// runsOfPair estimates the runs of a round: a warm-up, the serial orders, and the holds.
	runsOfPair = 7
)

// races adds the pairs of an application to the sweep. Each pair gets a round for its first holds, and later one for all.
type races struct {
	*service
	first, whole []*target // by pair
	cycles       int       // that they have begun
}

func (all *races) add(survey *profile.Survey) {
	tactics := all.tacticsFor(fault.OnPair)
	if len(tactics) == 0 || all.IsRestless {
		return
	}
	pairs := slices.Clone(survey.Pairs)
	isLead := func(p history.Pair) int {
		if p.IsOtherClient && p.Shared == 0 && slices.Contains(survey.Contended, p.First.Operation) {
			return 1
		}
		return 0
	}
	slices.SortStableFunc(pairs, func(a, b history.Pair) int { return isLead(b) - isLead(a) })
	for rank, pair := range pairs {
		all.first = append(all.first, all.addTarget(tactics[0], survey, race.Plan{Pair: pair, Holds: race.FirstHolds}, rank))
		all.whole = append(all.whole, all.addTarget(tactics[0], survey, race.Plan{Pair: pair, Holds: race.AllHolds}, len(pairs)+rank))
	}
}

func (all *races) addTarget(with *tactic, survey *profile.Survey, plan race.Plan, rank int) *target {
	expected := runsOfPair * roundOverhead
	for _, o := range survey.Operations {
		for _, step := range []history.OperationStep{plan.First, plan.Second} {
			if o.Name == step.Operation {
				expected += runsOfPair * time.Duration(o.LatencyMS+o.WorkMS/2) * time.Millisecond // both wait for the workers together
			}
		}
	}
	t := with.at("", func(m *move, f fault.Fault) {
		m.putAlone(plan.First.Operation, m.with(f, plan.Params()))
		m.expected = expected
	})
	t.name = profile.RacePrefix + fmt.Sprintf("%s, step %d, with %s, step %d, after %d shared steps: %s holds",
		plan.First.Operation, plan.First.Number, plan.DescribeSecond(), plan.Second.Number, plan.Shared, plan.Holds)
	t.setup = setup{workload: all.generalWorkload(), isSolo: true, isRace: true}
	// A step that is sent twice may reach a provider twice, for which a later fault would get the blame.
	t.ownsCluster = slices.ContainsFunc(all.Roles, func(r history.Role) bool { return r.External })
	t.isOnce = true
	t.rank = rank
	return all.table.add(t, racing)
}

// spent returns the time that the races have had.
func (all *races) spent() time.Duration {
	if len(all.first) == 0 {
		return 0
	}
	return all.first[0].activity().spent
}

// prioritize runs one chain of races at a time, beside the sweep if another cluster can run. A pair whose first holds have failed or have
// all missed gets no second round.
func (all *races) prioritize(remaining time.Duration, hasSweepBegun bool) {
	isRunning := slices.ContainsFunc(slices.Concat(all.first, all.whole), func(t *target) bool { return t.pending > 0 && !t.isStalled })
	hasCycles := all.Cycles == 0 || all.cycles < all.Cycles/(2*raceShare)
	isOverdue := all.cycles == 0 && all.For-remaining > all.For/raceShare // a busy host may never get a further cluster
	mustYield := all.cycles > 0 && all.isVerdictDue(remaining)
	hasTime := all.spent() < all.For/raceShare && !mustYield
	for i, t := range all.first {
		whole := all.whole[i]
		whole.priority = inDepth
		switch {
		case isRunning || t.hasOnlyMissed():
			t.priority = inDepth
		case hasCycles && hasSweepBegun && isOverdue:
			t.priority = paired
		case hasTime && hasCycles && hasSweepBegun:
			t.priority = all.priorityOfLengthy(paired)
		default:
			t.priority = everyday
		}
		if !isRunning && t.hits > 0 && !t.hasFailed && !whole.hasOnlyMissed() {
			whole.priority = early
		}
	}
}
