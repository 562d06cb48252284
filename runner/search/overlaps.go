package search

import (
	"cmp"
	"slices"
	"time"

	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/runner/schedule"
)

// addOverlaps adds a target for each kind. Its tries draw their nodes and parameters, and add common faults that overlap it.
func addOverlaps(s *service) {
	first := early
	for _, k := range s.kinds {
		offer := k.offers[0]
		t := target{kinds: k.names(), setup: setup{nodes: offer.Nodes}, write: func(m *move) { overlap(m, k) }}
		t.isDrawn = true
		t.isAlone = slices.Contains(k.Spec.Needs.System, system.NextProgram) // a cluster is upgraded once
		if k.Weight == fault.Common {
			t.priority = first
			first = inDepth
		}
		group := "occasional"
		if isCommon(k) {
			group = "common"
		}
		s.table.add(t, overlapping, group)
	}
	if cut := s.separator(); cut != nil && s.Resizes && s.Nodes < LargeCluster {
		s.table.add(target{kinds: cut.names(), setup: setup{nodes: LargeCluster}, priority: s.priorityOfWaits(), write: func(m *move) {
			m.put(m.lasting(m.aimed(cut.first(), "minority"), m.long()), 0) // several nodes, which must not form a quorum
			joinOthers(m, m.target.tries%3)
		}}, overlapping, "large")
	}
}

// addSingleFaults adds the targets for Settings.Gentle: one for each kind, with one fault in each cycle.
func addSingleFaults(s *service) {
	for _, k := range s.kinds {
		s.table.add(target{kinds: k.names(), setup: setup{isAlone: true}, write: func(m *move) {
			m.options.Burst = 0
			m.options.Workload = pick(m.random, slices.Concat([]string{m.options.Workload}, s.OtherWorkloads)...)
			m.put(drawVariant(m, k, pick(m.random, primary, peer), m.between(0.5, 4)), m.short())
		}}, onRoles)
	}
}

func overlap(m *move, k *kind) {
	addDrawn(m, k)
	others := pick(m.random, 1, 1, 2, 3)
	if !isCommon(k) && m.target.tries == 0 { // a shallow bug then gets a simple schedule
		others = 0
	}
	joinOthers(m, others)
}

// joinOthers adds common faults at moments at which the service changes its state: within another fault, at its end, or at an event.
func joinOthers(m *move, count int) {
	common := slices.DeleteFunc(slices.Clone(m.kinds), func(k *kind) bool {
		// Between roles, slow and broken connections cause the timeouts and retries that applications get wrong.
		isBetweenRoles := m.cluster.hasDifferentRoles() && suits(k.Kind, fault.OnLink)
		isUsual := isCommon(k) || isBetweenRoles
		return !isUsual || k.offers[0].Nodes > m.size
	})
	for i := 0; i < count && len(common) > 0; i++ {
		f := drawVariant(m, pick(m.random, common...), m.drawNodes(), m.between(0.1, 2))
		other := pick(m.random, m.entries...)
		soon := m.between(0.002, 0.2)
		switch moment := m.random.IntN(4); {
		case !m.canAdd(f):
		case moment == 0 && other.Down > 0:
			m.putOn(schedule.OnRestart, f, soon)
		case moment == 0 && other.end() > m.unit && m.cluster.hasPrimary(""):
			m.putOn(schedule.OnLeader, f, soon)
		case moment == 1:
			m.put(f, other.end()+soon)
		default:
			m.put(f, other.at+scale(other.end()-other.at, m.random.Float64()))
		}
	}
}

func addDrawn(m *move, k *kind) {
	m.put(drawVariant(m, k, m.drawNodes(), m.between(0.2, 2.5)), 0)
}

// drawVariant returns a random variant of a kind. It applies the given nodes and duration, unless the variant states its own.
func drawVariant(m *move, k *kind, nodes string, duration time.Duration) fault.Fault {
	offer := pick(m.random, k.offers...)
	f := offer.Faults()[0]
	stated := offer.Written()[0].Param
	hasRoles := m.cluster.hasDifferentRoles()
	switch aim := f.Aim(m.size, 0); {
	case aim.Param == "":
	case hasRoles && needsData(f):
		f, _ = m.set(f, aim.Param, m.holders("any")) // in case it accepts only one node
		f, _ = m.set(f, aim.Param, m.holders(cmp.Or(stated(aim.Param), nodes)))
	case stated(aim.Param) != "", aim.Count >= m.size && m.random.IntN(2) != 0:
	case hasRoles && f.Spec.ActsOnLinks():
		f = m.withPartner(m.aimed(f, nodes), nodes)
	default:
		f = m.aimed(f, nodes)
	}
	if stated("for")+stated("down") == "" {
		f = m.lasting(f, duration)
	}
	return f
}
