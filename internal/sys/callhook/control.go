package callhook

import (
	"slices"

	"chaosctl/internal/sys/diskcalls"
)

// Control leaves a part of the hooks out, to find out whether a failure needs it. The zero value leaves out nothing.
type Control struct {
	Filter       diskcalls.Mode
	AvoidsTracer bool
}

// Suspicion says which part of the hooks may have caused a failure.
type Suspicion struct {
	Filter, Tracer bool
	HadRule        bool // a disk fault has used the filter, and cannot do without
}

// Suspect returns the suspicion since its last call. The nodes that have crashed are those that have ended by themselves, or did not start.
// A cluster that never worked may need a right that the filter takes, such as a seccomp listener of its own.
func (c *Cluster) Suspect(crashed []int, hasWorked bool) (s Suspicion) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for number, n := range c.nodes {
		use := n.TakeUse()
		hasCrashed := slices.Contains(crashed, number)
		endedTraced := n.endedTraced.Swap(false)
		s.Filter = s.Filter || use.WasInterrupted || use.HasTimer && hasCrashed || use.IsFiltered && !hasWorked
		s.Tracer = s.Tracer || endedTraced && hasCrashed
		s.HadRule = s.HadRule || use.HadRule
	}
	return s
}
