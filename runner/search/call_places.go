package search

import (
	"fmt"
	"slices"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/profile"
)

// sweepTry is one outcome at the first request of some name that a route causes.
type sweepTry struct {
	operation profile.Operation
	place     requestPlace
	outcome   cheapOutcome
	position  int // It counts the requests of its link and class.
}

// listTries returns each outcome at each request of each route. A handshake is the same in each connection, so one route is enough.
func (s *service) listTries(requests []profile.Request, routes []profile.Operation) (tries []sweepTry) {
	positions := map[string]int{}
	for _, request := range requests {
		r, isTarget := s.canonicalRequest(request)
		causes := each.Filter(routes, func(o profile.Operation) bool {
			return slices.ContainsFunc(o.Requests, func(c profile.CausedRequest) bool { return c.Is(request) && c.Times > 0 })
		})
		if !isTarget || len(causes) == 0 {
			continue
		}
		if r.IsHandshake {
			causes = causes[:1]
		}
		r.Count = max(r.Count, leastUsualCount) // It is not rare, since a route causes it.
		place := requestPlace{Request: r, rank: classOf(r)}
		group := fmt.Sprint(r.Link(), place.rank)
		for _, route := range causes {
			for _, outcome := range place.cheapOutcomes(s) {
				tries = append(tries, sweepTry{route, place, outcome, positions[group]})
			}
		}
		positions[group]++
	}
	return tries
}

func (t sweepTry) name(s *service) string {
	suffix := ""
	if t.outcome.error != "" {
		suffix = ", " + t.outcome.error
	}
	return t.place.target(s, t.outcome.tactic, suffix, nil).name + " in " + t.operation.Name
}

func (t sweepTry) write(m *move) {
	patience := max(requestWait, 2*time.Duration(t.operation.LatencyMS+t.operation.WorkMS)*time.Millisecond)
	f := m.with(m.aimed(t.outcome.fault(), m.cluster.selector(t.place.From)), params{
		"request": t.place.Name, "peers": m.cluster.selector(t.place.To), "direction": "out", "nth": 1, "count": 1, "wait": patience,
	})
	if t.outcome.error != "" {
		f = m.with(f, params{"error": t.outcome.error})
	}
	m.putAlone(t.operation.Name, m.lasting(f, max(quickRound, patience)))
}
