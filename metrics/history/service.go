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

// FaultlessUntil returns when the first fault of the cluster began, or Unbounded. For a reused cluster, it is 0.
func (h *History) FaultlessUntil() time.Duration {
	if len(h.PrecededBy) > 0 {
		return 0
	}
	first := Unbounded
	for _, w := range h.FaultWindows {
		first = min(first, max(0, w.InjectStarted))
	}
	return first
}

// IsRecoveryProbe reports whether an operation tested the service after killed nodes had returned.
func (h *History) IsRecoveryProbe(op *Operation) bool {
	return op.Probe && slices.ContainsFunc(h.Stages, func(s StageInterval) bool {
		return s.Name == RecoverStage && s.Began <= op.Invoked && op.Invoked <= s.Ended
	})
}
