package model

import (
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// Coordination says what faults excuse in watches and locks.
type Coordination struct {
	model   *Model
	duties  []duty
	losses  []Excuse
	repeats []Excuse
	skews   []skew
}

// skew is an interval in which a wall clock was wrong.
type skew struct {
	Excuse
	bound time.Duration // of the error
}

// NewCoordination finds the excuses of a cycle.
func NewCoordination(m *Model) *Coordination {
	c := &Coordination{model: m, duties: findDuties(m)}
	for i := range m.conditions {
		loss := &m.conditions[i]
		if until := m.forgetsUntil(loss); until != history.Never {
			// The loss shows only once the node is back.
			during := Interval{loss.possible.From, max(until, m.returnedAfter(loss.node, loss.possible.From))}
			c.losses = append(c.losses, Excuse{Interval: during, Nodes: []int{loss.node}, Reason: "may have lost data in " + loss.fault.Fault})
		}
	}
	for _, w := range m.FaultWindows {
		e := Excuse{Interval: Interval{w.InjectStarted, orUnbounded(w.Healed)}, Nodes: w.Nodes, Reason: "under " + w.Fault}
		if w.Facts[history.RequestsDuplicated] > 0 {
			c.repeats = append(c.repeats, e)
		}
		offset := (time.Duration(w.Facts[history.ClockOffsetUS]) * time.Microsecond).Abs()
		drift := (time.Duration(w.Facts[history.ClockDriftUS]) * time.Microsecond).Abs()
		if offset+drift > 0 {
			c.skews = append(c.skews, skew{e, offset + time.Duration(float64(drift)*e.Length().Seconds())})
		}
	}
	return c
}

// RemembersUntil returns until when the service must remember a request that began at a time. A permitted loss of data ends leases,
// and frees positions and fencing tokens for reuse.
func (c *Coordination) RemembersUntil(began time.Duration) time.Duration {
	until := history.Unbounded
	for _, loss := range c.losses {
		if began < loss.Until {
			until = min(until, loss.From)
		}
	}
	return until
}

// MayApplyTwice reports whether a fault may have repeated a change on its way between nodes.
func (c *Coordination) MayApplyTwice(change *history.Operation) bool {
	until := max(change.Returned, change.EffectUntil())
	return slices.ContainsFunc(c.repeats, func(e Excuse) bool { return e.meets(change.Invoked, until) })
}

// ClockError returns by how much the service may have mismeasured an interval. A clock jumps at both ends of a skew, so the error can
// have either sign.
func (c *Coordination) ClockError(from, until time.Duration) (sum time.Duration) {
	for _, s := range c.skews {
		if s.meets(from, until) {
			sum += s.bound
		}
	}
	return sum
}

// Owed returns the last part of an interval in which a node owed service without an interruption.
func (c *Coordination) Owed(node int, i Interval) Interval {
	for _, d := range c.duties {
		isOwing := slices.Contains(d.nodes, node) || c.model.Expectations.Routed && len(d.nodes) > 0
		if d.has(i.Until) && isOwing {
			return d.within(i)
		}
	}
	return Interval{}
}

// coordinationExcuses counts the acknowledged changes that each excuse concerns.
func coordinationExcuses(m *Model) (all []Excuse) {
	add := func(what string, e Excuse) {
		e.What = what
		for i := range m.Operations {
			if op := &m.Operations[i]; isAck(op) && op.Overlaps(e.From, e.Until) {
				e.Count++
			}
		}
		all = append(all, e)
	}
	switch m.Expectations.Family {
	case history.Watches:
		c := NewCoordination(m)
		for _, e := range c.losses {
			e.Until = history.Unbounded
			add("changes with unchecked events", e)
		}
		for _, e := range c.repeats {
			add("changes that may have two events", e)
		}
	case history.Locks:
		c := NewCoordination(m)
		for _, e := range c.losses {
			add("unchecked requests for locks", e)
		}
		for _, s := range c.skews {
			add("leases timed by a wrong clock", s.Excuse)
		}
	}
	return all
}
