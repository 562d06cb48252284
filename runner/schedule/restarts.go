package schedule

import (
	"slices"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
)

// MayRestart reports whether a fault may end its nodes, or make them exit, as a lack of memory does. It errs towards true.
func MayRestart(f fault.Fault) bool {
	s := f.Spec
	if s.Steps || slices.Contains(s.Params, fault.DownParam()) {
		return true
	}
	if s.Action || s.ActsOnLinks() {
		return false
	}
	return f.Duration == 0 || s.Needs.Service || slices.Contains(s.Needs.Lab, lab.LocalProcesses) || slices.Contains(s.Needs.Lab, lab.LocalFiles)
}

// RestartTargets returns the nodes that some faults may restart in a cluster of a size, whichever node is the primary.
func RestartTargets(size int, faults ...fault.Fault) (nodes []int) {
	for _, f := range faults {
		if !MayRestart(f) {
			continue
		}
		for primary := range size {
			nodes = append(nodes, f.Aim(size, primary).Among...)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}
