package describe

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"

	"chaosctl/cluster"
	"chaosctl/cluster/process/container"
	"chaosctl/describe/internal/expand"
	"chaosctl/describe/internal/request"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// topology says which nodes a service has, and how to reach them. It is immutable.
type topology struct {
	roles     history.Roles
	sections  map[string]*Node    // by their paths
	dependsOn map[string][]string // by role
	attach    *attachment         // nil unless the nodes run already
	compose   *composeSection     // may be nil
	up        upSection
	standIns  map[int]cluster.StandIn // by node
	decrypts  map[int]bool            // likewise

	portOfNode   func(node int) int // see Definition
	defaultNodes int
	tmp          string        // see Definition
	allowed      []string      // likewise
	common       expand.Fields // the variables that are equal on all nodes
}

func newTopology(d *Definition) *topology {
	t := &topology{
		roles: d.roles, sections: map[string]*Node{}, dependsOn: map[string][]string{}, compose: copyOf(d.Compose), attach: copyOf(d.Attach),
		portOfNode: d.portOfNode, defaultNodes: d.Defaults.Nodes, tmp: d.Tmp, allowed: d.allowed,
		up:     upSection{Env: maps.Clone(d.Up.Env)},
		common: expand.Fields{Vars: valuesOf(varsAsParams(d)), Folder: d.folder},
	}
	for path, n := range sectionsOf(d) {
		section := *n
		section.Env = maps.Clone(n.Env)
		section.Files = maps.Clone(n.Files)
		section.Ports = maps.Clone(n.Ports)
		t.sections[path] = &section
	}
	t.standIns, t.decrypts = tlsFacts(d)
	for name, r := range d.Roles {
		t.dependsOn[name] = slices.Clone(r.DependsOn)
	}
	if d.Attach != nil {
		t.attach.Nodes = slices.Clone(d.Attach.Nodes)
	}
	if d.Queue != nil {
		t.common.Partitions = d.Queue.Partitions
	}
	return t
}

// section returns the section of a role, and its path. Without roles, the name is empty.
func (t *topology) section(role string) (node *Node, path string) {
	path = "node"
	if role != "" {
		path = "roles." + role
	}
	if n := t.sections[path]; n != nil {
		return n, path
	}
	return &Node{}, path
}

// node returns the section that describes a node, and its path.
func (t *topology) node(index int) (node *Node, path string) {
	return t.section(t.roles.Of(index).Name)
}

// isFirst reports whether a node is the first of its role, or else of the cluster.
func (t *topology) isFirst(index int) bool {
	return index == 0 || t.roles.Of(index-1) != t.roles.Of(index)
}

// ports returns the named ports of a node, and those of other roles that have another name.
func (t *topology) ports(index int) map[string]int {
	all := map[string]int{}
	for _, r := range slices.Backward(t.roles) {
		other, _ := t.section(r.Name)
		maps.Copy(all, other.Ports)
	}
	own, _ := t.node(index)
	maps.Copy(all, own.Ports)
	maps.Copy(all, cmp.Or(t.attached(index), &attachedNode{}).Ports)
	return all
}

func (t *topology) portOf(node int) int {
	if t.portOfNode != nil {
		return t.portOfNode(node)
	}
	if n := t.attached(node); n != nil {
		_, port, _ := net.SplitHostPort(n.Address)
		number, _ := strconv.Atoi(port) // completeAttach has checked it
		return number
	}
	n, _ := t.node(node)
	return n.Port
}

// portAt is portOf, unless the lab has chosen a port for a node that it starts.
func (t *topology) portAt(node int, address string) int {
	if chosen, err := netip.ParseAddrPort(address); err == nil && t.attach == nil {
		return int(chosen.Port())
	}
	return t.portOf(node)
}

// address returns the host and port of a node.
func (t *topology) address(n cluster.NodeConfig, node int) string {
	if _, _, err := net.SplitHostPort(n.Addresses[node]); err == nil {
		return n.Addresses[node]
	}
	return net.JoinHostPort(n.Addresses[node], strconv.Itoa(t.portOf(node)))
}

// attached returns the description of a node that runs already, or nil.
func (t *topology) attached(index int) *attachedNode {
	if t.attach == nil || index >= len(t.attach.Nodes) {
		return nil
	}
	return &t.attach.Nodes[index]
}

func (t *topology) isRemote(node int) bool {
	n := t.attached(node)
	return n != nil && n.Host != ""
}

func (t *topology) hasImage(index int) bool {
	n, _ := t.node(index)
	return n.Image != ""
}

func (t *topology) aliases(node int) []string {
	name := t.roles.Of(node).Name
	if t.compose == nil || name == "" {
		return nil
	}
	return t.compose.project.HostNames(name, slices.Index(t.roles.Members(name), node))
}

// dependencies returns the roles that a role needs, each with the shortest chain of roles that leads to it.
func (t *topology) dependencies(name string) map[string][]string {
	chains := map[string][]string{}
	for queue := []string{name}; len(queue) > 0; queue = queue[1:] {
		// A file with too many roles is refused, and must not take long.
		if !slices.ContainsFunc(t.roles, func(r history.Role) bool { return r.Name == queue[0] }) {
			continue
		}
		for _, next := range t.dependsOn[queue[0]] {
			if chains[next] == nil {
				chains[next] = append(slices.Clone(chains[queue[0]]), next)
				queue = append(queue, next)
			}
		}
	}
	return chains
}

// hasDependencies reports whether any role has depends_on. Like needs_peers, that says that a start may fail without other nodes.
func (t *topology) hasDependencies() bool {
	return slices.ContainsFunc(t.roles, func(r history.Role) bool { return t.isDependency(r.Name) })
}

// isDependency reports whether any role depends on a role.
func (t *topology) isDependency(name string) bool {
	return slices.ContainsFunc(t.roles, func(r history.Role) bool { return slices.Contains(t.dependsOn[r.Name], name) })
}

func (t *topology) exampleNode() cluster.NodeConfig {
	n := cluster.NodeConfig{Dir: exampleDir}
	if t.attached(0) != nil {
		for _, attached := range t.attach.Nodes {
			n.Addresses = append(n.Addresses, attached.Address)
		}
		return n
	}
	for i := range cmp.Or(t.roles.Size(), min(max(3, t.defaultNodes), maxExampleNodes)) {
		n.Addresses = append(n.Addresses, fmt.Sprintf("10.0.0.%d", i+1))
	}
	return n
}

// variables returns the variables that every template on a node has.
func (t *topology) variables(n cluster.NodeConfig) expand.Variables {
	v := expand.Variables{Fields: t.common, Disk: n.Dir}.WithLab(n)
	v.Node = n.Index
	v.Port = t.portAt(n.Index, n.Address())
	v.Ports = t.ports(n.Index)
	v.Dir = n.Dir
	v.FirstStart = !n.HasRun
	v.Replaced = n.Replaced
	if t.hasImage(n.Index) {
		v.Dir = container.OwnDir(n.Dir)
	}
	for i := range n.Addresses {
		v.Nodes = append(v.Nodes, t.address(n, i))
		v.Hosts = append(v.Hosts, expand.HostOf(n.Addresses[i]))
		v.Names = append(v.Names, cmp.Or(t.attached(i), &attachedNode{Name: fmt.Sprintf("node%d", i)}).Name)
		if aliases := t.aliases(i); aliases != nil {
			v.Names[i] = aliases[0]
		}
	}
	others := func(all expand.List) expand.List { return slices.Delete(slices.Clone(all), n.Index, n.Index+1) }
	v.Peers = others(v.Nodes)
	v.PeerHosts = others(v.Hosts)
	v.PeerNames = others(v.Names)
	v.Address = v.Nodes[n.Index]
	v.Host = v.Hosts[n.Index]
	v.Name = v.Names[n.Index]
	t.addRoles(&v)
	t.useRelays(&v, n)
	t.addAttached(&v)
	return v
}

// addRoles sets the variables about roles, given the lists of all nodes. The peers of a node are those of its own role.
func (t *topology) addRoles(v *expand.Variables) {
	v.Role = t.roles.Of(v.Node).Name
	v.Roles = map[string]expand.Role{}
	first := 0
	for _, role := range t.roles {
		end := first + role.Count
		if end > len(v.Nodes) { // a workload is tried with one node
			return
		}
		section, _ := t.section(role.Name)
		r := expand.Role{
			Nodes: v.Nodes[first:end], Hosts: v.Hosts[first:end], Names: v.Names[first:end],
			Address: v.Nodes[first], Host: v.Hosts[first], Name: v.Names[first], Port: t.portAt(first, v.Nodes[first]), Ports: section.Ports,
		}
		v.Roles[role.Name] = r
		if role.Name == v.Role {
			v.RoleNode = v.Node - first
			others := func(all expand.List) expand.List { return slices.Delete(slices.Clone(all), v.RoleNode, v.RoleNode+1) }
			v.Peers = others(r.Nodes)
			v.PeerHosts = others(r.Hosts)
			v.PeerNames = others(r.Names)
		}
		first = end
	}
}

// useRelays gives a node the relays of other roles. The lists of all nodes keep the real addresses, by which the members of a cluster know
// each other.
func (t *topology) useRelays(v *expand.Variables, n cluster.NodeConfig) {
	for name, r := range v.Roles {
		members := t.roles.Members(name)
		if members[0] >= len(n.Relays) || n.Relays[members[0]] == "" {
			continue
		}
		relays := cluster.NodeConfig{Addresses: n.Relays}
		r.Nodes = each.Map(members, func(node int) string { return t.address(relays, node) })
		r.Hosts = each.Map(r.Nodes, expand.HostOf)
		r.Address = r.Nodes[0]
		r.Host = r.Hosts[0]
		r.Port = t.portAt(members[0], r.Address)
		v.Roles[name] = r
	}
}

// addAttached sets the variables that differ between nodes which run already.
func (t *topology) addAttached(v *expand.Variables) {
	n := t.attached(v.Node)
	if n == nil {
		return
	}
	v.FirstStart = false
	v.Dir = ""
	if n.isForwarded {
		shiftPorts(v)
	}
	dir, _ := expand.Text(t.attach.controlOf(v.Node).Dir, *v) // expandAttachedNode reports mistakes
	v.Dir = within(t.common.Folder, inHome(dir))
	if n.Host != "" {
		v.Dir = within("/", dir)
	}
}

// clientVariables returns the variables for the command of a lasting client. Its lists have only the nodes that serve.
func (t *topology) clientVariables(nodes []cluster.NodeConfig) expand.Variables {
	serving := t.roles.Serving(len(nodes))
	v := t.variables(nodes[serving[0]])
	for _, all := range []*expand.List{&v.Nodes, &v.Hosts, &v.Names} {
		var kept expand.List
		for _, node := range serving {
			kept = append(kept, (*all)[node])
		}
		*all = kept
	}
	return v
}

// aimAt returns the variables of a request with the identity and the ports of another node.
func (t *topology) aimAt(v expand.Variables, node int) expand.Variables {
	if node == v.Node || node >= len(v.Nodes) {
		return v
	}
	dir := filepath.Join(filepath.Dir(v.Disk), history.NodeName(node))
	other := t.variables(cluster.NodeConfig{Index: node, Addresses: v.Nodes, Dir: dir})
	v.Node = node
	v.Name = other.Name
	v.Role = other.Role
	v.RoleNode = other.RoleNode
	v.Dir = other.Dir
	v.Address = other.Address
	v.Host = other.Host
	v.Port = other.Port
	v.Ports = other.Ports
	return v
}

// servingNode returns the variables of a node if it serves clients, or else those of the first one that does.
func (t *topology) servingNode(v expand.Variables) expand.Variables {
	if t.roles.Of(v.Node).Serves {
		return v
	}
	return t.aimAt(v, t.roles.Serving(t.roles.Size())[0])
}

// reach calls send for the node of a call. If at names another role, it tries the nodes of that role until one gets the request. An
// invariant also goes on from a node that is not the leader.
func (t *topology) reach(r *request.Request, c request.Call, send func(request.Call) request.Response) (got request.Response) {
	own := c.Variables
	nodes := []int{own.Node}
	if at := r.Spec().At; at != "" && at != own.Role {
		nodes = t.roles.Members(at)
	}
	for i := range nodes {
		c.Variables = t.aimAt(own, nodes[(own.Node+i)%len(nodes)])
		if role := t.roles.Of(c.Variables.Node); !role.Serves {
			c.Site = role.Name
		}
		got = send(c)
		if got.WasSent() {
			break
		}
	}
	if !got.Result.NotLeader || r.Place() != request.Invariant {
		return got
	}
	if r.Spec().At == "" {
		nodes = t.roles.Serving(len(own.Nodes))
	} else {
		nodes = t.roles.Members(r.Spec().At)
	}
	for _, node := range nodes {
		c.Variables = t.aimAt(own, node)
		if other := send(c); other.WasSent() && !other.Result.NotLeader {
			return other
		}
	}
	return got
}
