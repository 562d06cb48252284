package callhook

import (
	"slices"
	"time"

	"chaosctl/cluster/hook/diskcalls"
)

// Control leaves a part of the hooks out, to find out whether a failure needs it. The zero value leaves out nothing.
type Control struct {
	Filter       diskcalls.Mode
	AvoidsTracer bool
	AllowsRing   bool // although it blinds the disk model
}

// Suspicion says which part of the hooks may have caused a failure.
type Suspicion struct {
	Filter, Tracer bool
	HadRule        bool // a disk fault has used the filter, and cannot do without
	Ring           bool // a node may need the io_uring that the filter has refused
}

// Suspect returns the suspicion since its last call. The nodes that have crashed are those that have ended by themselves, or did not start.
// The time is zero for a cluster that never worked. That may need a right that the filter takes, such as a seccomp listener of its own.
// A node that has worked after the refusal of a ring can do without one, unless it has crashed before any fault.
func (c *Cluster) Suspect(crashed, crashedUnharmed []int, workedAt time.Time) (s Suspicion) {
	hasWorked := !workedAt.IsZero()
	c.mu.Lock()
	defer c.mu.Unlock()
	for number, n := range c.nodes {
		use := n.TakeUse()
		hasCrashed := slices.Contains(crashed, number)
		endedTraced := n.endedTraced.Swap(false)
		s.Filter = s.Filter || use.WasInterrupted || use.HasTimer && hasCrashed || use.IsFiltered && !hasWorked
		s.Tracer = s.Tracer || endedTraced && hasCrashed
		s.HadRule = s.HadRule || use.HadRule
		if refusedAt := n.RingRefusedAt(); !refusedAt.IsZero() {
			s.Ring = s.Ring || refusedAt.After(workedAt) || slices.Contains(crashedUnharmed, number)
		}
	}
	return s
}
