package describe

import (
	"maps"
	"slices"
	"strings"

	"chaosctl/describe/internal/suggest"
)

// checkDependencies finds unknown roles and cycles in depends_on.
func checkDependencies(d *Definition, m *mistakes) {
	t := newTopology(d)
	var inCycle []string
	for _, r := range d.roles {
		path, needed := "roles."+r.Name+".depends_on", d.Roles[r.Name].DependsOn
		if i := slices.IndexFunc(needed, func(name string) bool { return d.Roles[name] == nil }); i >= 0 {
			m.add(path, "unknown role %q%s", needed[i], suggest.Declared(slices.Collect(maps.Keys(d.Roles)), needed[i]))
		}
		if chain := t.dependencies(r.Name)[r.Name]; chain != nil && !slices.Contains(inCycle, r.Name) {
			inCycle = append(inCycle, chain...)
			m.add(path, "%s -> %s is a cycle: remove a dependency, so that one role can start first", r.Name, strings.Join(chain, " -> "))
		}
	}
}
