package search

import (
	"fmt"
	"math/bits"
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/metrics/profile"
)

// workTime is how long each kind of work gets to reach its functions.
const workTime = 500 * time.Millisecond

// addCoverage adds the cycle that finds functions. It does one kind of work after the other: changes, and then each action.
func addCoverage(s *service) {
	if len(s.tacticsFor(fault.OnFunction)) == 0 {
		return
	}
	t := target{setup: setup{observes: profile.Functions, isAlone: true}, priority: profiling, isOnce: true}
	t.write = func(m *move) {
		m.options.Workload = s.generalWorkload()
		m.options.Burst = s.limitBurst(s.tuning.MediumBurst)
		at := 2 * workTime
		for _, k := range s.actions() {
			m.put(k.first(), at)
			at += workTime
		}
		m.options.Load = at
	}
	s.table.add(t, findingFunctions)
}

// spreadRank orders the positions 0 to 7 as 0, 4, 2, 6, 1, 5, 3, 7, and more of them likewise (van der Corput, 1935). Functions that
// run one after the other leave about the same state in a crash. So each try goes into the widest gap between the earlier ones.
func spreadRank(position int) int { return int(bits.Reverse16(uint16(position))) }

// addFunction adds the crashes at a function.
func addFunction(s *service, function profile.Function, rank int) {
	name := fmt.Sprintf("%s, %s, function %s", label(function.Role), function.Work, function.Name)
	branches := []string{atFunctions, function.Role, function.Work}
	action := slices.IndexFunc(s.kinds, func(k *kind) bool { return k.Spec.Action && k.Spec.Name == function.Work })
	if action >= 0 {
		branches[0] = atActions
	}
	for _, t := range s.tacticsFor(fault.OnFunction) {
		one := t.at(name, func(m *move, f fault.Fault) {
			f = m.maybeRestarted(m.with(f, params{"function": function.Name, "wait": workTime}))
			switch {
			case action >= 0:
				node := m.victimOf(function.Role)
				m.put(m.aimed(f, node), 0)
				m.put(m.lasting(m.aimed(s.kinds[action].first(), node), workTime), armTime/2)
			case function.NeedsLeader && m.cluster.hasPrimary(function.Role):
				m.put(m.aimed(f, primary), 0)
			default: // at a later entry, the changes before it are not stored yet
				m.put(m.with(m.aimed(f, m.followerOf(function.Role)), params{"n": 2}), 0)
			}
		})
		one.workload = s.generalWorkload() // another one may not reach the function
		one.rank = rank
		s.table.add(one, branches...)
	}
}

// addIntensiveKinds repeats some of the kinds that draw their own places, and so need no profile.
func addIntensiveKinds(s *service, selects func(*kind) bool) {
	for _, k := range s.kinds {
		if k.Weight == fault.Intensive && selects(k) {
			s.table.add(target{kinds: k.names(), isDrawn: true, write: func(m *move) { addDrawn(m, k) }}, atFunctions, k.Spec.Name)
		}
	}
}
