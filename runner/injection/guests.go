package injection

import (
	"slices"
	"sync"

	"chaosctl/cluster/process/lifecycle"
	"chaosctl/metrics/history"
)

// DiskKey is the ConflictKey of the faults that disturb a disk while its node runs.
const DiskKey = "disk"

// vacancies keep the other users of disks down, from the kill of their nodes until a fault is done with them. It is safe for
// concurrent use.
type vacancies struct {
	mu    sync.Mutex
	steps []func() // of end
}

func (v *vacancies) add(controls lifecycle.Controls) {
	if len(controls.Guests) == 0 {
		return
	}
	awaitEnds, release := controls.Vacate()
	v.mu.Lock()
	defer v.mu.Unlock()
	v.steps = append(v.steps, awaitEnds, release)
}

func (v *vacancies) end() {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, step := range v.steps {
		step()
	}
	v.steps = nil
}

// guestsOf returns FaultWindow.Guests.
func guestsOf(w *witness, window history.FaultWindow) (guests []int) {
	if !w.losesDisks && w.fault.Spec.ConflictKey != DiskKey && !window.DiskFailed && window.Facts[history.DisksCut] == 0 {
		return nil
	}
	for _, node := range window.Nodes {
		for _, guest := range w.nodes[node].Controls().Guests {
			if !slices.Contains(window.Nodes, guest) && !slices.Contains(guests, guest) {
				guests = append(guests, guest)
			}
		}
	}
	return guests
}

// readOnlyGuests returns FaultWindow.ReadOnlyGuests.
func readOnlyGuests(w *witness, window history.FaultWindow) (guests []int) {
	for _, guest := range window.Guests {
		mayWrite := slices.ContainsFunc(window.Nodes, func(node int) bool { return slices.Contains(w.nodes[node].Controls().Writers, guest) })
		if !mayWrite {
			guests = append(guests, guest)
		}
	}
	return guests
}
