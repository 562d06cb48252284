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
		for _, k := range s.kinds {
			one := target{name: activity + ": " + k.Spec.Name, kinds: k.names(), setup: setup{workload: workload}}
			switch {
			case k.Spec.Action:
				one.write = func(m *move) {
					m.put(k.first(), actionPause)
					for range actionRuns - 1 {
						m.awaitRecovery()
						m.put(k.first(), actionPause)
					}
				}
				one.priority = s.priorityOfWaits()
				s.table.add(one, activity, "actions")
			case isCommon(k):
				one.write = func(m *move) { overlap(m, k) }
				s.table.add(one, activity, "faults")
			}
		}
	}
}
