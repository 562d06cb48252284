package search

import (
	"time"

	"chaosctl/faults/fault"
	"chaosctl/runner/schedule"
)

// maxErrorRecording is in seconds. It leaves half of the shortest cycle to the errors.
const maxErrorRecording = 4

// addCrashPoints adds cycles that record the life of one node, and give it a crash or an error at each of its calls.
func addCrashPoints(s *service) {
	if len(s.cluster.testedRoles()) == 0 {
		return
	}
	var crashes, errors []fault.Fault
	for _, text := range s.CrashPoints {
		f, _ := fault.Parse(s.Kinds, text) // the campaign supports it
		if restarts(f.Spec) {
			crashes = append(crashes, f)
		} else {
			errors = append(errors, f)
		}
	}
	first := early
	if s.Nodes == 1 {
		first = profiling
	}
	addPoints(s, target{name: "crash points of one node", priority: first}, crashes, s.generalWorkload())
	addPoints(s, target{name: "error points of one node", priority: s.priorityOfStorage(), rank: 1}, errors, s.generalWorkload())
	if s.LargeWorkload != "" {
		addPoints(s, target{name: "crash points with large values", priority: s.priorityOfStorage(), rank: 2}, crashes, s.LargeWorkload)
		addPoints(s, target{name: "error points with large values", rank: 3}, errors, s.LargeWorkload)
	}
}

// addPoints adds a target for crash points whose tries use the faults in turn. Later tries run longer.
func addPoints(s *service, t target, faults []fault.Fault, workload string) {
	if len(faults) == 0 {
		return
	}
	t.kinds = []string{faults[0].Spec.Name}
	t.setup = setup{isAlone: true, ownsCluster: true}
	t.needs = s.speed.chainTime()
	t.write = func(m *move) {
		f := faults[m.target.tries%len(faults)]
		m.put(f, 0)
		length := s.speed.clusterTime() * time.Duration(1+m.target.tries)
		m.options = schedule.Options{Workload: workload}
		if !restarts(f.Spec) { // each error needs a run of its own
			m.options.Record = time.Duration(min(1+m.target.tries, maxErrorRecording)) * time.Second
			length *= 2
		}
		m.options.CrashPoints = min(length, time.Minute, m.remaining.Round(time.Second))
		if s.Nodes > 1 {
			m.options.Nodes = 1
		}
	}
	s.table.add(t, atCrashPoints)
}
