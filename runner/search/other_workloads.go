package search

import (
	"time"

	"chaosctl/faults/fault"
)

// leaseTime lets the leases of clients expire after a failover.
const leaseTime = 4 * time.Second

// An action is cheap, and its effect depends on the last change before it, so each run gets a new burst.
// The pauses let clients resume from the state that it leaves.
const (
	actionRuns  = 12
	actionPause = 150 * time.Millisecond
)

// addOtherWorkloads makes each further workload an activity. Its clients have sessions, which must outlive maintenance, a stalled
// leader and common faults.
func addOtherWorkloads(s *service) {
	for _, workload := range s.OtherWorkloads {
		activity := "workload " + workload
		for _, t := range s.tacticsFor(fault.OnStall) {
			one := t.at(activity+", stalled leader", func(m *move, f fault.Fault) {
				m.put(m.lasting(m.aimed(f, primary), 2*m.unit+leaseTime), m.between(0.5, 1.5))
			})
			one.setup = setup{workload: workload, isAlone: true}
			one.priority = s.priorityOfWaits()
			s.table.add(one, activity, "stalls")
		}
		if len(s.actions()) > 0 {
			t := target{name: activity + ": actions", priority: s.priorityOfWaits(), write: repeatActions}
			t.setup = setup{workload: workload, isAlone: true}
			s.table.add(t, activity, "actions")
		}
		for _, k := range s.kinds {
			if isCommon(k) && !k.Spec.Action {
				t := target{name: activity + ": " + k.Spec.Name, kinds: k.names(), setup: setup{workload: workload}}
				t.write = func(m *move) { overlap(m, k) }
				s.table.add(t, activity, "faults")
			}
		}
	}
}

// repeatActions runs all actions after each of some bursts.
func repeatActions(m *move) {
	for run := range actionRuns {
		if run > 0 {
			m.awaitRecovery()
		}
		for _, k := range m.actions() {
			m.put(k.first(), actionPause)
		}
	}
}
