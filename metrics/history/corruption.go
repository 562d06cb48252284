package history

import (
	"slices"
	"time"
)

// CorruptedNodes returns the nodes whose files a fault has damaged, in order.
func (h *History) CorruptedNodes() []int {
	var nodes []int
	for i := range h.FaultWindows {
		if w := &h.FaultWindows[i]; w.Disk == DiskCorrupt {
			nodes = append(nodes, w.Nodes...)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// CorruptedAt returns when a fault first began to damage the files of a node, or Unbounded.
func (h *History) CorruptedAt(node int) time.Duration {
	at := Unbounded
	for i := range h.FaultWindows {
		if w := &h.FaultWindows[i]; w.Disk == DiskCorrupt && slices.Contains(w.Nodes, node) {
			at = min(at, w.InjectStarted)
		}
	}
	return at
}

// isLostToCorruption reports whether a node with damaged files no longer counts: the system promises nothing about it, or it has
// refused to serve.
func (h *History) isLostToCorruption(node int) bool {
	since := h.CorruptedAt(node)
	return !h.Expectations.Guarantees.DetectsCorruption ||
		slices.ContainsFunc(h.Restarts, func(r Restart) bool { return r.Node == node && r.Started > since && r.Ready == Never }) ||
		slices.ContainsFunc(h.Exits, func(e Exit) bool { return e.Node == node && e.At > since && !e.Expected }) ||
		slices.ContainsFunc(h.Observations, func(o Observation) bool { return o.Node == node && o.Stage == AtFinal && !o.Readable() })
}

// WithoutDamage returns the history without what damaged files excuse: the complaints of their node, and all that the node has
// shown if it is lost. The other nodes have no excuse.
func (h *History) WithoutDamage() *History {
	corrupted := h.CorruptedNodes()
	if len(corrupted) == 0 {
		return h
	}
	gone, view := h.GoneNodes(), *h
	isLost := func(node int, at time.Duration) bool { return slices.Contains(gone, node) && at >= h.CorruptedAt(node) }
	view.CrashLines = leaveOut(h.CrashLines, func(c CrashLine) bool {
		return slices.Contains(corrupted, c.Node) && (c.Until == 0 || c.Until >= h.CorruptedAt(c.Node))
	})
	view.Integrity = leaveOut(h.Integrity, func(c IntegrityCheck) bool { return slices.Contains(corrupted, c.Node) })
	view.Observations = leaveOut(h.Observations, func(o Observation) bool {
		return isLost(o.Node, o.Began) && (o.Readable() || o.Stage != AtFinal) // a failed final read is why it is lost
	})
	view.Operations = slices.Clone(h.Operations)
	for i := range view.Operations {
		op := &view.Operations[i]
		mayHaveServed := func(node int) bool {
			return isLost(node, op.Invoked) && (op.Node == node && !op.Routed || op.Routed && h.RejoinedAt(node) > h.CorruptedAt(node))
		}
		if slices.ContainsFunc(corrupted, mayHaveServed) && (op.Kind == Read || op.NotFound || op.Mismatch) {
			op.Outcome, op.NotFound, op.Mismatch = Unknown, false, false
		}
	}
	return &view
}

func leaveOut[E any](all []E, isLeftOut func(E) bool) []E {
	return slices.DeleteFunc(slices.Clone(all), isLeftOut)
}

// HasLostAllCopies reports whether as many nodes are lost to damaged files as an acknowledged write has copies. No system can
// promise anything about the writes then.
func (h *History) HasLostAllCopies() bool {
	lost := leaveOut(h.CorruptedNodes(), func(node int) bool { return !h.isLostToCorruption(node) })
	return len(lost) >= max(h.Expectations.Quorum, 1)
}
