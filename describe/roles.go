package describe

import (
	"cmp"
	"maps"
	"slices"

	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
)

// maxRoleNodes is the size of the largest cluster.
const maxRoleNodes = 32

// role is a group of nodes with a command of its own.
type role struct {
	Node
	Count     *int  `yaml:"count"`      // by default 1
	Serves    *bool `yaml:"serves"`     // clients send requests to its nodes; by default true
	HoldsData *bool `yaml:"holds_data"` // by default true

	DependsOn []string `yaml:"depends_on"` // roles that are ready and set up before its nodes start
	Group     string   `yaml:"group"`      // of roles that can replace each other
	Restarts  *bool    `yaml:"restarts"`   // its nodes may exit when they lose another role
	Optional  bool     `yaml:"optional"`   // the other roles promise to serve without it
	External  bool     `yaml:"external"`   // it stands for a third party
	Trusted   *bool    `yaml:"trusted"`    // the search tests its callers; by default true for a database behind an application

	PublicNames []string `yaml:"public_names"` // of the servers for which it stands in
	Decrypt     *bool    `yaml:"decrypt"`      // the proxy ends the TLS of its callers; by default, unless they would notice

	System   string            `yaml:"system"`   // an installed server, in place of a command
	Settings map[string]string `yaml:"settings"` // of that server

	order   int   // in the Compose file
	missing error // why this host cannot run the system
}

// completeExternal sets the keys that external implies.
func (r *role) completeExternal(m *mistakes, name string) {
	if !r.External {
		return
	}
	for key, setting := range map[string]**bool{"serves": &r.Serves, "holds_data": &r.HoldsData, "restarts": &r.Restarts, "trusted": &r.Trusted} {
		if *setting != nil && **setting {
			m.add("roles."+name+"."+key, "an external role is no part of the service: remove %s or external", key)
		}
		*setting = new(false)
	}
}

// sectionsOf returns the sections that describe nodes, by their paths.
func sectionsOf(d *Definition) map[string]*Node {
	if d.Roles == nil {
		return map[string]*Node{"node": &d.Node}
	}
	all := map[string]*Node{}
	for name, r := range d.Roles {
		all["roles."+name] = &r.Node
	}
	return all
}

// completeRoles numbers the nodes in the order of the file, and finds the mistakes that only roles can have.
func completeRoles(d *Definition, m *mistakes) {
	if d.Roles == nil {
		return
	}
	for _, name := range slices.SortedFunc(maps.Keys(d.Roles), func(a, b string) int {
		first, second := m.position("roles."+a), m.position("roles."+b)
		return cmp.Or(cmp.Compare(d.Roles[a].order, d.Roles[b].order), cmp.Compare(first.line, second.line), cmp.Compare(first.column, second.column))
	}) {
		r, count := d.Roles[name], 1
		if err := fault.CheckRoleName(name); err != nil && d.Compose == nil {
			m.add("roles."+name, "%w", err)
		}
		if r.Count != nil {
			if count = min(max(*r.Count, 1), maxRoleNodes); count != *r.Count {
				m.add("roles."+name+".count", "%d must be from 1 to %d", *r.Count, maxRoleNodes)
			}
		}
		if d.roles.Size()+count > maxRoleNodes {
			m.add("roles."+name, "all roles together may have %d nodes: lower a count", maxRoleNodes)
			continue
		}
		r.completeMail(m, "roles."+name)
		r.completeExternal(m, name)
		r.completeSystem(d, m, "roles."+name)
		if r.HoldsData == nil && (r.hasNoPort || r.Optional) { // no other node could rely on its data
			r.HoldsData = new(false)
		}
		d.roles = append(d.roles, history.Role{
			Name: name, Count: count, Serves: isTrue(r.Serves), HoldsData: isTrue(r.HoldsData), Group: r.Group, Restarts: r.Restarts != nil && *r.Restarts,
			Optional: r.Optional, External: r.External,
		})
	}
	if d.needsNoWorkload {
		fillDuties(d.roles)
	}
	checkDependencies(d, m)
	if _, isGiven := m.positions["node"]; isGiven {
		m.add("node", "the roles describe all nodes: move its keys into a role")
	}
	if _, isGiven := m.positions["defaults.nodes"]; isGiven {
		m.add("defaults.nodes", "the roles decide the number of nodes: give each role a count")
	}
	switch holding := len(d.roles.Holding(d.roles.Size())); {
	case len(d.roles) == 0:
		m.add("roles", "it is empty: name a role and give it a command, such as db: {command: ./server}")
	case len(d.roles.Serving(d.roles.Size())) == 0:
		m.add("roles", "no role serves clients: remove serves: false from the role that write and read go to")
	case !slices.ContainsFunc(d.roles, func(r history.Role) bool { return r.Serves && !r.Optional }):
		m.add("roles", "every role that serves clients is optional: remove optional: true from one of them")
	case holding == 0:
		m.add("roles", "no role holds data: remove holds_data: false from the role that stores it")
	case d.Guarantees.Copies > holding:
		m.add("guarantees.copies", "%d must be from 1 to %d, the number of nodes that hold data", d.Guarantees.Copies, holding)
	}
}
