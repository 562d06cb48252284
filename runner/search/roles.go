package search

import (
	"cmp"

	"chaosctl/faults/fault"
)

// addRoles adds the faults that hit a node of each role, or all of them.
func addRoles(s *service) {
	for _, role := range s.cluster.ownRoles() {
		isTrusted := s.cluster.isTrusted(role)
		hasEveryday := map[string]bool{}
		for _, t := range s.tacticsFor(fault.OnRole, fault.OnDisk) {
			actsOnData := t.target == fault.OnDisk || needsData(t.variants[0])
			if actsOnData && !s.cluster.holdsData(role) {
				continue
			}
			if isTrusted && t.target == fault.OnDisk && hasEveryday[t.kind] { // to its callers, all errors of a kind look alike
				continue
			}
			one := t.at(label(role), func(m *move, f fault.Fault) { hitRole(m, role, f) })
			if t.target == fault.OnDisk {
				one = t.at("disk of "+label(role), func(m *move, f fault.Fault) { hitDisk(m, role, f) })
			}
			if t.target == fault.OnRole && !one.isSilent {
				addUnderHeavyLoad(s, one, role)
			}
			if !hasEveryday[t.kind] {
				one.priority = everyday
			}
			hasEveryday[t.kind] = true
			switch {
			case !one.isSilent:
				added := s.table.add(one, onRoles, role, t.kind)
				if isTrusted {
					added.path[1].share = s.tuning.TrustedShare
				}
			case s.Nodes > 1:
				s.table.add(one, waiting, "silence", role)
				addFailoverAfter(s, one, t, role)
			}
		}
		if s.Nodes > 1 {
			addLeases(s, role)
		}
		if s.cluster.hasPrimary(role) {
			addStalledLeader(s)
		}
	}
}

// addUnderHeavyLoad repeats the target of a role within a large burst. A light one seldom changes a key twice while the fault is active.
func addUnderHeavyLoad(s *service, t target, role string) {
	t.name += ", under heavy load"
	t.workload = s.generalWorkload()
	t.burst = s.limitBurst(s.tuning.HeavyBurst)
	s.table.add(t, onRoles, role, "heavy load")
}

// addStalledLeader keeps the leader from its work until another node has replaced it. It then continues as if it were still the leader.
func addStalledLeader(s *service) {
	for _, t := range s.tacticsFor(fault.OnStall) {
		one := t.at("stalled leader", func(m *move, f fault.Fault) { m.put(m.lasting(m.aimed(f, primary), m.unit+m.long()), 0) })
		one.workload = s.generalWorkload()
		one.priority = early
		s.table.add(one, waiting, "stalled leader")
	}
}

func addLeases(s *service, role string) {
	for _, t := range s.tacticsFor(fault.OnLease) {
		s.table.add(t.at("leases of "+label(role), func(m *move, f fault.Fault) {
			m.put(m.lasting(m.aimed(f, m.oneOf(role)), s.outlasting(s.recoveryLimit())), 0)
		}), waiting, "leases", role)
	}
}

func label(role string) string { return cmp.Or(role, "node") }

// hitRole hits all replicas in the second try, in a third of the later ones, and whenever the tactic asks for that.
func hitRole(m *move, role string, f fault.Fault) {
	duration := m.duration()
	if duration < m.unit && restarts(f.Spec) {
		f = m.maybeRestarted(f)
	} else {
		f = m.lasting(f, duration)
	}
	_, losesDisks := f.Injector.(fault.DiskLoser)
	isWholeCluster := len(m.cluster.members(role)) == m.size
	wouldHitAllLinks := isWholeCluster && f.Spec.ActsOnLinks()
	canHitAll := !losesDisks && !wouldHitAllLinks
	isDrawnForAll := m.target.tries > 1 && m.random.IntN(3) == 0
	isTurnOfAll := m.target.tries == 1 || isDrawnForAll
	choosesAll := canHitAll && isTurnOfAll
	asksForSeveral := f.Aim(m.size, 0).Count > 1
	if asksForSeveral || choosesAll {
		m.putOnEach(f, m.cluster.members(role))
	} else {
		m.put(m.aimed(f, m.oneOf(role)), 0)
	}
}

func hitDisk(m *move, role string, f fault.Fault) {
	nodes := m.victims(role)
	if f.Aim(m.size, 0).Count > 1 {
		nodes = m.cluster.members(role)
	}
	m.put(m.lasting(m.aimed(f, nodeSet(nodes)), m.short()), 0)
	if !m.cluster.isTrusted(role) {
		followError(m, nodes)
	}
}
