package model

import (
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/growth"
)

// Leaks returns the rises of resource usage that have no excuse.
func Leaks(m *Model) []growth.Rise {
	return each.Filter(growth.Rises(m.History), func(r growth.Rise) bool { return r.State == growth.Leak })
}

// growthExcuses returns the other rises, such as a pool that has filled or the backlog of a fault.
func growthExcuses(m *Model) (all []Excuse) {
	reasons := map[growth.State]string{
		growth.Ended:     "stopped growing when the load was repeated",
		growth.Undecided: "grew once, and the load could not be repeated",
	}
	for _, r := range growth.Rises(m.History) {
		if reason, isExcused := reasons[r.State]; isExcused && m.promised.Bounded {
			all = append(all, Excuse{Interval: Interval{r.From.At, r.Until.At}, What: rises, Count: 1, Nodes: []int{r.Node}, Reason: reason})
		}
	}
	return all
}
