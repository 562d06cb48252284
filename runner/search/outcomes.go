package search

import (
	"slices"
	"strings"

	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/each"
)

// cheapOutcome costs at most a connection, and its caller learns it at once.
type cheapOutcome struct {
	tactic  *tactic
	variant int
	error   string // of a server; empty for the other outcomes
	order   int    // among those of its request
	isMinor bool   // callers mostly treat it like an earlier one
}

// cheapOutcomes returns the outcomes that a request can get, in their order. The first error of the server comes second,
// because it reaches other code than any lost connection.
func (p requestPlace) cheapOutcomes(s *service) (all []cheapOutcome) {
	all = each.Map(p.tactics(s, p.quickTypes()...), func(t *tactic) cheapOutcome { return cheapOutcome{tactic: t} })
	for _, t := range s.tacticsFor(fault.OnFallibleRequest) {
		for i, name := range strings.Fields(p.Errors) {
			place := len(all)
			if i == 0 {
				place = min(1, place)
			}
			all = slices.Insert(all, place, cheapOutcome{tactic: t, error: name, isMinor: i > 0})
		}
	}
	for _, t := range p.tactics(s, p.quickTypes()...) { // a reset raises another exception than a FIN
		for variant := 1; variant < len(t.variants); variant++ {
			all = append(all, cheapOutcome{tactic: t, variant: variant, isMinor: true})
		}
	}
	for i := range all {
		all[i].order = i
	}
	return all
}
