package model

import (
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// Reach returns the largest number of nodes that can have stored a change before its response. If a driver chose the node, any node
// may have served it.
func (m *Model) Reach(op *history.Operation) int {
	servers, most := []int{op.Node}, 0
	if op.Routed {
		servers = m.Serving()
	}
	for _, server := range servers {
		var absent []int
		for i := range m.conditions {
			switch c := &m.conditions[i]; {
			case c.state&away == 0 || !c.proven.covers(op):
			case c.state == cutOff && c.node == server:
				absent = append(absent, c.peers...)
			case c.state != cutOff && (c.node != server || op.Routed):
				absent = append(absent, c.node)
			}
		}
		most = max(most, len(m.Holding(absent...)))
	}
	return most
}

// IsIsolated reports whether a fault cut off the node that served an operation from all others for the whole operation, and whether
// that is proven.
func (m *Model) IsIsolated(op *history.Operation) (isClaimed, isProven bool) {
	for i := range m.FaultWindows {
		w := &m.FaultWindows[i]
		if !op.Routed && w.ActiveFrom != history.Never && slices.Contains(w.Isolated, op.Node) && op.ContainedIn(w.ActiveFrom, w.HealStarted) {
			isClaimed, isProven = true, isProven || w.Effective
		}
	}
	return isClaimed, isProven
}

// PendingUntil returns until when a process may have had a request that got no response, or Never if none received it. A node may
// pass a request on, and a driver may send it again.
func (m *Model) PendingUntil(op *history.Operation) time.Duration {
	switch {
	case op.Routed || op.Returned == history.Never:
		return history.Unbounded
	case m.find(down, func(c *condition) bool { return c.node == op.Node && c.proven.covers(op) }) != nil:
		return history.Never
	}
	until := history.Unbounded
	for _, last := range m.conditions {
		at := max(last.at, op.Returned)
		if last.state == down && len(m.nodes(down, func(c *condition) bool { return c.proven.has(at) })) == m.Expectations.Nodes {
			until = min(until, at)
		}
	}
	return until
}

// Crash is the end of a process whose node must be read before it hears from the others.
type Crash struct {
	Node int
	At   time.Duration
}

// Crashes returns the crashes after which the first reading must show what the node has stored.
func (m *Model) Crashes() []Crash {
	var crashes []Crash
	for _, c := range m.conditions {
		if c.state != down || c.fault == nil || !c.fault.Effective || c.fault.Disk != history.DiskIntact || m.CorruptedAt(c.node) <= c.at {
			continue
		}
		r := m.nextRestart(c.node, c.possible.From)
		for r != nil && r.Signaled > 0 && r.Ready == history.Never { // the harness tries again
			r = m.nextRestart(c.node, r.Started)
		}
		if r == nil && c.fault.Killed || r != nil && !r.Joined {
			crashes = append(crashes, Crash{c.node, c.possible.From})
		}
	}
	return crashes
}

// ShowsDisk reports whether the absence of a change from a reading proves that its node has not stored it. With stale reads, a node
// may have it in its log and wait for its peers. With sharded data, the change may belong to other nodes.
func (m *Model) ShowsDisk(o history.Observation) bool { return m.HasFullCopies() && m.showsCopies(o) }

// showsCopies reports whether a reading has all that its node has stored.
func (m *Model) showsCopies(o history.Observation) bool {
	return !m.promised.StaleReads && !o.Routed && m.Roles.Of(o.Node).HoldsData && m.CorruptedAt(o.Node) > o.Ended
}

// OfCopies returns the readings of a checkpoint that show whether their node has a copy.
func (m *Model) OfCopies(c Checkpoint, readings []history.Observation) []history.Observation {
	mayLag := m.promised.StaleReads && (!m.canSync(c) || m.IsStarved(Interval{c.Began, c.At}))
	return slices.DeleteFunc(slices.Clone(readings), func(o history.Observation) bool { return mayLag || o.Routed || !m.Roles.Of(o.Node).HoldsData })
}

// UnsyncedReadings returns the readings that show what nodes had stored without the help of their peers: the first ones after a
// restart, and those of survivors that could not exchange their data.
func (r *Rows) UnsyncedReadings() []history.Observation {
	readings := r.ObservationsAt(history.AtFirst)
	for _, c := range r.Model.Checkpoints {
		if c.Stage == history.AtSettleA && !r.Model.canSync(c) {
			readings = append(readings, c.Readings(r.History)...)
		}
	}
	return r.Model.ofOnePlacement(slices.DeleteFunc(readings, func(o history.Observation) bool { return !o.Readable() || !r.Model.showsCopies(o) }))
}

// Short returns the keys of the changes that readings prove to have fewer copies than promised. A node that was not read may have
// a copy. So may one that has lost data since, unless isRepaired says that the service had to replace it.
func (r *Rows) Short(readings []history.Observation, isRepaired bool) map[int32]struct{} {
	m, short := r.Model, map[int32]struct{}{}
	holders := len(m.Holding())
	if isRepaired && len(readings) > 0 && m.HasFullCopies() { // a shard need not replace a member that is gone
		holders = len(m.Holding(m.possibly(gone, readings[0].Began)...))
	}
	spare := holders - min(m.copies(), holders)
	if len(readings) <= spare {
		return short
	}
	lacking := map[int][]int{} // by position in acked: the nodes
	for _, o := range readings {
		after := m.rolledBack(0, o.Ended)
		if !isRepaired {
			after = max(after, m.IntactSince(o.Node, o.Ended))
		}
		shown, _ := r.shownUntil(o)
		for i, c := range r.acked {
			if c.Returned <= o.Began && c.Invoked > max(after, shown[c.key]) && !slices.Contains(lacking[i], o.Node) {
				if lacking[i] = append(lacking[i], o.Node); len(lacking[i]) > spare {
					short[c.key] = struct{}{}
				}
			}
		}
	}
	return short
}
