package check

import (
	"slices"

	"chaosctl/metrics"
	"chaosctl/metrics/growth"
	"chaosctl/metrics/internal/model"
)

func growthChecker() Checker {
	return Checker{
		Name:       "growth",
		Definition: "The memory, the files and the open files of a node do not grow much faster than its data.",
		Title:      "A node's resource usage grows faster than its data",
		Signature:  "resource leak",
		Guarantee:  "bounded",
		Check:      modeled(boundedGrowth),
		Decisive:   Decisive{Rank: 280, Event: AtFirstFailure, Evidence: Usage},
	}
}

// boundedGrowth fails for a leak. Its numbers are the largest changes of any process, from its first sample to its last.
func boundedGrowth(x *model.Model) metrics.Finding {
	gating := x.Expectations.Guarantees.Bounded
	largest := map[string]float64{}
	for _, p := range growth.Processes(x.History) {
		for _, resource := range growth.Resources() {
			if c := resource.Between(x.History, p.Samples[0], p.Samples[len(p.Samples)-1]); c.Writes > 0 {
				largest[resource.Name] = max(largest[resource.Name], c.Amount())
			}
		}
	}
	if len(largest) == 0 {
		return NotTested("no node was measured before and after a write")
	}
	f := pass(gating)
	if slices.ContainsFunc(growth.Rises(x.History), func(r growth.Rise) bool { return r.State == growth.Undecided }) {
		f = NotTested("a node's usage rose, and the load could not be repeated to see whether that goes on")
	}
	named := -1
	for _, leak := range model.Leaks(x) {
		if leak.Node != named { // stored findings name the first resource of the last node
			named = leak.Node
			f = fail(gating, nil, leak.Resource.Format, x.Roles.LabelOf(leak.From.Node), leak.Amount(), leak.Writes)
		}
	}
	for name, amount := range largest {
		f = withNumber(f, name, amount)
	}
	return f
}
