package search

import (
	"slices"
	"strconv"

	"chaosctl/faults/fault"
	"chaosctl/runner/schedule"
)

func (l layout) isTrusted(role string) bool {
	return !slices.ContainsFunc(l.members(role), func(node int) bool { return !l.roles.Of(node).Trusted })
}

// testedRoles returns the roles whose own code is under test.
func (l layout) testedRoles() []string { return slices.DeleteFunc(l.ownRoles(), l.isTrusted) }

// testedNodes returns the nodes of those roles on which a fault tests something.
func (l layout) testedNodes(f fault.Fault) (nodes []int) {
	for node := range l.size {
		role := l.roles.Of(node)
		lacksData := needsData(f) && !role.HoldsData
		if role.IsTested() && !lacksData {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// looksInside reports whether a fault always chooses a function of its node, or a call on a file.
func looksInside(f fault.Fault) bool {
	return slices.ContainsFunc(f.Spec.Params, func(p fault.Param) bool { return p.Name == "function" })
}

// sparingTrusted changes a fault that may hit a trusted node, so that it tests the node's callers and not its storage engine. A fault
// at a function moves to a tested node. A disk error fails a whole write, because a failed sync or a short write could leave a hole in
// a log. Other faults tear no write.
func (m *move) sparingTrusted(f fault.Fault) fault.Fault {
	if !slices.ContainsFunc(schedule.RestartTargets(m.size, f), func(node int) bool { return m.Roles.Of(node).Trusted }) {
		return f
	}
	if others := m.cluster.testedNodes(f); looksInside(f) && len(others) > 0 {
		return m.aimed(f, strconv.Itoa(pick(m.random, others...)))
	}
	isDiskError := slices.ContainsFunc(m.suiting(fault.OnDisk), func(k *kind) bool { return k.Spec.Name == f.Spec.Name })
	if isDiskError {
		return m.with(f, params{"short": false, "operation": "write"})
	}
	return m.with(f, params{"torn": false})
}
