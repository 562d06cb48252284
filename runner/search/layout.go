package search

import (
	"slices"

	"chaosctl/metrics/history"
)

// layout says which nodes of a cluster do the same job. Roles that can replace each other count as the first of them. Without roles,
// all nodes have the role "".
type layout struct {
	roles history.Roles
	size  int
}

func (l layout) canonical(name string) string {
	members := l.roles.Members(name)
	if len(members) == 0 {
		return name
	}
	return l.roles[slices.IndexFunc(l.roles, l.roles.Of(members[0]).CanReplace)].Name
}

func (l layout) members(role string) (members []int) {
	for node := range l.size {
		if l.canonical(l.roles.Of(node).Name) == role {
			members = append(members, node)
		}
	}
	return members
}

// ownRoles leaves out third parties, which get only faults on their links.
func (l layout) ownRoles() (names []string) {
	for node := range l.size {
		role := l.roles.Of(node)
		if name := l.canonical(role.Name); !role.External && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

func (l layout) holdsData(role string) bool {
	return slices.ContainsFunc(l.members(role), func(node int) bool { return l.roles.Of(node).HoldsData })
}

// hasPrimary reports whether the words primary and peer select nodes of a role.
func (l layout) hasPrimary(role string) bool { return l.size > 1 && len(l.members(role)) == l.size }

// selector names all nodes of a role in a parameter.
func (l layout) selector(role string) string {
	switch members := l.members(role); {
	case len(members) == l.size:
		return "all"
	case slices.Equal(members, l.roles.Members(role)):
		return role
	default:
		return nodeSet(members)
	}
}

func (l layout) isReplicated(role string) bool { return l.holdsData(role) && len(l.members(role)) > 1 }

func (l layout) hasDifferentRoles() bool {
	return slices.ContainsFunc(l.roles, func(r history.Role) bool { return !r.CanReplace(l.roles[0]) || r.HoldsData != l.roles[0].HoldsData })
}
