package fault

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"chaosctl/cluster/lab"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// WithRoles returns kinds whose parameters accept the name of a role wherever they select nodes.
func WithRoles(kinds []Kind, roles history.Roles) []Kind {
	kinds = slices.Clone(kinds)
	for i := range kinds {
		kinds[i].roles = roles
	}
	return kinds
}

var (
	validRole = regexp.MustCompile(`^[a-z][a-z0-9_]{0,31}$`)
	nodeName  = regexp.MustCompile(`^node[0-9]+$`)
)

// CheckRoleName returns an error if the parameters of faults could not select a role by this name.
func CheckRoleName(name string) error {
	switch {
	case !validRole.MatchString(name):
		return errors.New("its name must have up to 32 lower-case letters, digits and _, and start with a letter")
	case slices.Contains([]string{all, anyNode, minority, anyPeer, primary}, name), nodeName.MatchString(name):
		return fmt.Errorf("%s already selects nodes: choose another name, such as %s_role", name, name)
	}
	return nil
}

// CheckServiceName is CheckRoleName for a name that the user cannot choose freely. A role named primary or peer hides that word.
func CheckServiceName(name string) error {
	switch {
	case !regexp.MustCompile(`^\w[\w.-]*$`).MatchString(name) || len(name) > 63:
		return errors.New("its name must have up to 63 letters, digits and _ . -, and not start with . or -")
	case slices.Contains([]string{all, anyNode, minority}, name), strings.Trim(name, "0123456789") == "":
		return fmt.Errorf("%s already selects nodes: choose another name", name)
	}
	return nil
}

// members returns the nodes of a role, one bit each, or 0 if there is no such role. A text such as api/2 selects the second node of one.
func (p *Params) members(text string) (nodes uint64) {
	role, position, hasPosition := strings.Cut(text, "/")
	for i, node := range p.roles.Members(role) {
		if !hasPosition || position == strconv.Itoa(i+1) {
			nodes |= 1 << node
		}
	}
	return nodes
}

// NodeParams returns the names of the parameters that select nodes.
func (f Fault) NodeParams() []string {
	return each.Map(f.nodes, func(p nodeParam) string { return p.name })
}

// suggestRole completes the problem with a text that selects nothing.
func (p *Params) suggestRole(text string, words ...string) string {
	if len(p.roles) == 0 {
		return ""
	}
	if role, _, _ := strings.Cut(text, "/"); p.members(role) != 0 {
		return fmt.Sprintf(" of the role %s, whose last one is %s/%d", role, role, len(p.roles.Members(role)))
	}
	names := each.Map(p.roles, func(role history.Role) string { return role.Name })
	if similar := similarNames(text, append(words, names...)); len(similar) > 0 {
		return fmt.Sprintf(" or a role (did you mean %s? The roles are %s)", similar[0], strings.Join(names, ", "))
	}
	return fmt.Sprintf(" or a role (the roles are %s)", strings.Join(names, ", "))
}

// ActsOnLinks reports whether a fault changes only the traffic between nodes. No other fault may hit an external role.
func (s Spec) ActsOnLinks() bool {
	needs := func(c lab.Capability) bool { return slices.Contains(s.Needs.Lab, c) }
	return slices.ContainsFunc([]lab.Capability{lab.Links, lab.Connections, lab.Bandwidth, lab.Names}, needs) && !needs(lab.Signals)
}

// spared returns the nodes that the fault must not hit, one bit each.
func (p *Params) spared() (nodes uint64) {
	for _, role := range p.roles {
		if role.External && !p.spec.ActsOnLinks() {
			nodes |= p.members(role.Name)
		}
	}
	return nodes
}

// callers returns the nodes that a fault hits only if it names them or all nodes, one bit each.
func (p *Params) callers() (nodes uint64) {
	for _, role := range p.roles {
		if role.Caller {
			nodes |= p.members(role.Name)
		}
	}
	return nodes
}

// isFarEnd reports whether the next parameter with nodes only names the other end of the connections that a fault watches.
func (p *Params) isFarEnd() bool {
	return len(p.nodes) > 0 && slices.Contains(p.needs, lab.Connections)
}

// rejectSpared refuses a parameter that names a node which the fault must not hit.
func (p *Params) rejectSpared(name string, named uint64) {
	if hit := numbers(named & p.spared()); len(hit) > 0 {
		problem := fmt.Sprintf("selects the external role %s, which gets only faults on its links, such as partition", p.roles.Of(hit[0]).Name)
		p.reject(name, problem, "another node")
	}
}
