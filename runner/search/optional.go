package search

import (
	"slices"

	"chaosctl/faults/fault"
)

// addLastingFailure lets one request to an optional role fail for longer than the recovery limit. An outage of that role is not enough:
// a caller that survives its failed GET never gets to the SET whose error it does not catch.
func (p requestPlace) addLastingFailure(s *service) {
	servers := s.cluster.members(p.To)
	isOptional := len(servers) > 0 && s.Roles.Of(servers[0]).Optional
	if !isOptional || p.IsHandshake || s.MaxRecovery == 0 {
		return
	}
	for _, outcome := range slices.DeleteFunc(p.cheapOutcomes(s), func(o cheapOutcome) bool { return o.isMinor }) {
		one := p.target(s, outcome.tactic, ", beyond the limit", func(m *move, f fault.Fault) {
			f = m.with(m.aimed(f, m.cluster.selector(p.From)), params{"request": p.Name, "peers": m.cluster.selector(p.To), "direction": "out"})
			if outcome.error != "" {
				f = m.with(f, params{"error": outcome.error})
			}
			m.put(m.lasting(f, s.holdTime()), 0)
		})
		one.isAlone = true
		one.needs = s.holdTime()
		activity := waiting
		if p.isUrgent && p.isFirstError(outcome) {
			one.priority = profiling
			one.isOnce = true
			activity = firstOutages
		}
		s.table.add(one, activity, "failures of "+p.To)
	}
}

// isFirstError selects one outcome of a request. It prefers an error of the server, because callers expect that less than a lost connection.
func (p requestPlace) isFirstError(o cheapOutcome) bool {
	switch {
	case p.Errors != "":
		return o.error != ""
	case slices.Contains(p.quickTypes(), fault.OnHTTPRequest):
		return o.tactic.target == fault.OnHTTPRequest && o.tactic.variants[0].Param("delivered") != "true"
	}
	return o.order == 0
}
