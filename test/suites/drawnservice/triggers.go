package main

import "time"

// trigger says when a defect is active. One whose name begins with "after" lasts as long as the process.
type trigger int

const (
	afterRestart trigger = iota
	afterPause
	afterWorkerPause
	afterPeerLoss
	afterDatabaseLoss
	afterSomeTime
	duringRecovery
	whilePeerIsAway
	whileLeaderIsAway
	whileCacheIsAway
)

const (
	recoveryTime = 3 * recoveryLimit // of duringRecovery
	lifetime     = 3 * time.Second   // of afterSomeTime; it ends before the load of a control does
)

// fits reports whether the fault of a shape causes the trigger. An outage that ends with the fault also needs a promise to break.
func (t trigger) fits(s shape) bool {
	f := s.fault
	needsFailover := s.hasFailover && f.role.serves() && f.length == longFault
	switch t {
	case afterRestart, duringRecovery:
		return f.restartsServer()
	case afterPause:
		return f.role.serves() && f.action == pause
	case afterWorkerPause:
		return f.role == worker && f.action == pause
	case afterPeerLoss:
		return f.role.serves() && f.node != 0 && f.length == shortFault
	case afterDatabaseLoss:
		return f.role == database && f.length == shortFault
	case whilePeerIsAway:
		return needsFailover
	case whileLeaderIsAway:
		return needsFailover && s.hasLeader && f.node == 0
	case whileCacheIsAway:
		return s.isCacheOptional && f.role == cache && f.length == longFault
	default:
		return f.action == control
	}
}

// affectedNode returns the node of the fault if the trigger occurs only there. Otherwise node 0 stands for the service.
func (t trigger) affectedNode(f fault) int {
	if t == afterRestart || t == afterPause || t == duringRecovery {
		return f.node
	}
	return 0
}

// outage returns how long the node's defect has been active, or its whole length if that is certain. It is 0 for an inactive defect.
func (n *node) outage() time.Duration {
	d := n.shape.defect
	if d == nil || !d.isIn(n.role) || !n.hasKeysIn(d.scope) {
		return 0
	}
	switch d.trigger {
	case afterRestart:
		return lengthIf(n.isRestart, forever)
	case afterPause, afterWorkerPause:
		return lengthIf(n.recorder.wasPaused(), forever)
	case afterPeerLoss:
		return lengthIf(n.members.hasLost(n.role), forever)
	case afterDatabaseLoss:
		return lengthIf(n.members.hasLost(database), forever)
	case duringRecovery:
		return lengthIf(n.isRestart && time.Since(n.started) < recoveryTime, recoveryTime)
	case whilePeerIsAway:
		return lengthIf(n.members.isConnected(), n.members.absence(n.role))
	case whileLeaderIsAway:
		return lengthIf(n.members.isConnected() && n.members.isFirst() && n.number != 0, n.members.absence(n.role))
	case whileCacheIsAway:
		return n.members.absence(cache)
	default:
		return lengthIf(time.Since(n.started) > lifetime, forever)
	}
}

func (n *node) hasKeysIn(s scope) bool {
	switch s {
	case oldKeys:
		return len(n.table.recovered) > 0
	case failedKeys:
		return !n.failedKeys.isEmpty()
	default:
		return true
	}
}

func lengthIf(isActive bool, length time.Duration) time.Duration {
	if isActive {
		return length
	}
	return 0
}
