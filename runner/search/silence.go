package search

import (
	"chaosctl/faults/fault"
	"chaosctl/metrics/owed"
)

// addFailoverAfter repeats the target of a silent fault on a follower. The leader then stays away until another one serves. Followers
// need their connections to each other only for that, so a dead one goes unnoticed until then.
func addFailoverAfter(s *service, plain target, t *tactic, role string) {
	restart := s.kindFor(fault.OnRestart)
	if restart == nil || !s.cluster.isReplicated(role) || !owed.Survives(s.guaranteedCluster(), s.cluster.members(role)[:1]) {
		return
	}
	if excuseOf(s, t.variants[0]) == ownExcuse || excuseOf(s, restart.first()) == ownExcuse {
		return
	}
	failover := plain
	failover.name += ", and a failover"
	failover.isAlone = true
	failover.write = func(m *move) {
		members := s.cluster.members(role)
		leader := nodeSet(members[:1])
		follower := nodeSet(members[len(members)-1:])
		if s.cluster.hasPrimary(role) {
			leader = primary
			follower = peer
		}
		f := m.with(m.aimed(m.variantOf(t), follower), params{"direction": "both", "peers": s.cluster.selector(role)})
		m.put(m.lasting(f, m.short()), 0)
		m.awaitRecovery()
		m.put(m.aimed(restart.first(), leader), m.unit) // without a downtime, it returns only after the liveness check
	}
	if t.target != fault.OnRole {
		failover.priority = s.priorityOfWaits()
	}
	s.table.add(failover, waiting, "silence", "failover of "+role)
}
