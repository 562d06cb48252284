package custom

import (
	"cmp"
	"maps"
	"slices"

	"chaosctl/cluster"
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

	order int // in the Compose file
}

// nodes returns the sections that describe nodes, by their paths.
func (d *Definition) nodes() map[string]*Node {
	if d.Roles == nil {
		return map[string]*Node{"node": &d.Node}
	}
	all := map[string]*Node{}
	for name, r := range d.Roles {
		all["roles."+name] = &r.Node
	}
	return all
}

// node returns the section that describes a node, and its path.
func (d *Definition) node(index int) (node *Node, path string) {
	name := d.roles.Of(index).Name
	if r := d.Roles[name]; r != nil {
		return &r.Node, "roles." + name
	}
	return &d.Node, "node"
}

// isFirst reports whether a node is the first of its role, or else of the cluster.
func (d *Definition) isFirst(index int) bool {
	return index == 0 || d.roles.Of(index-1) != d.roles.Of(index)
}

// ports returns the named ports of a node, and those of other roles that have another name.
func (d *Definition) ports(index int) map[string]int {
	all := map[string]int{}
	for _, r := range slices.Backward(d.roles) {
		maps.Copy(all, d.Roles[r.Name].Ports)
	}
	own, _ := d.node(index)
	maps.Copy(all, own.Ports)
	maps.Copy(all, cmp.Or(d.attached(index), &attachedNode{}).Ports)
	return all
}

// completeRoles numbers the nodes in the order of the file, and finds the mistakes that only roles can have.
func (d *Definition) completeRoles(m *mistakes) {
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
		if r.HoldsData == nil && r.hasNoPort { // no other node could use its data
			r.HoldsData = new(false)
		}
		d.roles = append(d.roles, history.Role{
			Name: name, Count: count, Serves: isTrue(r.Serves), HoldsData: isTrue(r.HoldsData), Group: r.Group, Restarts: r.Restarts != nil && *r.Restarts,
		})
	}
	d.checkDependencies(m)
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
	case holding == 0:
		m.add("roles", "no role holds data: remove holds_data: false from the role that stores it")
	case d.Guarantees.Copies > holding:
		m.add("guarantees.copies", "%d must be from 1 to %d, the number of nodes that hold data", d.Guarantees.Copies, holding)
	}
}

// roleNodes are the nodes of a role in templates. They print as their addresses.
type roleNodes struct {
	Nodes, Hosts, Names list
	Address, Host, Name string // of the first one
	Port                int
	Ports               map[string]int
}

func (r roleNodes) String() string { return r.Nodes.String() }

// addRoles sets the variables about roles, given the lists of all nodes. The peers of a node are those of its own role.
func (d *Definition) addRoles(v *variables) {
	v.Role, v.Roles = d.roles.Of(v.Node).Name, map[string]roleNodes{}
	first := 0
	for _, role := range d.roles {
		end := first + role.Count
		if end > len(v.Nodes) { // a workload is tried with one node
			return
		}
		r := roleNodes{
			Nodes: v.Nodes[first:end], Hosts: v.Hosts[first:end], Names: v.Names[first:end],
			Address: v.Nodes[first], Host: v.Hosts[first], Name: v.Names[first], Port: d.portOf(first), Ports: d.Roles[role.Name].Ports,
		}
		if v.Roles[role.Name] = r; role.Name == v.Role {
			v.RoleNode = v.Node - first
			others := func(all list) list { return slices.Delete(slices.Clone(all), v.RoleNode, v.RoleNode+1) }
			v.Peers, v.PeerHosts, v.PeerNames = others(r.Nodes), others(r.Hosts), others(r.Names)
		}
		first = end
	}
}

// clientVariables returns the variables for the command of a lasting client. Its lists have only the nodes that serve.
func (d *Definition) clientVariables(nodes []cluster.NodeConfig) variables {
	serving := d.roles.Serving(len(nodes))
	v := d.variables(nodes[serving[0]])
	for _, all := range []*list{&v.Nodes, &v.Hosts, &v.Names} {
		var kept list
		for _, node := range serving {
			kept = append(kept, (*all)[node])
		}
		*all = kept
	}
	return v
}
