package history

import (
	"slices"
	"time"
)

// Stages of a cycle in which clients run.
const (
	LoadStage    = "load"    // the planned operations and the faults, and probes until the service has recovered
	RecoverStage = "recover" // probes after killed nodes have returned, or after the nodes have settled
)

// HasProbes reports whether clients stayed active until the service had recovered. Only then does a cycle show that it did not.
func (e Expectations) HasProbes() bool { return e.ProbeRate > 0 }

// Planned returns the number of operations that are no probes.
func (h *History) Planned() int {
	n := 0
	for i := range h.Operations {
		if !h.Operations[i].Probe {
			n++
		}
	}
	return n
}

// ReturnedAfter returns when a node could reach the others again after its process had ended, or Unbounded.
func (h *History) ReturnedAfter(e Exit) time.Duration {
	if h.CorruptedAt(e.Node) <= e.At && h.isLostToCorruption(e.Node) {
		return Unbounded
	}
	for _, r := range h.Restarts {
		if r.Node == e.Node && r.Started >= e.At && r.Rejoined != Never {
			return r.Rejoined
		}
	}
	return Unbounded
}

// DownAt returns the nodes whose process had ended at a time, and that had not returned yet.
func (h *History) DownAt(at time.Duration) []int {
	var down []int
	for _, e := range h.Exits {
		if e.At <= at && at < h.ReturnedAfter(e) && !slices.Contains(down, e.Node) {
			down = append(down, e.Node)
		}
	}
	return down
}

// UndisturbedFrom returns the last moment up to a time at which a fault was healed or a node returned, or 0.
func (h *History) UndisturbedFrom(until time.Duration) time.Duration {
	last := time.Duration(0)
	for _, w := range h.FaultWindows {
		if w.Healed <= until {
			last = max(last, w.Healed)
		}
	}
	for _, r := range h.Restarts {
		if r.Rejoined <= until {
			last = max(last, r.Rejoined)
		}
	}
	return last
}

// IsRecoveryProbe reports whether an operation tested the service after killed nodes had returned.
func (h *History) IsRecoveryProbe(op *Operation) bool {
	return op.Probe && slices.ContainsFunc(h.Stages, func(s StageInterval) bool {
		return s.Name == RecoverStage && s.Began <= op.Invoked && op.Invoked <= s.Ended
	})
}
