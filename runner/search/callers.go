package search

import (
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/metrics/profile"
	"chaosctl/runner/schedule"
)

// addCaller adds the faults on the node that waits for a response.
func (p requestPlace) addCaller(s *service) {
	if p.IsHandshake || p.IsOneWay || !slices.Contains(s.cluster.ownRoles(), p.From) {
		return
	}
	for _, t := range s.tacticsFor(fault.OnCaller) {
		if restarts(t.variants[0].Spec) {
			p.addEndOfCaller(s, t)
		} else {
			p.addPauseOfCaller(s, t)
		}
	}
}

func (p requestPlace) atCaller(m *move, f fault.Fault) fault.Fault {
	return m.with(m.aimed(f, m.cluster.selector(p.From)), p.params(m))
}

// addEndOfCaller adds the targets that end a caller while it waits for the response. For an urgent change, the first try runs its
// operation alone, as in the sweep. Under load, the end of a node also interrupts its other requests, and only trials could tell which
// one caused a failure.
func (p requestPlace) addEndOfCaller(s *service, t *tactic) {
	underLoad := p.target(s, t, "", func(m *move, f fault.Fault) { m.put(m.lasting(p.atCaller(m, f), briefDown), 0) })
	cause, hasOperation := s.causes[p.String()]
	untilDone := time.Duration(cause.LatencyMS+cause.WorkMS) * time.Millisecond
	switch {
	case !p.isUrgent || p.IsRead:
	case hasOperation:
		alone := p.target(s, t, "", func(m *move, f fault.Fault) {
			f = m.with(p.atCaller(m, f), params{"wait": max(waitFor(m.target), 2*untilDone)})
			m.putAlone(cause.Name, m.lasting(f, briefDown))
			m.expected = 2*untilDone + roundOverhead + m.speed.restart()
		})
		alone.isSolo = true
		alone.isOnce = true
		alone.priority = early
		s.table.add(alone, atCallers, p.Link())
	default:
		underLoad.priority = early
	}
	s.table.add(underLoad, atCallers, p.Link())
}

// addPauseOfCaller adds the target that pauses a caller while it waits for the response. The pause aims at half of the recovery limit,
// because a paused node may hold locks that all others need.
func (p requestPlace) addPauseOfCaller(s *service, t *tactic) {
	one := p.target(s, t, "", func(m *move, f fault.Fault) {
		m.put(m.lasting(p.atCaller(m, f), s.outlasting(s.recoveryLimit()/2)), 0)
	})
	hasRival := len(s.cluster.members(p.From)) > 1
	if p.isUrgent && !p.IsRead && hasRival {
		one.priority = s.priorityOfWaits()
	}
	s.table.add(one, waiting, "paused callers", p.Link())
}

// findCauses returns, for each request in the survey's profile, the first operation that causes it.
func (s *service) findCauses(seen *profile.Profile) map[string]profile.Operation {
	causes := map[string]profile.Operation{}
	for _, request := range seen.Requests {
		isIt := func(c profile.CausedRequest) bool { return c.Is(request) }
		r, _ := s.canonicalRequest(request)
		i := slices.IndexFunc(seen.Survey.Operations, func(o profile.Operation) bool { return slices.ContainsFunc(o.Requests, isIt) })
		switch {
		case s.IsRestless:
		case slices.ContainsFunc(seen.Survey.Deferred, isIt):
			causes[r.String()] = profile.Operation{Name: schedule.AnyOperation, WorkMS: time.Second.Milliseconds()}
		case i >= 0:
			causes[r.String()] = seen.Survey.Operations[i]
		}
	}
	return causes
}

// putAlone adds a fault during which only one operation runs.
func (m *move) putAlone(operation string, f fault.Fault) {
	m.entries = append(m.entries, entry{Fault: f, event: schedule.Wait{Event: schedule.OnOperation, Operation: operation}})
}
