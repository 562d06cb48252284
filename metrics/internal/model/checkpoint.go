package model

import (
	"cmp"
	"slices"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// Checkpoint is a moment at which the clients had stopped, the nodes had had time to settle, and the harness read them.
type Checkpoint struct {
	Stage history.Stage
	Began time.Duration // the settling began
	At    time.Duration // the last reading began

	since        time.Duration // readings of the stage belong to it from this time on
	longest      time.Duration // of its readings
	read, unread []int         // nodes
}

func (m *Model) findCheckpoints() {
	for _, o := range m.Observations {
		if o.Stage != history.AtSettleA && o.Stage != history.AtSettleB && o.Stage != history.AtFinal {
			continue
		}
		var since time.Duration
		for _, s := range m.Stages {
			if s.Name == string(o.Stage) && s.Began <= o.Began {
				since = s.Began
			}
		}
		i := slices.IndexFunc(m.Checkpoints, func(c Checkpoint) bool { return c.Stage == o.Stage && c.since == since })
		if i < 0 {
			c := Checkpoint{Stage: o.Stage, Began: cmp.Or(since, o.Began), since: since}
			if i = len(m.Checkpoints); i > 0 && o.Stage == history.AtFinal { // it shows the result of the last settling
				c.Began = m.Checkpoints[i-1].Began
			}
			m.Checkpoints = append(m.Checkpoints, c)
		}
		c := &m.Checkpoints[i]
		if c.At, c.longest = max(c.At, o.Began), max(c.longest, o.Ended-o.Began); o.Readable() {
			c.read = append(c.read, o.Node)
		} else {
			c.unread = append(c.unread, o.Node)
		}
	}
}

// Last returns the checkpoint of the last time that the cycle had a stage. It has no readings if the nodes were not read then.
func (m *Model) Last(stage history.Stage) Checkpoint {
	last := Checkpoint{Stage: stage, Began: history.Unbounded - 1, At: history.Unbounded - 1}
	if c := m.find(down, func(c *condition) bool { return c.fault != nil }); c != nil && stage == history.AtSettleA {
		last.Began, last.At = c.at, c.at // if the history has no stages
	}
	for _, s := range m.Stages {
		if s.Name == string(stage) {
			last.Began, last.At, last.since = s.Began, s.Ended, s.Began
		}
	}
	if i := slices.IndexFunc(m.Checkpoints, func(c Checkpoint) bool { return c.Stage == stage && c.since == last.since }); i >= 0 {
		return m.Checkpoints[i]
	}
	return last
}

// NeedsSecondSettling reports whether a node that must return was still down when the first settling of the last round began. That
// includes a pod that Kubernetes has brought back during that settling.
func NeedsSecondSettling(m *Model) bool {
	began := m.Last(history.AtSettleA).since
	wasDown := func(c *condition) bool { return c.fault != nil && c.possible.Until > began }
	return len(each.Without(m.nodes(down, wasDown), m.GoneNodes())) > 0
}

// LastSettling returns the second settling of the last round if that needed one, and else the first one.
func (m *Model) LastSettling() Checkpoint {
	if NeedsSecondSettling(m) {
		return m.Last(history.AtSettleB)
	}
	return m.Last(history.AtSettleA)
}

// Earlier returns the checkpoints after which another fault began. That fault does not excuse their violations.
func (m *Model) Earlier() []Checkpoint {
	return slices.DeleteFunc(slices.Clone(m.Checkpoints), func(c Checkpoint) bool {
		return m.find(impaired|down, func(later *condition) bool { return later.possible.From > c.At }) == nil
	})
}

// Readings returns the last reading of each node, ordered by node. The history is that of one namespace.
func (c Checkpoint) Readings(h *history.History) []history.Observation {
	var readings []history.Observation
	for _, o := range slices.Backward(h.Observations) {
		isOwn := o.Stage == c.Stage && c.since <= o.Began && o.Began <= c.At
		if isOwn && !slices.ContainsFunc(readings, func(later history.Observation) bool { return later.Node == o.Node }) {
			readings = append(readings, o)
		}
	}
	slices.SortFunc(readings, func(a, b history.Observation) int { return a.Node - b.Node })
	return readings
}

// Gone returns the nodes that faults had removed for good at a checkpoint.
func (m *Model) Gone(c Checkpoint) []int { return m.possibly(gone, c.At) }

// Down returns the nodes that did not run at a checkpoint.
func (m *Model) Down(c Checkpoint) []int { return each.Without(m.possibly(down, c.At), c.read) }

// IsComplete reports whether no node was waiting for its restart at a checkpoint.
func (m *Model) IsComplete(c Checkpoint) bool { return len(each.Without(m.Down(c), m.Gone(c))) == 0 }

// canSync reports whether the nodes that ran at a checkpoint had what they need to exchange their data: each other, a quorum,
// and the primary unless the service replaces it.
func (m *Model) canSync(c Checkpoint) bool {
	return m.hasQuorum(c) && len(m.possibly(stopped|cutOff, c.At)) == 0
}

func (m *Model) hasQuorum(c Checkpoint) bool {
	return m.MustServe(slices.DeleteFunc(m.Down(c), func(node int) bool { return m.Roles.Of(node).IsFrontEnd() }))
}

// MustAgree reports whether the service promises equal nodes at a checkpoint. After a node was away, that needs catching up.
func (m *Model) MustAgree(c Checkpoint) bool {
	behind := m.Hit(c.At)
	if c.Stage == history.AtSettleA { // only the survivors are compared
		behind = m.nodes(impaired|down, func(d *condition) bool {
			isOnlyKill := d.fault != nil && d.fault.Killed && m.returnedAfter(d.node, d.possible.From) > c.At
			return slices.Contains(behind, d.node) && d.possible.From <= c.At && !isOnlyKill
		})
	}
	return m.promised.Convergent && (m.promised.CatchesUp || len(behind) == 0) && m.canSync(c)
}

// MustCatchUp reports whether nodes that were away must have everything at a checkpoint.
func (m *Model) MustCatchUp(c Checkpoint) bool { return m.promised.CatchesUp && m.canSync(c) }

// HasCaughtUp reports whether the service also had the time for that, so that it must have replaced lost copies.
func (m *Model) HasCaughtUp(c Checkpoint) bool {
	return m.MustCatchUp(c) && !m.IsStarved(Interval{c.Began, c.At})
}

// MayHide reports whether an acknowledged change that is not lost may be in no reading of a checkpoint. All its copies may be on
// nodes that are down, or in logs that nodes do not apply without their peers. A node that was not read may hide a shard.
func (m *Model) MayHide(c Checkpoint) bool {
	if !m.HasFullCopies() && len(c.unread) > 0 {
		return true
	}
	absent := len(m.Holding()) - len(m.Holding(append(m.Down(c), m.possibly(lossy, c.At)...)...))
	return !m.IsComplete(c) && absent >= m.copies() || m.promised.StaleReads && !m.canSync(c)
}

// MustShow reports whether some node must show each acknowledged change at a checkpoint.
func (m *Model) MustShow(c Checkpoint) bool {
	hasCrashed := m.find(down, func(d *condition) bool { return d.at <= c.At }) != nil
	return !m.MayHide(c) && (m.KeepsChanges() || !hasCrashed)
}

// SyncsFrom returns from when nothing kept a node from receiving changes, or Unbounded.
func (m *Model) SyncsFrom(node int) time.Duration {
	var from time.Duration
	for _, c := range m.conditions {
		then := Checkpoint{At: c.possible.From}
		if c.state == impaired || c.state == down && (c.node == node || !m.hasQuorum(then) || m.MayHide(then)) {
			from = max(from, c.possible.Until)
		}
	}
	return from
}
