package model

import (
	"slices"
	"strings"
	"time"

	"chaosctl/metrics/history"
)

// StoresEachChange reports whether each acknowledgement promises copies. An operation of an application may store nothing, or use only
// one of several databases. Its invariants say what it must keep.
func (m *Model) StoresEachChange() bool {
	return m.promised.Durable && m.Expectations.Family != history.Applications
}

// Waives reports whether faults up to a time went beyond what an invariant must survive.
func (m *Model) Waives(v history.Invariant, until time.Duration) bool {
	return m.waiver(v, until) != nil
}

// waiver returns a permitted loss of data. A service that is not durable may forget operations, but must stay consistent.
func (m *Model) waiver(v history.Invariant, until time.Duration) *condition {
	return m.find(down|lossy, func(c *condition) bool {
		isBeyond := !m.promised.Durable && strings.Contains(v.Condition, "$acked")
		if c.state == lossy {
			isBeyond = !m.promised.CatchesUp || slices.ContainsFunc(m.Rollbacks, func(r Rollback) bool { return r.fault == c.fault })
		}
		return isBeyond && c.fault != nil && c.possible.From <= until && m.Roles.Of(c.node).HoldsData
	})
}

// FaultsIn returns the faults that may have acted during an interval. A kill lasts until its node is back.
func (m *Model) FaultsIn(i Interval) (faults []*history.FaultWindow) {
	for _, c := range m.conditions {
		if c.fault != nil && c.state&(impaired|away) != 0 && c.possible.meets(i.From, i.Until) && !slices.Contains(faults, c.fault) {
			faults = append(faults, c.fault)
		}
	}
	return faults
}

// OwesWork reports whether enough nodes were left at a time for the service to finish its work.
func (m *Model) OwesWork(at time.Duration) bool { return m.MustServe(m.possibly(down, at)) }
