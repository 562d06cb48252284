package search

import (
	"chaosctl/faults/fault"
)

// maxCalmTries bounds the time for a crash that always leads to a known failure.
const maxCalmTries = 5

// addCalmCrashes lets a service with known failures still test its guarantees, which only a cycle that passes can do.
//
// Suppose that a kill within a write leaves a stale lock, and that this is known. With 16 clients, nearly each kill does that, and the
// search is inconclusive. With one client, most kills find no lock. The kill is repeated until it passes.
func addCalmCrashes(s *service) {
	restart := s.kindFor(fault.OnRestart)
	if len(s.Known) == 0 || restart == nil {
		return
	}
	t := target{setup: setup{isAlone: true, ownsCluster: true}, priority: profiling, isOnce: true, needsPass: true}
	t.write = func(m *move) {
		m.options.Clients = 1
		m.options.Burst = s.tuning.LightBurst
		m.put(m.aimed(restart.first(), m.holders("all")), leadTime+m.short())
	}
	s.table.add(t, "calm crashes")
}
