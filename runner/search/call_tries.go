package search

import (
	"cmp"
	"fmt"
	"slices"

	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/profile"
	"chaosctl/runner/suite"
)

const (
	// maxRoutes is the number of routes in which a change gets all outcomes. One that more routes send, such as the time of the last
	// login, comes from code that they share.
	maxRoutes = 8
	// sdkAttempts outlasts the retries that the SDKs of providers make by themselves.
	sdkAttempts = 3
)

func targetNames(tries []*callTry) []string {
	return each.Map(tries, func(t *callTry) string { return t.name })
}

// addTries takes the main outcomes of the sweep, at the first request of each name. A read gets only one. An error of the server
// comes first, because it is the most likely to leave no trace, and a lost response last, because it often ends its test.
func (s *CallSweep) addTries(routes []suite.Route) {
	var operations []profile.Operation
	for _, route := range routes {
		operations = append(operations, route.Operation)
		s.calls[route.Name] = route.Calls
		for _, t := range s.service.tacticsFor(fault.OnPair) {
			if route.MayRace {
				m := s.newMove()
				m.putAlone(route.Name, t.variants[0])
				s.races = append(s.races, &callTry{text: formatRound(m.entries), route: route.Name})
			}
		}
	}
	all := s.service.listTries(s.requests, operations)
	all = slices.DeleteFunc(all, func(t sweepTry) bool {
		return t.outcome.isMinor || t.outcome.fault().Param("response") == "half"
	})
	slices.SortStableFunc(all, func(a, b sweepTry) int {
		return cmp.Or(a.outcome.traces()-b.outcome.traces(), a.place.rank-b.place.rank, a.position-b.position)
	})
	type sweepAim struct{ operation, request string }
	hasTry := map[sweepAim]bool{}
	repeats := map[string]int{} // by request and outcome
	for _, t := range all {
		aim := sweepAim{operation: t.operation.Name, request: t.place.String()}
		if hasTry[aim] {
			outcome := fmt.Sprint(aim.request, t.outcome.order)
			if repeats[outcome]++; t.place.IsRead || repeats[outcome] > maxRoutes {
				continue
			}
		}
		hasTry[aim] = true
		s.waiting = append(s.waiting, &callTry{
			name: t.name(s.service),
			text: s.write(t), route: aim.operation, request: aim.request, link: t.place.Link(), isRead: t.place.IsRead, rank: len(s.waiting),
			isOfWorker: !s.isFromServer(t), traces: t.outcome.traces(),
		})
	}
	if len(s.waiting) == 0 {
		s.problem = "no call of the tests has caused a request from one role to another"
	}
}

func (o cheapOutcome) fault() fault.Fault { return o.tactic.variants[o.variant] }

// traces orders the outcomes by how much their request may have changed.
func (o cheapOutcome) traces() int {
	switch f := o.fault(); {
	case f.Param("response") != "", f.Param("delivered") == "true":
		return 2
	case o.tactic.target == fault.OnRequest:
		return 1
	}
	return 0
}

func (s *CallSweep) newMove() *move {
	return &move{chain: &chain{service: s.service}, target: &target{}, size: s.service.Nodes}
}

func (s *CallSweep) isFromServer(t sweepTry) bool {
	return s.service.Roles.Of(s.service.cluster.members(t.place.From)[0]).Serves
}

func (s *CallSweep) write(t sweepTry) string {
	m := s.newMove()
	t.write(m)
	if t.outcome.tactic.target == fault.OnHTTPRequest && s.isFromServer(t) { // a worker would use up the attempts of its job
		m.entries[0].Fault = m.with(m.entries[0].Fault, params{"count": sdkAttempts})
	}
	return formatRound(m.entries)
}
