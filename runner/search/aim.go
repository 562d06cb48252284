package search

import (
	"slices"
	"strconv"
	"strings"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/runner/injection"
)

// The words that select a node by its part in the cluster.
const (
	primary = "primary"
	peer    = "peer"
)

func nodeSet(nodes []int) string {
	return strings.Join(each.Map(slices.Sorted(slices.Values(nodes)), strconv.Itoa), "+")
}

// victimOf returns one node of a role. It is the same node in all moves of a chain.
func (m *move) victimOf(role string) string { return nodeSet(m.victims(role)) }

// victims returns the node of victimOf as a list.
func (m *move) victims(role string) []int {
	members := m.cluster.members(role)
	return []int{members[m.victim%len(members)]}
}

// followerOf returns a node whose end needs no election.
func (m *move) followerOf(role string) string {
	if m.cluster.hasPrimary(role) {
		return peer
	}
	return m.victimOf(role)
}

// oneOf returns one node of a role. If the role has a primary, it returns that in half of the cases, because it runs other code.
func (m *move) oneOf(role string) string {
	if m.cluster.hasPrimary(role) && m.random.IntN(2) == 0 {
		return primary
	}
	return m.followerOf(role)
}

// drawNodes returns a random selector of nodes. If the roles differ, it mostly names a role, and each role is equally likely.
func (m *move) drawNodes() string {
	if m.cluster.hasDifferentRoles() && m.random.IntN(4) > 0 {
		return pick(m.random, m.Roles...).Name
	}
	victim := strconv.Itoa(m.victim % m.size)
	return pick(m.random, primary, primary, primary, victim, victim, victim, peer, "all", "majority", "minority")
}

// putOnEach adds one fault that hits all given nodes. If the fault accepts only one node, it adds a copy for each.
func (m *move) putOnEach(f fault.Fault, nodes []int) {
	if all, isAccepted := m.set(f, f.Aim(m.size, 0).Param, nodeSet(nodes)); isAccepted || f.Aim(m.size, 0).Param == "" {
		m.put(all, 0)
		return
	}
	for _, node := range nodes {
		m.put(m.aimed(f, strconv.Itoa(node)), 0)
	}
}

// needsData reports whether a fault tests nothing on a node without data.
func needsData(f fault.Fault) bool {
	if stated, ok := f.Injector.(fault.DataUser); ok {
		return stated.NeedsData()
	}
	_, losesDisks := f.Injector.(fault.DiskLoser)
	needs := f.Spec.Needs.Lab
	changesOnlyFiles := slices.Contains(needs, lab.LocalFiles) && !slices.Contains(needs, lab.Commands)
	return losesDisks || changesOnlyFiles || f.Spec.ConflictKey == injection.DiskKey
}

// holders narrows a selector of nodes, such as "all", to the nodes that hold data. If it names none of those, holders draws one, or a
// majority of them for "majority".
func (m *move) holders(target string) string {
	holding := m.Roles.Holding(m.size)
	isPrimaryWithData := target == primary && !slices.ContainsFunc(m.Roles, history.Role.IsFrontEnd)
	if len(holding) == m.size || isPrimaryWithData {
		return target
	}
	shuffle(m.random, holding)
	named := slices.DeleteFunc(slices.Clone(holding), func(node int) bool {
		return target != "all" && !slices.Contains(strings.Split(target, "+"), strconv.Itoa(node))
	})
	switch {
	case len(named) > 0:
		return nodeSet(named)
	case target == "majority":
		return nodeSet(holding[:len(holding)/2+1])
	}
	return nodeSet(holding[:1])
}

// withPartner chooses the other end for a fault on the links of a role. In two of three cases, that is one role with which the profile
// shows a link. Otherwise, the fault hits all links of its nodes.
func (m *move) withPartner(f fault.Fault, target string) fault.Fault {
	role := m.cluster.canonical(target)
	var partners []string
	for _, link := range m.links {
		switch {
		case link.From == link.To:
		case link.From == role:
			partners = append(partners, link.To)
		case link.To == role:
			partners = append(partners, link.From)
		}
	}
	partner := "all"
	if len(partners) > 0 && m.random.IntN(3) > 0 {
		partner = m.cluster.selector(pick(m.random, partners...))
	}
	return m.with(f, params{"peers": partner, "to": partner})
}
