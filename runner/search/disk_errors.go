package search

import (
	"slices"
	"time"

	"chaosctl/cluster/hook/filecall"
	"chaosctl/faults/fault"
	"chaosctl/metrics/profile"
	"chaosctl/runner/crashplan"
)

// failingNodes returns the nodes whose disks fail in this try. Every third try, starting with the first, takes all nodes of the role,
// because healthy peers would repair the damage of one. The other tries take one node.
func failingNodes(m *move, role string) []int {
	if m.target.tries%3 == 0 {
		return m.cluster.members(role)
	}
	return m.victims(role)
}

// followError adds what happens to the nodes after a disk error: a crash, a clean stop, or nothing. crashplan.EndingOfTry varies that
// between the tries of a target. The service must first acknowledge a new change, because many bugs lose only the changes after the
// error.
func followError(m *move, nodes []int) {
	turn := crashplan.EndingOfTry(m.target.tries)
	ending, ok := m.crash()
	if stop := cleanStop(m); turn == crashplan.Stops && stop != nil {
		ending = stop.first()
		nodes = nodes[:1]
	}
	if ok && turn != crashplan.GoesOn {
		m.awaitRecovery()
		m.put(m.maybeRestarted(m.aimed(ending, nodeSet(nodes))), m.between(0.02, 0.2))
	}
}

// cleanStop returns the kind that ends a node without a crash, or nil.
func cleanStop(m *move) *kind {
	for _, k := range m.suiting(fault.OnRole) {
		isCrash := suits(k.Kind, fault.OnRestart) || suits(k.Kind, fault.OnSync)
		if restarts(k.Spec) && !isCrash && m.canAdd(k.first()) {
			return k
		}
	}
	return nil
}

// errorGroup returns the branch for the errors at a step. Catch-up and failover share one branch, because their many steps mostly
// repeat those of the load.
func errorGroup(step profile.Step, activity string) string {
	switch step.Phase {
	case profile.Load:
		return activity
	case profile.Start:
		return "recovery"
	}
	return "replication"
}

// errorTactics returns the tactics that can make a file call fail.
func errorTactics(s *service, call string) []*tactic {
	return slices.DeleteFunc(s.tacticsFor(fault.OnStep), func(t *tactic) bool { return !t.isError() || !t.accepts(call) })
}

// addUnprofiledErrors adds the errors at calls that a profile cannot tell apart, or does not see.
func addUnprofiledErrors(s *service) {
	for _, role := range s.cluster.testedRoles() {
		if s.cluster.holdsData(role) {
			addLargeCommits(s, role)
			addBackgroundReads(s, role)
		}
	}
}

// addLargeCommits sweeps one error over the writes of commits. A commit of a B-tree may write its overflow pages, its leaf, its free
// list and its header, all to one file. Its rollback may be wrong for only one of them. Replicas leave this to the crash points
// of one node, which cost a fraction.
func addLargeCommits(s *service, role string) {
	isLeftToCrashPoints := s.cluster.isReplicated(role) && len(s.CrashPoints) > 0
	if s.LargeWorkload == "" || isLeftToCrashPoints {
		return
	}
	for rank, t := range errorTactics(s, filecall.Write) {
		one := t.at(label(role)+", large commits", func(m *move, _ fault.Fault) {
			nth := 1 + m.target.tries%s.tuning.CallsPerCommit
			f := m.with(t.variants[0], params{"call": filecall.Write, "nth": nth, "for": m.unit / 4})
			nodes := failingNodes(m, role)
			m.putOnEach(f, nodes)
			followError(m, nodes)
		})
		one.setup = largeValues(s, s.tuning.CallsPerCommit)
		one.isDrawn = true
		if rank == 0 {
			one.priority = s.priorityOfStorage()
		}
		s.table.add(one, failingCalls, role, "large commits")
	}
}

// addBackgroundReads fails a read during a large burst. If the clients only write, that read belongs to a compaction or a checkpoint.
func addBackgroundReads(s *service, role string) {
	for _, t := range errorTactics(s, filecall.Read) {
		one := t.at(label(role)+", reads under heavy load", func(m *move, f fault.Fault) {
			nth := 1 + m.target.tries/len(t.variants)%s.tuning.CallsPerCommit
			nodes := nodeSet(failingNodes(m, role))
			f = m.with(f, params{"call": filecall.Read, "nth": nth, "for": 2 * time.Second})
			failed := m.put(m.aimed(f, nodes), 0)
			if restart := s.kindFor(fault.OnRestart); restart != nil { // a cache could hide the damage
				m.put(m.aimed(restart.first(), nodes), failed.end()+armTime)
			}
		})
		one.setup = largeValues(s, s.tuning.HeavyBurst)
		one.isAlone = true
		s.table.add(one, failingCalls, role, "reads")
	}
}

// largeValues returns the setup for a burst of large values, if the service has them.
func largeValues(s *service, burst int) setup {
	return setup{workload: s.LargeWorkload, burst: s.limitBurst(burst), hasLargeValues: s.LargeWorkload != ""}
}
