package growth

import (
	"net/http"
	"slices"

	"chaosctl/metrics/history"
	"chaosctl/metrics/owed"
)

// Resource is something that a node may leak.
type Resource struct {
	Name   string // of the number in a finding
	Format string // of a sentence with a node, an amount and a number of writes

	amount func(history.ResourceUsage) float64
	// The allowance of a process: what it may add in any case, and for each write, including indexes and logs.
	free, perWrite float64
	hasLimit       bool // at which a leak stops growing, and requests fail instead
	// garbageFactor is the multiple of its earlier usage that a process may reach with garbage alone. It is 0 if there is no garbage.
	garbageFactor float64
}

// Resources returns all that are measured.
func Resources() []Resource {
	const mebi = 1 << 20
	return []Resource{
		{
			Name: "memory_mib", Format: "the memory of %s grew by %.0f MiB during %d writes", free: 128, perWrite: 16.0 / 1024,
			garbageFactor: 3,
			amount:        func(u history.ResourceUsage) float64 { return float64(u.RSSBytes) / mebi },
		},
		{
			Name: "disk_mib", Format: "the files of %s grew by %.0f MiB during %d writes", free: 128, perWrite: 16.0 / 1024,
			amount: func(u history.ResourceUsage) float64 { return float64(u.DiskBytes) / mebi },
		},
		{
			Name: "files", Format: "%s opened %.0f more files during %d writes", free: 200, perWrite: 0.2, hasLimit: true,
			amount: func(u history.ResourceUsage) float64 { return float64(u.OpenFiles - u.PooledFiles) },
		},
	}
}

// Change is the difference in one resource between two samples of a process.
type Change struct {
	Resource    Resource
	From, Until history.ResourceUsage
	Writes      int
}

// Between compares two samples of a process.
func (r Resource) Between(h *history.History, from, until history.ResourceUsage) Change {
	c := Change{Resource: r, From: from, Until: until}
	for i := range h.Operations {
		if c.has(&h.Operations[i]) {
			c.Writes++
		}
	}
	return c
}

// has reports whether an operation is one of the writes.
func (c Change) has(op *history.Operation) bool {
	return op.Kind != history.Read && op.Returned > c.From.At && op.Returned <= c.Until.At
}

// endsInOutage reports whether some kind of write failed throughout the second half of its attempts. A service stops like that at a limit
// of its own, such as a number of connections. One that fails a request now and then has run out of nothing.
func (c Change) endsInOutage(h *history.History) bool {
	type tally struct{ attempts, lastFailures int }
	kinds := map[string]tally{}
	for i := range h.Operations {
		op := &h.Operations[i]
		if !c.has(op) {
			continue
		}
		kind := op.Kind.String()
		if h.Expectations.Family == history.Applications {
			kind = op.ID
		}
		t := tally{attempts: kinds[kind].attempts + 1}
		if hasFailed(op) {
			t.lastFailures = kinds[kind].lastFailures + 1
		}
		kinds[kind] = t
	}
	for _, t := range kinds {
		if t.lastFailures >= owed.MinAttempts && 2*t.lastFailures >= t.attempts {
			return true
		}
	}
	return false
}

// hasFailed reports whether a request failed for another reason than its content.
func hasFailed(op *history.Operation) bool {
	isServed := op.Outcome == history.OK || op.NotFound || op.Mismatch
	return !isServed && (op.Outcome == history.Unknown || op.Code == 0 || op.Code >= http.StatusInternalServerError)
}

// Amount is negative if the usage has fallen.
func (c Change) Amount() float64 { return c.Resource.amount(c.Until) - c.Resource.amount(c.From) }

// surplus returns the part of the amount that the writes do not explain.
func (c Change) surplus() float64 { return c.Amount() - float64(c.Writes)*c.Resource.perWrite }

// Process holds the samples of one run of a node, in the order of time.
type Process struct {
	Node    int
	Samples []history.ResourceUsage
}

// Processes returns the runs of the nodes that belong to the service.
func Processes(h *history.History) (all []Process) {
	for node := range h.Expectations.Nodes {
		name := history.NodeName(node)
		pid := -1
		for _, u := range h.Usage {
			if u.Node != name || u.RSSBytes == 0 || h.Roles.Of(node).External || isUnhealed(h, u) {
				continue
			}
			if u.PID != pid {
				pid = u.PID
				all = append(all, Process{Node: node})
			}
			p := &all[len(all)-1]
			p.Samples = append(p.Samples, u)
		}
	}
	return all
}

// isUnhealed reports whether a sample follows a fault that chaosctl failed to heal. Requests may pile up behind it on any node.
func isUnhealed(h *history.History, u history.ResourceUsage) bool {
	return slices.ContainsFunc(h.FaultWindows, func(w history.FaultWindow) bool {
		return !w.Killed && !w.IsHealed() && w.ActiveFrom != history.Never && w.ActiveFrom <= u.At
	})
}
