package describe

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"chaosctl/cluster/hosts/attach"
	"chaosctl/describe/internal/expand"
	"chaosctl/internal/stdlib/each"
)

// composeSelection takes the nodes from a running project of Docker Compose.
type composeSelection struct {
	Project  string   `yaml:"project"`
	Services []string `yaml:"services"`
	Host     string   `yaml:"host"` // for SSH
}

// podSelection takes the nodes from Kubernetes.
type podSelection struct {
	Context        string   `yaml:"context"`
	Namespace      string   `yaml:"namespace"`
	Selector       string   `yaml:"selector"`
	Selectors      []string `yaml:"selectors"` // one per role
	Container      string   `yaml:"container"`
	AgentImage     string   `yaml:"agent_image"`
	AgentNamespace string   `yaml:"agent_namespace"`
}

var (
	validContainer = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_.-]*$`)
	validLabel     = regexp.MustCompile(`^([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)?$`)
)

// placeholderNodes is the number of nodes with which a selection is checked before an engine is asked.
const placeholderNodes = 3

// selectionPath returns the key that selects the nodes, or "" if they are listed.
func (a *attachment) selectionPath() string {
	switch {
	case a.Kubernetes != nil:
		return "attach.kubernetes"
	case a.Compose != nil:
		return "attach.compose"
	}
	return ""
}

// completeSelection finds the mistakes of compose and kubernetes, and fills in placeholders for their nodes.
func completeSelection(d *Definition, m *mistakes) {
	a := d.Attach
	if a.selectionPath() == "" {
		return
	}
	for _, key := range []string{"nodes", "compose", "pid_file", "unit", "pids", "container"} {
		if "attach."+key != a.selectionPath() {
			m.forbid("attach."+key, a.selectionPath()+" finds the nodes: remove one of the two keys")
		}
	}
	if a.Kubernetes != nil {
		for _, key := range []string{"stop", "start", "user", "dir", "log"} {
			m.forbid("attach."+key, "the kubelet runs the pods and keeps their logs: remove this key")
		}
	} else if host := a.Compose.Host; host != "" && !validHost.MatchString(host) {
		m.add("attach.compose.host", "%q must be a host as ssh takes it, such as db1; leave it out for this host", host)
		a.Compose.Host = ""
	}
	var placeholders attach.Discovery
	for i := range cmp.Or(d.roles.Size(), placeholderNodes) {
		placeholders.Members = append(placeholders.Members, attach.Member{Name: fmt.Sprint("node", i)})
	}
	a.setNodes(placeholders)
}

func (a *attachment) setNodes(found attach.Discovery) {
	a.Nodes = nil
	for _, member := range found.Members {
		n := attachedNode{Name: member.Name}
		if a.Kubernetes != nil {
			n.pod = &attach.Pod{Context: found.Context, Namespace: found.Namespace, Member: member, Container: a.Kubernetes.Container}
		} else {
			n.Container, n.Host = member.Name, a.Compose.Host
		}
		a.Nodes = append(a.Nodes, n)
	}
}

// withMembers returns a copy of a description whose nodes are the members that its selection has found.
func withMembers(d *Definition, found *attach.Discovery) (*Definition, error) {
	changed, a, m := *d, *d.Attach, &mistakes{source: d.source}
	changed.Attach, a.discovery = &a, new(*found)
	names := each.Map(found.Members, func(member attach.Member) string { return member.Name })
	switch count := len(names); {
	case count == 0 || count > maxRoleNodes:
		m.add(a.selectionPath(), "it finds %d nodes, but must find 1 to %d", count, maxRoleNodes)
	case d.Roles != nil && d.roles.Size() != count:
		m.add(a.selectionPath(), "it finds %d nodes (%s), but the roles have %d", count, strings.Join(names, ", "), d.roles.Size())
	case len(slices.Compact(slices.Sorted(slices.Values(names)))) < count:
		m.add(a.selectionPath(), "it finds a node twice: %s", strings.Join(names, ", "))
	default:
		if d.Roles != nil {
			a.discovery.Members = inRoleOrder(d, m, found.Members)
		}
		a.setNodes(*a.discovery)
		t := newTopology(d)
		for i := range a.Nodes {
			completeAttachedNode(&changed, t, m, i)
		}
	}
	return &changed, d.redact(m.err())
}

// inRoleOrder gives each role the members of the service with its name. The others fill the remaining places in their order.
func inRoleOrder(d *Definition, m *mistakes, members []attach.Member) []attach.Member {
	namedAs := func(node int) func(attach.Member) bool {
		role := strings.ReplaceAll(d.roles.Of(node).Name, "-", "_")
		return func(member attach.Member) bool { return strings.ReplaceAll(member.Service, "-", "_") == role }
	}
	ordered, rest, matched := make([]attach.Member, len(members)), slices.Clone(members), map[string]bool{}
	var open []int
	for node := range ordered {
		if i := slices.IndexFunc(rest, namedAs(node)); i >= 0 {
			ordered[node], matched[rest[i].Service] = rest[i], true
			rest = slices.Delete(rest, i, i+1)
		} else {
			open = append(open, node)
		}
	}
	for i, node := range open {
		if ordered[node] = rest[i]; matched[rest[i].Service] && slices.ContainsFunc(members, namedAs(node)) {
			m.add(d.Attach.selectionPath(), "%s would get the role %s: give each role the count of its service", rest[i].Name, d.roles.Of(node).Name)
		}
	}
	return ordered
}

// completeContainer names a container, and gives it a nominal address unless it has one.
func completeContainer(d *Definition, t *topology, m *mistakes, index int) {
	n := &d.Attach.Nodes[index]
	if n.pod == nil && d.Attach.controlOf(index).Container == "" {
		return
	}
	if n.Name == "" && validContainer.MatchString(n.Container) && n.Host == "" { // on several hosts, containers may have one name
		n.Name = n.Container
	}
	if n.isForwarded = n.Address == ""; !n.isForwarded {
		return
	}
	section, path := t.node(index)
	if _, hasPort := m.positions[path+".port"]; !hasPort && t.isFirst(index) {
		m.add(path+".port", "it is missing: it is the port in the container at which clients reach the node")
	}
	host := fmt.Sprintf("node%d.%.4x", index, sha256.Sum256([]byte(d.Attach.controlOf(index).Container))) // runs claim a node by its address
	if n.pod != nil {
		host = n.Name + "." + n.pod.Namespace
	} else if n.Name == n.Container && validContainer.MatchString(n.Name) {
		host = n.Name
	}
	n.Address = net.JoinHostPort(host, strconv.Itoa(section.Port))
}

// addContainerDefaults adds the commands of Docker that a node lacks.
func addContainerDefaults(n *attach.Node) {
	if n.IsForwarded {
		n.Probe = "" // its host does not know the address
	}
	if n.Container != "" && n.Stop == nil { // the fault keeps the time, not Docker
		n.Stop, n.Halt = []string{"docker", "stop", "-t", "90", n.Container}, []string{"docker", "stop", "-t", "0", n.Container}
	}
	if n.Container != "" && n.Start == nil {
		n.Start = []string{"docker", "start", n.Container}
	}
}

// shiftPorts replaces the ports of a container by those that are forwarded to them.
func shiftPorts(v *expand.Variables) {
	_, text, _ := net.SplitHostPort(v.Address)
	port, _ := strconv.Atoi(text) // the lab or completeAttach has written it
	for name, own := range v.Ports {
		v.Ports[name] = attach.ShiftPort(own, port-v.Port)
	}
	v.Port = port
}
