package model

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// Rollback is an interval in which acknowledged changes may vanish, because as many nodes have lost data as a change has copies.
// It ends when those nodes have returned and settled.
type Rollback struct {
	Interval
	Before time.Duration // it concerns the changes that began up to this time

	nodes []int
	fault *history.FaultWindow
}

// findRollbacks also ends the losses of nodes: once all nodes must agree, every change has its copies again.
func (m *Model) findRollbacks() {
	var losses []*condition
	for i := range m.conditions {
		if c := &m.conditions[i]; c.state == lossy && m.Roles.Of(c.node).HoldsData {
			if m.HasFullCopies() || !slices.Contains(m.possibly(gone, c.at), c.node) { // a shard need not replace a member
				c.possible.Until = m.settledAfter(c.at, m.HasCaughtUp)
			}
			losses = append(losses, c)
		}
	}
	slices.SortStableFunc(losses, func(a, b *condition) int { return cmp.Compare(a.at, b.at) })
	for i, last := range losses {
		if i+1 < len(losses) && losses[i+1].fault == last.fault {
			continue
		}
		lostAt, isSilent := map[int]time.Duration{}, false
		for _, c := range losses[:i+1] {
			if c.possible.has(last.at) {
				// A node that promises to detect damage must not go on without its data.
				isDetected := c.fault.Disk == history.DiskCorrupt && !slices.Contains(m.possibly(gone, c.at), c.node)
				lostAt[c.node], isSilent = c.at, isSilent || !isDetected
			}
		}
		if times := slices.Sorted(maps.Values(lostAt)); len(times) >= m.copies() && isSilent {
			// A node that runs on damaged files may pass on its loss at any time.
			hasEnded := func(Checkpoint) bool { return last.fault.Disk != history.DiskCorrupt }
			m.Rollbacks = append(m.Rollbacks, Rollback{
				Interval: Interval{last.possible.From, m.settledAfter(last.at, hasEnded)},
				Before:   times[len(times)-m.copies()], nodes: slices.Sorted(maps.Keys(lostAt)), fault: last.fault,
			})
		}
	}
}

// settledAfter returns the time of the next complete checkpoint that matches, or Unbounded.
func (m *Model) settledAfter(at time.Duration, matches func(Checkpoint) bool) time.Duration {
	for _, c := range m.Checkpoints {
		if c.At > at && m.IsComplete(c) && matches(c) {
			return c.At
		}
	}
	return history.Unbounded
}

// rolledBack returns the time up to which changes may have vanished between two moments, or Never.
func (m *Model) rolledBack(from, until time.Duration) time.Duration {
	before := history.Never
	for _, r := range m.Rollbacks {
		if r.meets(from, until) {
			before = max(before, r.Before)
		}
	}
	return before
}

// Holds reports whether a change must still have its effect at a time. That goes for writes, deletes, appends, messages and the
// acknowledgements of consumers alike.
func (m *Model) Holds(change *history.Operation, at time.Duration) bool {
	return change.Outcome == history.OK && change.Invoked > m.rolledBack(0, at)
}

// KeepsOffset reports whether a record that reached a log must still be at its offset at a time. A rollback frees offsets for reuse.
func (m *Model) KeepsOffset(enqueue *history.Operation, at time.Duration) bool {
	return enqueue.Invoked > m.rolledBack(0, at)
}

// IntactSince returns after which time a node must have kept all that it stored until another time, or Never if it has lost nothing.
func (m *Model) IntactSince(node int, until time.Duration) time.Duration {
	return m.lastAt(lossy, node, until)
}

// Epochs returns the operations as they stood just before each rollback, and at the end. An operation that an earlier rollback
// may have undone has an unknown outcome. So a checker that knows no rollbacks can judge each epoch.
func (m *Model) Epochs() [][]history.Operation {
	if len(m.Rollbacks) == 0 {
		return [][]history.Operation{m.Operations}
	}
	var epochs [][]history.Operation
	settled := history.Never
	for _, r := range append(slices.Clone(m.Rollbacks), Rollback{Interval: Interval{From: history.Unbounded}}) {
		epoch := slices.DeleteFunc(slices.Clone(m.Operations), func(op history.Operation) bool { return op.Invoked >= r.From })
		for i := range epoch {
			op := &epoch[i]
			mayShowUndone := op.Kind == history.Read && op.Invoked < settled && op.ID != history.FinalRead
			if op.Outcome == history.OK && (op.Returned >= r.From || !m.Holds(op, r.From-1) || mayShowUndone) {
				op.Outcome = history.Unknown
			}
		}
		epochs, settled = append(epochs, epoch), max(settled, r.Until)
	}
	return epochs
}

// MayLoseEarlierKeys reports whether the rows of earlier cycles on the cluster may vanish. Without catching up, losses add up over cycles.
func (m *Model) MayLoseEarlierKeys() bool {
	isLasting := func(c *condition) bool { return !m.promised.CatchesUp || c.fault.Disk == history.DiskCorrupt }
	return !m.promised.Durable || len(m.Rollbacks) > 0 || m.find(lossy, isLasting) != nil || m.MayHide(m.Last(history.AtFinal))
}

// LacksCopies reports whether so many nodes differ in an earlier key that its last change has fewer copies than promised.
func (m *Model) LacksCopies(r history.Reread) bool {
	holders := len(m.Holding(m.GoneNodes()...))
	return r.Most > holders-min(m.copies(), holders)
}
