package search

import (
	"slices"

	"chaosctl/faults/fault"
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

// addEndOfCaller adds the target that ends a caller under load, while it waits for the response. The sweep ends it during one operation.
func (p requestPlace) addEndOfCaller(s *service, t *tactic) {
	underLoad := p.target(s, t, "", func(m *move, f fault.Fault) { m.put(m.lasting(p.atCaller(m, f), briefDown), 0) })
	if isSwept := !s.IsRestless && s.Surveys; p.isUrgent && !p.IsRead && !isSwept {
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
