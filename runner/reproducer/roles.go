package reproducer

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
)

// WithRoles returns the case with names in place of the numbers of its nodes, which change when a role gets another node.
func (c Case) WithRoles(roles history.Roles) Case {
	if len(roles) < 2 {
		return c
	}
	names := map[int]string{}
	for _, role := range roles {
		for i, node := range roles.Members(role.Name) {
			names[node] = memberName(role, i)
		}
	}
	return c.renaming(names)
}

// memberName takes the position of a node in its role, from 0.
func memberName(role history.Role, position int) string {
	if role.Count == 1 {
		return role.Name
	}
	return fmt.Sprintf("%s/%d", role.Name, position+1)
}

func (c Case) renaming(names map[int]string) Case {
	c = c.Replacing(func(_ int, f fault.Fault) fault.Fault {
		renamed := map[string]string{}
		for _, param := range f.NodeParams() {
			parts := strings.Split(f.Param(param), "+")
			for i, part := range parts {
				if node, err := strconv.Atoi(part); err == nil && names[node] != "" {
					parts[i] = names[node]
					renamed[param] = strings.Join(parts, "+")
				}
			}
		}
		if len(renamed) == 0 {
			return f
		}
		return WithParams(f, renamed)
	})
	c.Before = slices.Clone(c.Before)
	for i, earlier := range c.Before {
		c.Before[i] = earlier.renaming(names)
	}
	return c
}

// AtEachRole takes a case with one fault that hits several roles at once, and returns a case for each of them.
func (c Case) AtEachRole(roles history.Roles) (all []Case) {
	aim := c.Faults()[0].Aim(c.Nodes, 0)
	if aim.Param == "" || aim.Count < len(aim.Among) || len(roles) < 2 {
		return nil
	}
	for rest := aim.Among; len(rest) > 0; {
		isAlike := func(node int) bool { return roles.Of(node).CanReplace(roles.Of(rest[0])) }
		alike := slices.DeleteFunc(slices.Clone(rest), func(node int) bool { return !isAlike(node) })
		if len(alike) == len(aim.Among) {
			return nil
		}
		all = append(all, c.Replacing(func(_ int, f fault.Fault) fault.Fault {
			return WithParams(f, map[string]string{aim.Param: nodeSet(alike)})
		}))
		rest = slices.DeleteFunc(slices.Clone(rest), isAlike)
	}
	return all
}

// numbers returns those by which the case selects nodes.
func (c Case) numbers() []int {
	isNamed := map[int]bool{}
	for _, one := range append(slices.Clone(c.Before), c) {
		for _, f := range one.Faults() {
			for _, param := range f.NodeParams() {
				for part := range strings.SplitSeq(f.Param(param), "+") {
					if node, err := strconv.Atoi(part); err == nil {
						isNamed[node] = true
					}
				}
			}
		}
	}
	return slices.Sorted(maps.Keys(isNamed))
}

// maxReadings bounds the time of a replay.
const maxReadings = 12

// Readings returns the other cases that the numbers of a case may have meant, if the roles have changed since it was written. Each
// number may have stood for a node of any role. It reports false if they are too many.
func (c Case) Readings(roles history.Roles) (all []Variation, isComplete bool) {
	numbers := c.numbers()
	if len(roles) < 2 || len(numbers) == 0 {
		return nil, true
	}
	var assign func(assigned []history.Role) bool
	assign = func(assigned []history.Role) bool {
		if len(assigned) == len(numbers) {
			all = append(all, c.readAs(numbers, assigned, roles)...)
			return len(all) <= maxReadings
		}
		for _, role := range roles {
			if countOf(assigned, role) < role.Count && !assign(append(slices.Clip(assigned), role)) {
				return false
			}
		}
		return true
	}
	isComplete = assign(nil)
	return all, isComplete
}

// readAs returns none if the numbers have these roles now, or if a fault cannot hit one of them.
func (c Case) readAs(numbers []int, assigned, roles history.Roles) []Variation {
	names := map[int]string{}
	var words []string
	for i, node := range numbers {
		names[node] = memberName(assigned[i], countOf(assigned[:i], assigned[i]))
		if roles.Of(node) != assigned[i] {
			words = append(words, fmt.Sprintf("%s as node %d", assigned[i].Name, node))
		}
	}
	renamed := c.renaming(names)
	if len(words) == 0 || len(renamed.numbers()) > 0 {
		return nil
	}
	return []Variation{{Case: renamed, Name: "with " + strings.Join(words, " and ")}}
}

func countOf(assigned []history.Role, role history.Role) (n int) {
	for _, other := range assigned {
		if other == role {
			n++
		}
	}
	return n
}
