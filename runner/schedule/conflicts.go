package schedule

import (
	"fmt"
	"slices"

	"chaosctl/faults/fault"
)

// anySize stands for a cluster whose size is unknown. Its primary has a number that no parameter can name.
const anySize = 63

// checkConflicts refuses faults that are to begin together, but cannot get different nodes. A fault with a start waits for its nodes.
func (s Schedule) checkConflicts(nodes int) error {
	var active []fault.Fault
	for _, r := range s.Rounds {
		active = slices.DeleteFunc(active, func(f fault.Fault) bool { return !r.AtOnce || !f.UntilSettled })
		for i, f := range r.Faults {
			if len(r.Start(i)) > 0 || f.Spec.Action {
				continue
			}
			if other := slices.IndexFunc(active, func(other fault.Fault) bool { return conflict(other, f, nodes) }); other >= 0 {
				return s.problem(fmt.Sprintf("%v and %v cannot be active at the same time: join them with \"then\"", active[other], f))
			}
			active = append(active, f)
		}
	}
	return nil
}

func conflict(a, b fault.Fault, nodes int) bool {
	if a.Spec.ConflictKey != b.Spec.ConflictKey {
		return false
	}
	first, second := a.Aim(nodes, anySize), b.Aim(nodes, anySize)
	available := len(slices.Compact(slices.Sorted(slices.Values(slices.Concat(first.Among, second.Among)))))
	return first.Count+second.Count > min(available, nodes)
}
