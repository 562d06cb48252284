package search

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster/hook/filecall"
	"chaosctl/faults/fault"
	"chaosctl/metrics/profile"
	"chaosctl/runner/schedule"
)

// addStep adds the crashes and errors at a call on a file. A rare step has the load that reaches it.
func addStep(s *service, step profile.Step, load setup) {
	name := fmt.Sprintf("%s, %s, %s of %s", label(step.Role), step.Phase, step.Call, step.File)
	targetType := fault.OnStep
	if step.Call == filecall.Send {
		name = fmt.Sprintf("%s, %s, send with unsynced %s", label(step.Role), step.Phase, step.File)
		targetType = fault.OnUnsyncedSend
	}
	activity := atSteps
	if load.burst > 0 {
		activity = atRareSteps
	}
	for _, t := range s.tacticsFor(targetType) {
		if !t.accepts(step.Call) {
			continue
		}
		one := t.at(name, func(m *move, f fault.Fault) { hitStep(m, step, atStep(m, step, t, f)) })
		one.name = name + ": " + t.nameWithout("call")
		one.setup = load
		one.rank = slices.Index(t.bestAt, step.Call)
		if one.rank < 0 { // another tactic probably leaves the same state
			one.rank = len(filecall.Changes())
		}
		if t.isError() {
			s.table.add(one, failingCalls, step.Role, errorGroup(step, activity))
		} else {
			s.table.add(one, activity, step.Role, string(step.Phase), name)
		}
	}
}

// atStep aims a fault at a step. If a variant does not suit the phase, the plain tactic takes its place.
func atStep(m *move, step profile.Step, t *tactic, f fault.Fault) fault.Fault {
	isRare := m.target.burst > 0
	wait := time.Second
	switch step.Phase {
	case profile.Load:
		if isRare {
			wait = roundUp(2 * time.Duration(step.IntervalMS) * time.Millisecond)
		}
	case profile.Failover:
		wait = 3 * m.unit
	case profile.Start, profile.CatchUp:
		if _, isAccepted := m.set(f, "during", step.Phase); !isAccepted {
			f, _ = fault.Parse(m.Kinds, t.name) // its kind was validated
		}
		f = m.with(f, params{"during": step.Phase})
		wait = 2*m.speed.recovery() + time.Second
	}
	if step.Phase == profile.CatchUp && m.cluster.isReplicated(step.Role) {
		f = m.with(f, params{"away": m.unit / 2})
	}
	n := 1
	if recursSoon := !isRare || step.Call == filecall.Write; recursSoon && m.target.tries > 0 {
		n += m.random.IntN(min(max(step.Count, 1), m.tuning.CallsPerUpdate))
	}
	if strings.Contains(step.File, "*") || step.Call == filecall.Rename {
		f = m.with(f, params{"wildcard": "id"})
	}
	duration := wait / 2 // of an error, which does not end with its first hit
	if !isRare && step.Phase != profile.Failover {
		duration = m.short()
	}
	return m.with(f, params{"call": step.Call, "file": step.File, "n": n, "nth": n, "wait": wait, "for": duration})
}

// hitStep adds a fault at a step, and the faults or actions that cause that step.
func hitStep(m *move, step profile.Step, f fault.Fault) {
	isRare := m.target.burst > 0
	isError := !restarts(f.Spec)
	isReplica := m.cluster.isReplicated(step.Role)
	node := m.victimOf(step.Role)
	failing := m.victims(step.Role)
	switch {
	case step.Phase == profile.Load && isError:
		failing = failingNodes(m, step.Role)
	case step.Phase == profile.CatchUp && isRare && isReplica && !isError: // the crash after an error needs a fixed node
		node = m.followerOf(step.Role)
	case step.Phase == profile.Load && !isError && !isRare:
		node = m.oneOf(step.Role)
	}
	f = m.maybeRestarted(f)
	isCatchUpWithoutPeers := step.Phase == profile.CatchUp && !isReplica
	followsOwnRestart := step.Phase == profile.Start || isCatchUpWithoutPeers
	switch {
	case step.Phase == profile.Failover:
		hitFailover(m, step.Role, f)
	case step.Call == filecall.Send && step.Phase == profile.Load && canShiftQuorum(m.service, step.Role) && m.target.tries%2 == 0:
		shiftQuorum(m, step.Role, f)
	case isRare && followsOwnRestart:
		m.putOn(schedule.OnIdle, m.aimed(f, node), 0)
	case isError:
		m.putOnEach(f, failing)
		causeStep(m, step, node)
		followError(m, failing)
	default:
		m.put(m.aimed(f, node), 0)
		causeStep(m, step, node)
	}
}

// causeStep runs the actions of the system, if the load may not reach a step.
func causeStep(m *move, step profile.Step, node string) {
	if m.target.burst > 0 && step.Phase == profile.Load {
		addActions(m, node)
	}
}

func canShiftQuorum(s *service, role string) bool {
	return s.separator() != nil && s.cluster.holdsData(role) && len(s.cluster.members(role)) > 2
}

// shiftQuorum makes the service depend on a node that has crashed, because its peers could hide the damage. One minority falls behind
// until the crash. Then the other peers are cut off, so that only the victim has the newest writes.
func shiftQuorum(m *move, role string, crash fault.Fault) {
	members := m.cluster.members(role)
	shuffle(m.random, members)
	peers := members[1:]
	minority := len(peers) / 2
	cut := m.separator().first()
	shift := m.put(m.lasting(m.aimed(crash, nodeSet(members[:1])), m.unit/2), m.long()).end()
	m.put(m.lasting(m.aimed(cut, nodeSet(peers[:minority])), shift), 0)
	m.put(m.lasting(m.aimed(cut, nodeSet(peers[minority:])), m.long()+m.speed.restart()), shift-armTime)
}

// hitFailover lets a fault wait on one node while another one ends.
func hitFailover(m *move, role string, f fault.Fault) {
	m.put(m.aimed(f, m.followerOf(role)), 0)
	members := m.cluster.members(role)
	other := nodeSet([]int{members[(m.victim+1)%len(members)]})
	if m.cluster.hasPrimary(role) {
		other = primary
	}
	if restart := m.kindFor(fault.OnRestart); restart != nil && m.canAdd(restart.first()) {
		m.put(m.lasting(m.aimed(restart.first(), other), m.unit), armTime)
	}
}

// addActions runs each action of the system on a node.
func addActions(m *move, node string) {
	for _, k := range m.actions() {
		m.put(m.aimed(k.first(), node), armTime)
	}
}
