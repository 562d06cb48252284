package search

import (
	"slices"
	"strconv"
	"strings"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/runner/injection"
	"chaosctl/internal/sys/each"
	"chaosctl/metrics/history"
)

// The words that select a node by its part in the cluster.
const (
	primary = "primary"
	peer    = "peer"
)

func nodeSet(nodes []int) string {
	return strings.Join(each.Map(slices.Sorted(slices.Values(nodes)), strconv.Itoa), "+")
}

// victimOf returns the same node of a role in all moves of a chain.
func (m *move) victimOf(role string) string { return nodeSet(m.victims(role)) }

// victims returns that node as a list.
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

// oneOf returns the leader, which runs other code, as often as the other nodes together.
func (m *move) oneOf(role string) string {
	if m.cluster.hasPrimary(role) && m.random.IntN(2) == 0 {
		return primary
	}
	return m.followerOf(role)
}

// drawNodes hits each role equally often.
func (m *move) drawNodes() string {
	if m.cluster.hasDifferentRoles() && m.random.IntN(4) > 0 {
		return pick(m.random, m.Roles...).Name
	}
	victim := strconv.Itoa(m.victim % m.size)
	return pick(m.random, primary, primary, primary, victim, victim, victim, peer, "all", "majority", "minority")
}

// putOnEach hits several nodes with one fault, or each with its own.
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
	if stated, ok := f.Injector.(interface{ NeedsData() bool }); ok {
		return stated.NeedsData()
	}
	_, losesDisks := f.Injector.(fault.DiskLoser)
	needs := f.Spec.Needs.Lab
	changesOnlyFiles := slices.Contains(needs, lab.LocalFiles) && !slices.Contains(needs, lab.Commands)
	return losesDisks || changesOnlyFiles || f.Spec.ConflictKey == injection.DiskKey
}

// holders returns the nodes with data that come closest to a target.
func (m *move) holders(target string) string {
	holding := m.Roles.Holding(m.size)
	if len(holding) == m.size || target == primary && !slices.ContainsFunc(m.Roles, history.Role.IsFrontEnd) {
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

// withPartner limits a fault on the links of a role to one that the profile shows. Without one, it hits all links of its nodes.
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
