package custom

import (
	"maps"
	"slices"
	"strings"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
)

var _ cluster.Dependent = (*adapter)(nil)

// DependsOn implements cluster.Dependent. It includes indirect dependencies.
func (a *adapter) DependsOn(node int) (nodes []int) {
	roles := a.service.roles
	for name := range a.service.dependencies(roles.Of(node).Name) {
		nodes = append(nodes, roles.Members(name)...)
	}
	slices.Sort(nodes)
	return nodes
}

// dependencies returns the roles that a role needs, each with the shortest chain of roles that leads to it.
func (d *Definition) dependencies(name string) map[string][]string {
	chains := map[string][]string{}
	for queue := []string{name}; len(queue) > 0; queue = queue[1:] {
		// A file with too many roles is refused, and must not take long.
		if !slices.ContainsFunc(d.roles, func(r history.Role) bool { return r.Name == queue[0] }) {
			continue
		}
		for _, next := range d.Roles[queue[0]].DependsOn {
			if chains[next] == nil {
				chains[next], queue = append(slices.Clone(chains[queue[0]]), next), append(queue, next)
			}
		}
	}
	return chains
}

// hasDependencies reports whether any role has depends_on. Like needs_peers, that says that a start may fail without other nodes.
func (d *Definition) hasDependencies() bool {
	return slices.ContainsFunc(d.roles, func(r history.Role) bool { return d.isDependency(r.Name) })
}

// isDependency reports whether any role depends on a role.
func (d *Definition) isDependency(name string) bool {
	return slices.ContainsFunc(d.roles, func(r history.Role) bool { return slices.Contains(d.Roles[r.Name].DependsOn, name) })
}

// checkDependencies finds unknown roles and cycles in depends_on.
func (d *Definition) checkDependencies(m *mistakes) {
	var inCycle []string
	for _, r := range d.roles {
		path, needed := "roles."+r.Name+".depends_on", d.Roles[r.Name].DependsOn
		if i := slices.IndexFunc(needed, func(name string) bool { return d.Roles[name] == nil }); i >= 0 {
			m.add(path, "unknown role %q%s", needed[i], suggestName(slices.Collect(maps.Keys(d.Roles)), needed[i]))
		}
		if chain := d.dependencies(r.Name)[r.Name]; chain != nil && !slices.Contains(inCycle, r.Name) {
			inCycle = append(inCycle, chain...)
			m.add(path, "%s -> %s is a cycle: remove a dependency, so that one role can start first", r.Name, strings.Join(chain, " -> "))
		}
	}
}
