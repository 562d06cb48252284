package model

import (
	"slices"
	"strings"
	"time"

	"chaosctl/metrics/history"
	"chaosctl/metrics/owed"
)

// Events finds the events of a cycle that put a promise to the test.
type Events struct{ *Model }

// Failover reports whether a change began and was acknowledged while a node was down that the others had to replace, and whether
// the service had to accept one then.
func (m Events) Failover() (isTested, wasPossible bool) {
	for _, c := range m.conditions {
		isKill := c.state == down && c.proven.Length() > 0 && c.fault != nil && c.fault.Killed
		if !isKill || m.Roles.Of(c.node).Optional || !m.leads(c.node, c.possible.From) {
			continue
		}
		switch {
		case !m.servesAllKeys(c.proven):
			wasPossible = wasPossible || m.promisesFailover(m.possibly(down, c.at))
		case m.isAwaited(c.node):
			return true, true
		}
	}
	return false, wasPossible
}

// isAwaited reports whether acknowledgements depend on a node or its replacement. They say nothing about a background worker.
func (m Events) isAwaited(node int) bool {
	role := m.Roles.Of(node)
	hasLed := slices.ContainsFunc(m.Leaders, func(l history.LeaderReport) bool { return l.Node == node })
	return role.Serves || role.HoldsData && len(m.Holding()) > 1 || hasLed
}

// promisesFailover reports whether the service must go on without some nodes. Releases without the liveness check demanded a majority
// even of a pair, and their campaigns keep their verdicts.
func (m Events) promisesFailover(dead []int) bool {
	if len(m.Liveness) == 0 {
		return m.MustServe(dead)
	}
	return owed.Survives(m.History, dead)
}

// CanSpareLeader reports whether the service must go on without any one node that holds data.
func (m Events) CanSpareLeader() bool {
	return !slices.ContainsFunc(m.Holding(), func(node int) bool { return !m.promisesFailover([]int{node}) })
}

// leads reports whether a node was the leader at a time. Without a leader, every node counts, except read-only replicas. If the
// system did not name its leader, it is the node that had acknowledged last.
func (m *Model) leads(node int, at time.Duration) bool {
	leader, since := anyNode, history.Never
	for _, l := range m.Leaders {
		if l.At <= at {
			leader = l.Node
		}
	}
	switch {
	case leader != anyNode:
	case len(m.Writers) > 1:
		return slices.Contains(m.Writers, node) || !m.Roles.Of(node).Serves
	case len(m.Writers) == 1 && m.Roles.Of(m.Writers[0]).IsFrontEnd():
		return true
	default:
		for i := range m.Operations {
			if op := &m.Operations[i]; isAck(op) && !op.Probe && !op.Routed && since < op.Returned && op.Returned <= at {
				leader, since = op.Node, op.Returned
			}
		}
	}
	return node == leader
}

// CatchUp reports whether a node that returned had missed an acknowledged change, and whether clients got no acknowledgement at
// all while one was away, although enough others remained.
func (m Events) CatchUp() (isTested, wasPossible bool) {
	for _, c := range m.conditions {
		if c.fault == nil || !c.fault.Effective || c.possible.Until == history.Unbounded || len(m.Holding()) < 2 || !m.Roles.Of(c.node).HoldsData {
			continue
		}
		misses := c.proven.covers
		switch c.state {
		case lossy:
			misses = func(op *history.Operation) bool { return c.fault.Disk == history.DiskEmpty && op.Returned < c.at }
		case cutOff:
			isMinority := len(m.Holding(c.peers...)) < m.copies()
			misses = func(op *history.Operation) bool {
				return c.proven.covers(op) && (op.Routed && isMinority || !op.Routed && slices.Contains(c.peers, op.Node))
			}
		case stopped, down:
		default:
			continue
		}
		if isOwn := m.concerns(c.node); m.hasAck(func(op *history.Operation) bool { return misses(op) && isOwn(op) }) {
			return true, true
		}
		wasPossible = wasPossible || c.proven.Length() > 0 && !c.fault.Restarted && m.MustServe(append(m.possibly(down, c.proven.From), c.fault.Nodes...)) &&
			!m.hasAck(func(op *history.Operation) bool { return op.Overlaps(c.proven.From, c.possible.Until) })
	}
	return m.HasRows() && len(m.Holding()) > 1 && slices.ContainsFunc(m.Namespaces(), (*Rows).hasReturnedBehind), wasPossible
}

// hasReturnedBehind reports whether the first reading of a restarted node lacks a write.
func (r *Rows) hasReturnedBehind() bool {
	return slices.ContainsFunc(r.ObservationsAt(history.AtFirst), func(o history.Observation) bool {
		return o.Readable() && r.Model.ShowsDisk(o) && len(r.Missing(r.RequiredAt(o), r.Held(o))) > 0
	})
}

// CrashedWithData reports whether a fault ended a node that holds data, after the acknowledgement of a change that had to survive that.
func (m Events) CrashedWithData() bool { return m.find(down, m.endangersData) != nil }

func (m Events) endangersData(c *condition) bool {
	if !c.isEffective() || !m.Roles.Of(c.node).HoldsData {
		return false
	}
	return m.hasAck(func(op *history.Operation) bool { return op.Returned <= c.at && m.Holds(op, c.at) })
}

// PromisesSync reports whether a system keeps acknowledged changes at all, and also in a power cut.
func PromisesSync(g history.Guarantees) bool {
	return !g.Unsynced && (g.Durable || g.AtLeastOnce || g.ExactlyOnce)
}

// PowerCut reports whether a missing fsync would have shown, and whether acknowledged changes met a power cut at all. The peers of a node
// repair its loss, unless they lose power too, or it is read before it hears from them.
func (m Events) PowerCut() (isVisible, hasHappened bool) {
	for i := range m.conditions {
		if c := &m.conditions[i]; c.state == down && c.isPowerCut() && m.endangersData(c) {
			hasHappened = true
			isVisible = isVisible || c.tookAllUnsynced() && (m.cutsAllCopies(c) || m.showsOwnChanges(c))
		}
	}
	return isVisible, hasHappened
}

func (c *condition) isPowerCut() bool {
	return c.isEffective() && c.fault.Facts[history.DisksCut] > 0 && c.fault.Facts[history.DisksUnseen] == 0
}

func (c *condition) tookAllUnsynced() bool {
	return c.isPowerCut() && c.fault.Facts[history.DisksUnexplained] == 0
}

func (m Events) cutsAllCopies(c *condition) bool {
	cut := m.nodes(down, func(other *condition) bool { return other.tookAllUnsynced() && other.possible.has(c.at) })
	spared := m.Holding(cut...)
	switch {
	case !m.HasFullCopies() && m.copies() == 1:
		return true
	case m.Expectations.Family == history.Applications: // its other databases hold other data
		return !slices.ContainsFunc(spared, func(node int) bool { return m.Roles.Of(node).CanReplace(m.Roles.Of(c.node)) })
	}
	return len(spared) == 0
}

// showsOwnChanges reports whether a crashed node had acknowledged a change itself, and was read alone after its restart.
func (m Events) showsOwnChanges(c *condition) bool {
	wasRead := m.HasRows() && slices.ContainsFunc(m.ObservationsAt(history.AtFirst), func(o history.Observation) bool {
		return o.Node == c.node && c.possible.meets(o.Began-1, o.Began) && o.Readable() && m.ShowsDisk(o)
	})
	return wasRead && m.hasAck(func(op *history.Operation) bool { return op.Node == c.node && !op.Routed && op.Returned <= c.at })
}

// ShowsTwoCopies reports whether clients can see different copies of a key.
func (m Events) ShowsTwoCopies() bool {
	return len(m.Holding()) > 1 && len(m.Serving()) > 1 && (m.HasFullCopies() || m.copies() > 1)
}

// RestartedWithoutData reports whether a node was started on an empty or older disk.
func (m Events) RestartedWithoutData() bool {
	return m.find(lossy, func(c *condition) bool {
		isReplaced := c.fault.Disk == history.DiskEmpty || c.fault.Disk == history.DiskReverted
		return isReplaced && c.isEffective() && m.nextRestart(c.node, c.possible.From) != nil
	}) != nil
}

// UpdatedFields reports whether clients changed different fields of one row, each with an acknowledged update.
func (m Events) UpdatedFields() bool {
	updated := map[string]string{} // the last field by key
	for i := range m.Operations {
		op := &m.Operations[i]
		if op.Kind != history.Write || op.Outcome != history.OK || strings.Contains(op.Hash, " ") {
			continue
		}
		for field := range history.FieldHashes(op.Hash) {
			if before := updated[op.Key]; before != "" && before != field {
				return true
			}
			updated[op.Key] = field
		}
	}
	return false
}

func isAck(op *history.Operation) bool { return op.Kind != history.Read && op.Outcome == history.OK }

func (m *Model) hasAck(matches func(*history.Operation) bool) bool {
	for i := range m.Operations {
		if op := &m.Operations[i]; isAck(op) && matches(op) {
			return true
		}
	}
	return false
}
