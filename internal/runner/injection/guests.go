package injection

import (
	"slices"

	"chaosctl/internal/sys/lifecycle"
	"chaosctl/metrics/history"
)

// DiskKey is the ConflictKey of the faults that disturb a disk while its node runs.
const DiskKey = "disk"

// Controls serves lifecycle.ControlsOf.
func (n *node) Controls() lifecycle.Controls { return lifecycle.ControlsOf(n.member) }

// vacate ends the other users of a disk that the fault may change, now that it has killed the node.
func (n *node) vacate() {
	awaitEnds, release := n.Controls().Vacate()
	n.witness.mu.Lock()
	defer n.witness.mu.Unlock()
	n.witness.vacating = append(n.witness.vacating, awaitEnds, release)
}

// endVacating lets nodes start again, once the fault is done with their disks.
func (w *witness) endVacating() {
	w.mu.Lock()
	steps := w.vacating
	w.vacating = nil
	w.mu.Unlock()
	for _, step := range steps {
		step()
	}
}

// guests returns FaultWindow.Guests.
func (w *witness) guests(window history.FaultWindow) (guests []int) {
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
