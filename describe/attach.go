package describe

import (
	"cmp"
	"fmt"
	"net"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"chaosctl/cluster/hosts/attach"
	"chaosctl/internal/input/userpath"
)

// attachment describes nodes that run already.
type attachment struct {
	Nodes      []attachedNode    `yaml:"nodes"`
	Compose    *composeSelection `yaml:"compose"`
	Kubernetes *podSelection     `yaml:"kubernetes"`
	control                      // for the nodes that lack these keys

	Health         *Operation    `yaml:"health"`
	HealthInterval time.Duration `yaml:"health_interval"`
	HealthTimeout  time.Duration `yaml:"health_timeout"` // how long the service may stay unhealthy
	Prefix         string        `yaml:"prefix"`         // of all keys
	Cleanup        *Operation    `yaml:"cleanup"`        // removes everything under .Prefix

	discovery *attach.Discovery // nil until the nodes of a selection are known
}

// attachedNode is a node that runs already.
type attachedNode struct {
	Address string         `yaml:"address"`
	Host    string         `yaml:"host"` // for SSH
	Name    string         `yaml:"name"`
	Ports   map[string]int `yaml:"ports"`
	control

	isForwarded bool // it has no address of its own
	pod         *attach.Pod
}

// control says how to find, stop and start the processes of a node. Its texts are templates.
type control struct {
	PIDFile   string `yaml:"pid_file"`
	Unit      string `yaml:"unit"`
	PIDs      string `yaml:"pids"`
	Container string `yaml:"container"`
	Stop      string `yaml:"stop"`
	Start     string `yaml:"start"`
	Dir       string `yaml:"dir"`
	User      string `yaml:"user"`
	Log       string `yaml:"log"`
}

const minHealthInterval = 10 * time.Millisecond

var (
	validKeyBase = regexp.MustCompile(`^[A-Za-z0-9/][A-Za-z0-9_:/.-]{0,63}$`)
	// validHost accepts what ssh does, and nothing that looks like an option.
	validHost = regexp.MustCompile(`^[A-Za-z0-9_\[][A-Za-z0-9_.@:%\[\]-]*$`)
	validUnit = regexp.MustCompile(`^[A-Za-z0-9_:\\][A-Za-z0-9_:.@\\-]*$`)
)

func attachedPath(index int) string { return fmt.Sprintf("attach.nodes.%d", index) }

// controlOf returns the keys of a node, completed by those for all nodes.
func (a *attachment) controlOf(index int) control {
	c, all := a.Nodes[index].control, a.control
	if c.PIDFile+c.Unit+c.PIDs+c.Container == "" {
		c.PIDFile, c.Unit, c.PIDs, c.Container = all.PIDFile, all.Unit, all.PIDs, all.Container
	}
	c.Stop, c.Start, c.Dir = cmp.Or(c.Stop, all.Stop), cmp.Or(c.Start, all.Start), cmp.Or(c.Dir, all.Dir)
	c.User, c.Log = cmp.Or(c.User, all.User), cmp.Or(c.Log, all.Log)
	return c
}

// completeAttach sets the defaults of attach, and finds its mistakes, except in templates.
func completeAttach(d *Definition, m *mistakes) {
	a := d.Attach
	if a == nil {
		return
	}
	completeSelection(d, m)
	switch count := len(a.Nodes); {
	case count == 0 || count > maxRoleNodes:
		m.add("attach.nodes", "it must list 1 to %d nodes, each with its address or container; or give compose or kubernetes", maxRoleNodes)
		a.Nodes = nil
	case d.Roles != nil && d.roles.Size() != count:
		m.add("attach.nodes", "it lists %d nodes, but the roles have %d: list them in the order of the roles", count, d.roles.Size())
		a.Nodes = nil
	}
	t := newTopology(d)
	for i := range a.Nodes {
		completeAttachedNode(d, t, m, i)
	}
	for path := range sectionsOf(d) {
		for _, key := range []string{"command", "init", "setup", "form_cluster", "files", "user", "depends_on"} {
			m.forbid(path+"."+key, "an existing service belongs to its owner: remove this key; attach says how to stop and start its nodes")
		}
	}
	for _, key := range []string{"nodes", "parallel", "reuse"} {
		m.forbid("defaults."+key, "all cycles run on the nodes under attach, one after the other: remove this key")
	}
	if a.Prefix = cmp.Or(a.Prefix, attach.DefaultKeyBase); !validKeyBase.MatchString(a.Prefix) {
		m.add("attach.prefix", "%q must have up to 64 letters, digits and _ : / . -, and start with a letter, a digit or /", a.Prefix)
	}
	if _, isGiven := m.positions["attach.health_interval"]; !isGiven {
		a.HealthInterval = attach.DefaultHealthInterval
	} else if a.HealthInterval < minHealthInterval {
		m.add("attach.health_interval", "%v must be at least %v", a.HealthInterval, minHealthInterval)
	}
	if _, isGiven := m.positions["attach.health_timeout"]; isGiven && a.HealthTimeout <= 0 {
		m.add("attach.health_timeout", "%v must be above 0", a.HealthTimeout)
	}
}

func completeAttachedNode(d *Definition, t *topology, m *mistakes, index int) {
	n, path := &d.Attach.Nodes[index], attachedPath(index)
	section, sectionPath := t.node(index)
	completeContainer(d, t, m, index)
	host, port, err := net.SplitHostPort(n.Address)
	if _, hasPort := m.positions[sectionPath+".port"]; err != nil && hasPort {
		host, port = strings.Trim(n.Address, "[]"), strconv.Itoa(section.Port)
	}
	number, _ := strconv.Atoi(port)
	if !validHost.MatchString(cmp.Or(strings.TrimLeft(host, ":"), "-")) || strings.Contains(host, "@") || !isPort(number) {
		m.add(path+".address", "%q must be the host and port at which clients reach the node, such as 10.0.0.1:2379", n.Address)
		host, number = "invalid", index+1
	}
	n.Address, n.Name = net.JoinHostPort(host, strconv.Itoa(number)), cmp.Or(n.Name, fmt.Sprintf("node%d", index))
	if i := slices.IndexFunc(d.Attach.Nodes[:index], func(other attachedNode) bool { return other.Address == n.Address }); i >= 0 {
		m.add(path+".address", "node %d has this address too", i)
	}
	if n.Host == "localhost" {
		n.Host = ""
	} else if n.Host != "" && !validHost.MatchString(n.Host) {
		m.add(path+".host", "%q must be a host as ssh takes it, such as db1 or admin@10.0.0.1:22; leave it out for this host", n.Host)
	}
	for name, port := range n.Ports {
		checkIdentifier(m, path+".ports."+name, name)
		if !isPort(port) {
			m.add(path+".ports."+name, "%d must be from 1 to 65535", port)
		}
	}
	if n.pod != nil {
		return
	}
	c := d.Attach.controlOf(index)
	if ways := slices.DeleteFunc([]string{c.PIDFile, c.Unit, c.PIDs, c.Container}, func(text string) bool { return text == "" }); len(ways) != 1 {
		m.add(path, "give one of pid_file, unit and pids, or a container, here or for all nodes: it finds the processes of the node")
	} else if c.Start+c.Unit+c.Container == "" {
		m.add(path+".start", "it is missing: it is the command that starts the node again, so that chaosctl never leaves it stopped")
	}
}

// inHome expands a leading ~/ for this host. Without a home folder, the path stays as it is, and is not found.
func inHome(path string) string {
	if expanded, err := userpath.Expand(path); err == nil && (path == "~" || strings.HasPrefix(path, "~/")) {
		return expanded
	}
	return path
}

// within returns a path that begins at a folder, unless it is absolute.
func within(dir, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}
