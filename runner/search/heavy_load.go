package search

import (
	"slices"

	"chaosctl/faults/fault"
	"chaosctl/metrics/profile"
	"chaosctl/runner/schedule"
)

// addHeavyLoad adds the targets with large bursts. A fill writes much data, and so reaches rare steps such as a compaction. An absence
// keeps a replica away during the burst, so that it must catch up from far behind.
func addHeavyLoad(s *service) {
	restart := s.kindFor(fault.OnRestart)
	observed := target{setup: setup{burst: s.tuning.HeavyBurst, observes: profile.StepsAndLinks}}
	if slices.ContainsFunc(s.cluster.testedRoles(), s.cluster.holdsData) {
		observed.priority = early
	}
	// A leak shows only without a restart.
	addFill(s, target{setup: setup{burst: s.tuning.LeakBurst}}, func(*move) {})
	addFillWithPowerCut(s)
	addFill(s, observed, func(m *move) {
		if restart != nil {
			m.putOn(schedule.OnIdle, m.aimed(restart.first(), "all"), 0)
			addActions(m, "any")
		}
	})
	for _, role := range s.cluster.testedRoles() {
		if !s.cluster.isReplicated(role) {
			continue
		}
		for _, k := range s.suiting(fault.OnAbsence) {
			s.table.add(target{
				name: "long absence of " + label(role) + ": " + k.Spec.Name, kinds: k.names(), setup: setup{burst: s.limitBurst(s.tuning.HeavyBurst)},
				write: func(m *move) { m.put(m.lasting(m.aimed(k.first(), m.oneOf(role)), m.between(3, 6)), 0) },
			}, catchingUp, "absences", role)
		}
		if restart == nil {
			continue
		}
		addFill(s, observed, func(m *move) {
			m.put(m.lasting(m.aimed(restart.first(), m.followerOf(role)), m.unit), 0)
			m.putOn(schedule.OnRestart, m.aimed(restart.first(), "any"), 2*m.speed.recovery())
		})
		addFill(s, target{setup: setup{burst: s.tuning.Growth * s.tuning.HeavyBurst}, rank: 1}, func(m *move) {
			const newRows = "inserts"
			if slices.Contains(s.Workloads, newRows) {
				m.options.Workload = newRows
			}
			catchUpFromDisks(m, role, restart)
		})
		s.table.add(target{
			name: "catch-up of " + label(role) + " from restarted peers", kinds: restart.names(), priority: early,
			setup: setup{workload: s.generalWorkload(), burst: s.limitBurst(s.tuning.HeavyBurst / s.tuning.Growth), isAlone: true},
			write: func(m *move) { catchUpFromDisks(m, role, restart) },
		}, catchingUp, "absences", role)
	}
}

// addFillWithPowerCut adds a fill of large values, which reach the steps that depend on the size of the data. Even a service that
// does not guarantee a sync must start again after the power cut.
func addFillWithPowerCut(s *service) {
	cuts := slices.DeleteFunc(s.tacticsFor(fault.OnRole), func(t *tactic) bool {
		cut := s.kindFor(fault.OnSync)
		return cut == nil || t.kind != cut.Spec.Name || isSilent(t.variants[0])
	})
	if len(cuts) == 0 || !slices.ContainsFunc(s.cluster.testedRoles(), s.cluster.holdsData) {
		return
	}
	t := target{name: "much data: " + cuts[0].kind, kinds: []string{cuts[0].kind}, priority: s.priorityOfStorage(), rank: 1}
	t.setup = largeValues(s, s.tuning.HeavyBurst)
	t.observes = profile.StepsAndLinks
	addFill(s, t, func(m *move) { m.putOn(schedule.OnIdle, m.aimed(m.variantOf(cuts[0]), m.holders("all")), 0) })
}

// addFill adds a target whose burst grows with each try.
func addFill(s *service, t target, write func(*move)) {
	t.burst = s.limitBurst(t.burst)
	t.isAlone = true
	t.write = func(m *move) {
		for range m.target.tries {
			m.options.Burst = s.limitBurst(s.tuning.Growth * m.options.Burst)
		}
		write(m)
	}
	s.table.add(t, filling)
}

// catchUpFromDisks restarts the peers of an absent replica before it returns, so that they must send what it has missed from their disks.
func catchUpFromDisks(m *move, role string, restart *kind) {
	members := m.cluster.members(role)
	last := len(members) - 1
	m.put(m.aimed(restart.first(), nodeSet(members[last:])), 0)
	m.putOn(schedule.OnIdle, m.lasting(m.aimed(restart.first(), nodeSet(members[:last])), briefDown), 0)
}

// addHinderedCatchUp adds a fault on the links of a replica that returns from far behind.
func addHinderedCatchUp(s *service, role string, t *tactic) {
	restart := s.kindFor(fault.OnRestart)
	if restart == nil || !s.cluster.isReplicated(role) || s.cluster.isTrusted(role) {
		return
	}
	one := t.at("catch-up of "+label(role), func(m *move, f fault.Fault) {
		node := m.victimOf(role)
		f = m.with(m.aimed(f, node), params{"direction": "both"})
		m.putOn(schedule.OnRestart, m.lasting(f, m.speed.restart()+m.long()), 0)
		m.put(m.lasting(m.aimed(restart.first(), node), m.long()), 0)
	})
	one.burst = s.limitBurst(s.tuning.HeavyBurst)
	one.isAlone = true // the next restart would begin the transfer anew
	s.table.add(one, catchingUp, "transfers", role)
}
