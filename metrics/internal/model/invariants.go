package model

import (
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// StoresEachChange reports whether each acknowledgement promises copies. An operation of an application may store nothing, or use only
// one of several databases. Its invariants say what it must keep. A leader may renew leases in its memory.
func (m *Model) StoresEachChange() bool {
	return m.promised.Durable && m.Expectations.Family != history.Applications && m.Expectations.Family != history.Locks
}

// ExcusedUntil returns the time up to which operations may have lost their effect in a permitted loss, or 0. It is Unbounded while
// such a loss goes on.
func (m *Model) ExcusedUntil() (until time.Duration) {
	for i := range m.conditions {
		until = max(until, m.forgetsUntil(&m.conditions[i]))
	}
	return until
}

// forgetsUntil returns the time up to which a condition permits the loss of operations, or Never.
func (m *Model) forgetsUntil(c *condition) time.Duration {
	if c.fault == nil || !m.Roles.Of(c.node).HoldsData {
		return history.Never
	}
	isRollback := slices.ContainsFunc(m.Rollbacks, func(r Rollback) bool { return r.fault == c.fault })
	switch {
	case c.state == lossy && (isRollback || !m.promised.CatchesUp):
		return c.at
	case c.state != down || m.promised.Durable || m.promised.SurvivesStop && c.isStop():
		return history.Never
	case c.fault.Disk == history.DiskGone:
		return c.at
	}
	return c.possible.Until // the others may acknowledge operations that the node would have stored
}

// Waives reports whether a permitted loss explains why an evaluation did not hold.
func (m *Model) Waives(v history.Invariant, e history.Evaluation) bool { return m.waiver(v, e) != nil }

// waiver returns a permitted loss that an evaluation could not take into account. A service that may forget operations must stay
// consistent, so any other evaluation counts.
func (m *Model) waiver(v history.Invariant, e history.Evaluation) *condition {
	return m.find(down|lossy, func(c *condition) bool {
		until := m.forgetsUntil(c)
		if until == history.Never || c.possible.From > e.Ended {
			return false
		}
		isUnaware := e.Excused < min(until, e.Began)
		if v.ReadsBack() {
			return isUnaware
		}
		return c.state == lossy && (isUnaware || mayLackSetup(v, e, c))
	})
}

// mayLackSetup reports whether an invariant has not held since the loss of a whole disk. That also removes the data of the setup, which
// no list of operations can excuse.
func mayLackSetup(v history.Invariant, e history.Evaluation, loss *condition) bool {
	return loss.fault.Disk != history.DiskIntact && !slices.ContainsFunc(v.Evaluations, func(earlier history.Evaluation) bool {
		return earlier.Holds && earlier.Node == e.Node && earlier.Began > loss.at && earlier.Ended <= e.Began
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

// WaitFor returns the time that an invariant had to hold eventually, up to an evaluation that is final or has ended an earlier wait.
func WaitFor(m *Model, v history.Invariant, last history.Evaluation) Interval {
	if last.Waited > 0 {
		return m.owed(Interval{last.Began - last.Waited, last.Began})
	}
	first := slices.IndexFunc(v.Evaluations, func(e history.Evaluation) bool { return e.Final && e.Node == last.Node })
	return Interval{v.Evaluations[first].Began, last.Began}
}
