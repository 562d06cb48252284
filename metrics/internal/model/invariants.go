package model

import (
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// MayHaveLostData reports whether faults up to a time went beyond what the service promises to survive with its data.
func (m *Model) MayHaveLostData(until time.Duration) bool {
	return slices.ContainsFunc(m.Rollbacks, func(r Rollback) bool { return r.From <= until }) ||
		m.find(down|lossy, func(c *condition) bool {
			isBeyond := c.state == down && !m.promised.Durable || c.state == lossy && !m.promised.CatchesUp
			return isBeyond && c.fault != nil && c.possible.From <= until && m.Roles.Of(c.node).HoldsData
		}) != nil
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
