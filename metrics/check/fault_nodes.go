package check

import (
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// killedNodes returns the nodes that faults killed or made exit, in order.
func killedNodes(h *history.History) []int {
	nodes := nodesHit(h, func(w history.FaultWindow) bool { return w.Killed })
	for _, r := range h.Restarts {
		if len(h.RestartsWithoutKill(r.Node)) > 0 {
			nodes = append(nodes, r.Node)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// awayNodes returns the nodes that faults kept from the others without killing them, in order.
func awayNodes(h *history.History) []int {
	return nodesHit(h, func(w history.FaultWindow) bool { return !w.Killed })
}

func nodesHit(h *history.History, include func(history.FaultWindow) bool) []int {
	var nodes []int
	for _, w := range h.FaultWindows {
		if w.Effective && include(w) {
			nodes = append(nodes, w.Nodes...)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// mustBecomeEqual reports whether the system guarantees equal nodes in this cycle. If a fault kept a node away, the
// system must guarantee both convergence and catching up. If one lost its primary for good, another node must replace it.
func mustBecomeEqual(h *history.History) bool {
	g := h.Expectations.Guarantees
	return g.Convergent && (g.CatchesUp || len(awayNodes(h))+len(killedNodes(h)) == 0) && !lostPrimary(h)
}

// deadFrom returns when the nodes that a fault killed had ended. They may serve long after the injection began: revert_disk waits for
// writes first.
func deadFrom(w history.FaultWindow) time.Duration { return max(w.InjectStarted, w.ActiveFrom) }

// wasKilled reports whether a signal from the harness ended the process of a node: after the injection began
// and before the node was restarted.
func wasKilled(h *history.History, w history.FaultWindow, node int) bool {
	restarted := history.Unbounded
	for _, r := range h.Restarts {
		if r.Node == node && r.Started > w.InjectStarted {
			restarted = min(restarted, r.Started)
		}
	}
	return slices.ContainsFunc(h.Exits, func(e history.Exit) bool {
		return e.Node == node && e.Expected && e.At >= w.InjectStarted && e.At < restarted
	})
}

// undisturbedSince returns when all faults were healed and the node could reach the others, or Unbounded. If the system does not
// replace a killed primary, every killed node must have returned.
func undisturbedSince(h *history.History, node int) time.Duration {
	since := time.Duration(0)
	for _, w := range h.FaultWindows {
		if !w.IsHealed() {
			return history.Unbounded
		}
		since = max(since, w.Healed)
	}
	for _, killed := range killedNodes(h) {
		if killed != node && !h.Expectations.Guarantees.ManualFailover {
			continue
		}
		rejoined := h.RejoinedAt(killed)
		if rejoined == history.Never {
			return history.Unbounded
		}
		since = max(since, rejoined)
	}
	return since
}
