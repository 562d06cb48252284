package model

import (
	"slices"

	"chaosctl/metrics/harshness"
	"chaosctl/metrics/history"
)

// KeepsChanges reports whether the service has promised to keep its acknowledged changes under the faults of this cycle.
func (m *Model) KeepsChanges() bool {
	return m.promised.Durable || m.promised.SurvivesStop && m.find(impaired|down, func(c *condition) bool { return !c.isStop() }) == nil
}

// WasStopped reports whether a node with data has shut down after an acknowledged change, at a time when no loss was permitted.
func (m *Model) WasStopped() bool {
	excused := m.ExcusedUntil()
	return m.find(down, func(c *condition) bool {
		hadToSurvive := func(op *history.Operation) bool { return op.Invoked > excused && op.Returned <= c.at }
		return c.isStop() && m.Roles.Of(c.node).HoldsData && m.hasAck(hadToSurvive)
	}) != nil
}

func (c *condition) isStop() bool { return c.fault != nil && harshness.Of(*c.fault) == harshness.Stop }

// MayEvict reports whether a key may vanish from all nodes at any time, as in a cache that is full or whose keys expire. That is so
// without the guarantee durable, once the service has shown that it stores anything at all.
//
// An eviction only removes. It explains neither a deleted key that returns, nor a key that some nodes have and others lack.
func MayEvict(m *Model) bool {
	hasRows := func(o history.Observation) bool { return len(o.Rows) > 0 }
	return !m.KeepsChanges() && (m.ShowedWarmUp || slices.ContainsFunc(m.Observations, hasRows))
}

// MustKeep reports whether the key of each acknowledged write must be on some node at a checkpoint.
func MustKeep(m *Model, c Checkpoint) bool { return m.MustShow(c) && !MayEvict(m) }
