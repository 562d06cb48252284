package search

import (
	"fmt"
	"slices"
	"strings"

	"chaosctl/faults/fault"
)

// NeedsProfile reports whether a kind is of use only at the errors, the commits or the pairs that a profile lists. Elsewhere it would mostly miss.
func NeedsProfile(k fault.Kind) bool {
	isOther := func(t fault.Tactic) bool {
		return !slices.Contains([]fault.TargetType{fault.OnFallibleRequest, fault.OnCommit, fault.OnPair}, t.Target)
	}
	return len(k.Tactics) > 0 && !slices.ContainsFunc(k.Tactics, isOther)
}

// addErrors adds each error that the request can get. The first errors of all requests share a round, and so do the second ones. Two
// errors of one request never do, because the second would hit the retry after the first, and hide its result.
func (p requestPlace) addErrors(s *service) {
	for _, t := range s.tacticsFor(fault.OnFallibleRequest) {
		for i, name := range strings.Fields(p.Errors) {
			once := p.target(s, t, ", "+name, func(m *move, f fault.Fault) {
				p.hitQuickly(m, m.with(f, params{"error": name}), 1+m.target.hits%3)
			})
			once.burst = s.tuning.RequestBurst
			once.round = sharedRound{name: fmt.Sprint(t.name, i), capacity: quickSharers}
			switch {
			case p.isUrgent && i == 0:
				once.priority = s.priorityOfRequests()
			case p.isUrgent, i == 0:
				once.priority = early
			}
			s.table.add(once, atRequests, p.Link())
		}
		if p.Errors != "" {
			p.addRepeatedErrors(s, t)
		}
	}
}

// addRepeatedErrors exhausts retries and pools. Its tries take the errors in turn.
func (p requestPlace) addRepeatedErrors(s *service, t *tactic) {
	names := strings.Fields(p.Errors)
	often := p.target(s, t, ", repeatedly", func(m *move, f fault.Fault) {
		name := names[m.target.tries%len(names)]
		p.hitQuickly(m, m.with(f, params{"error": name}), p.poolSlots(m))
	})
	often.burst = s.limitBurst(s.tuning.RepeatedBurst)
	often.round.capacity = repeatedSharers
	if p.isFirst {
		often.priority = early
	}
	s.table.add(often, emptyingPools, p.Link())
}
