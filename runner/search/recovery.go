package search

import (
	"slices"

	"chaosctl/faults/fault"
	"chaosctl/metrics"
	"chaosctl/metrics/harshness"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
)

// atRecoveries is the activity of the requests that a restart sends.
const atRecoveries = "requests of restarts"

// addRecoveries adds targets for the requests that only a restart may send. Call it before add has seen the same record.
//
// Suppose that a worker looks for unfinished jobs when it starts, and puts them back into the queue. No operation causes these two
// requests, and the second one needs open work. The cycle that kills all nodes under load shows them: the first is rare there, and the
// second is new. Each try then kills the worker under load, and disturbs one of them.
func (set *requestSet) addRecoveries(record metrics.Record) {
	s := set.service
	restart := s.kindFor(fault.OnRestart)
	if record.Profile == nil || restart == nil || s.Gentle {
		return
	}
	for _, request := range record.Profile.Requests {
		r, isTarget := s.canonicalRequest(request)
		hasEndedCaller := func(w history.FaultWindow) bool {
			return harshness.EndsNodes(w) && slices.Contains(w.Nodes, s.cluster.members(r.From)[0])
		}
		isNew := !set.isKnown[r.String()]
		mayBeOfRestart := !s.isOfOperation[r.String()] && !r.IsHandshake && (isNew || classOf(r) == rarities)
		if isTarget && mayBeOfRestart && s.Surveys && slices.ContainsFunc(record.FaultWindows, hasEndedCaller) {
			requestPlace{Request: r}.addRecovery(s, restart, isNew)
		}
	}
}

// addRecovery adds one target for each main outcome. The requests that need open work come first.
func (p requestPlace) addRecovery(s *service, restart *kind, needsOpenWork bool) {
	for _, outcome := range p.cheapOutcomes(s) {
		suffix := ", at a restart"
		if outcome.error != "" {
			suffix = ", " + outcome.error + suffix
		}
		t := p.target(s, outcome.tactic, suffix, func(m *move, f fault.Fault) {
			wait := waitFor(m.target) + 2*m.speed.restart()
			f = m.with(m.aimed(f, m.cluster.selector(p.From)), params{
				"request": p.Name, "peers": m.cluster.selector(p.To), "direction": "out", "count": 1, "wait": wait,
			})
			if outcome.error != "" {
				f = m.with(f, params{"error": outcome.error})
			}
			m.put(m.lasting(f, wait+quickRound), 0)
			m.put(m.with(m.aimed(restart.first(), m.cluster.selector(p.From)), params{"down": briefDown}), armTime)
			m.expected = armTime + m.speed.restart()
		})
		if outcome.isMinor || s.table.byName[t.name] != nil {
			continue
		}
		t.kinds = append(t.kinds, restart.names()...)
		t.isAlone = true // the next restart would pick up the work that this one has dropped
		t.burst = s.limitBurst(s.tuning.MediumBurst)
		t.rank = 2 * outcome.order
		t.priority = early
		if !needsOpenWork {
			t.rank++
		}
		s.table.add(t, atRecoveries, p.Link())
	}
}

// findCaused returns the requests in the survey's profile that an operation causes.
func (s *service) findCaused(seen *profile.Profile) map[string]bool {
	isCaused := map[string]bool{}
	for _, request := range seen.Requests {
		r, _ := s.canonicalRequest(request)
		isCaused[r.String()] = isCaused[r.String()] || !s.IsRestless && !seen.Survey.Excludes(request)
	}
	return isCaused
}
