package model

import (
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// Failover reports whether a change began and was acknowledged while a node was down that the others had to replace, and whether
// the service had to accept one then.
func (m *Model) Failover() (isTested, wasPossible bool) {
	for _, c := range m.conditions {
		if c.state == down && c.proven.Length() > 0 && c.fault != nil && c.fault.Killed && m.leads(c.node, c.possible.From) {
			isTested = isTested || m.servesAllKeys(c.proven)
			wasPossible = wasPossible || m.MustServe(m.possibly(down, c.at))
		}
	}
	return isTested, wasPossible
}

// CanSpareLeader reports whether the service must go on without any one node that holds data.
func (m *Model) CanSpareLeader() bool {
	return !slices.ContainsFunc(m.Holding(), func(node int) bool { return !m.MustServe([]int{node}) })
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
func (m *Model) CatchUp() (isTested, wasPossible bool) {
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

func isAck(op *history.Operation) bool { return op.Kind != history.Read && op.Outcome == history.OK }

func (m *Model) hasAck(matches func(*history.Operation) bool) bool {
	for i := range m.Operations {
		if op := &m.Operations[i]; isAck(op) && matches(op) {
			return true
		}
	}
	return false
}
