package custom

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"chaosctl/internal/cluster/attach"
	"chaosctl/internal/input/userpath"
)

// attachment describes nodes that run already.
type attachment struct {
	Nodes      []attachedNode    `yaml:"nodes"`
	Compose    *composeSelection `yaml:"compose"`
	Kubernetes *podSelection     `yaml:"kubernetes"`
	control                      // for the nodes that lack these keys

	Health         *step         `yaml:"health"`
	HealthInterval time.Duration `yaml:"health_interval"`
	HealthTimeout  time.Duration `yaml:"health_timeout"` // how long the service may stay unhealthy
	Prefix         string        `yaml:"prefix"`         // of all keys
	Cleanup        *step         `yaml:"cleanup"`        // removes everything under .Prefix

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

// attached returns the description of a node that runs already, or nil.
func (d *Definition) attached(index int) *attachedNode {
	if d.Attach == nil || index >= len(d.Attach.Nodes) {
		return nil
	}
	return &d.Attach.Nodes[index]
}

// hasOnlyNodes reports whether the service can take faults, but no workload.
func (d *Definition) hasOnlyNodes() bool {
	return d.Attach != nil && d.Operations == nil && d.Queue == nil && d.Write == nil && d.Client == nil && !d.readsKeys() && d.ReadAll == nil
}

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
func (d *Definition) completeAttach(m *mistakes) {
	a := d.Attach
	if a == nil {
		return
	}
	d.completeSelection(m)
	switch count := len(a.Nodes); {
	case count == 0 || count > maxRoleNodes:
		m.add("attach.nodes", "it must list 1 to %d nodes, each with its address or container; or give compose or kubernetes", maxRoleNodes)
		a.Nodes = nil
	case d.Roles != nil && d.roles.Size() != count:
		m.add("attach.nodes", "it lists %d nodes, but the roles have %d: list them in the order of the roles", count, d.roles.Size())
		a.Nodes = nil
	}
	for i := range a.Nodes {
		d.completeAttachedNode(m, i)
	}
	for path := range d.nodes() {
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
	for name, o := range map[string]*Operation{"write": d.Write, "delete": d.Delete, "swap": d.Swap} {
		if o != nil && !o.uses("Key") {
			m.add(name, "it must send {{.Key}}, so that it changes only keys of the campaign")
		}
	}
	if a.Cleanup != nil && !a.Cleanup.operation().uses("Prefix") {
		m.add("attach.cleanup", "it must send {{.Prefix}}, so that it removes only keys of the campaign")
	}
}

// forbid adds a mistake if the file has a key.
func (m *mistakes) forbid(path, reason string) {
	if _, isGiven := m.positions[path]; isGiven {
		m.add(path, "%s", reason)
	}
}

func (d *Definition) completeAttachedNode(m *mistakes, index int) {
	n, path := &d.Attach.Nodes[index], attachedPath(index)
	section, sectionPath := d.node(index)
	d.completeContainer(m, index)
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

// addAttached sets the variables that differ between nodes which run already.
func (d *Definition) addAttached(v *variables) {
	n := d.attached(v.Node)
	if n == nil {
		return
	}
	if v.FirstStart, v.Dir = false, ""; n.isForwarded {
		shiftPorts(v)
	}
	dir, _ := expand(d.Attach.controlOf(v.Node).Dir, *v) // attachedNode reports mistakes
	if v.Dir = within(d.folder, inHome(dir)); n.Host != "" {
		v.Dir = within("/", dir)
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

// Attached returns the service if it runs already, or else nil.
func (d *Definition) Attached() *attach.Service {
	if d.Attach == nil {
		return nil
	}
	return d.attachedService(&mistakes{source: d.source})
}

// attachedService expands the templates under attach, and adds their mistakes.
func (d *Definition) attachedService(m *mistakes) *attach.Service {
	a := d.Attach
	s := &attach.Service{KeyBase: a.Prefix, HasCleanup: a.Cleanup != nil, HealthInterval: a.HealthInterval, HealthTimeout: a.HealthTimeout}
	s.CanRemove = s.HasCleanup || d.Delete != nil
	d.addSelection(m, s)
	config := d.exampleNode()
	for config.Index = range a.Nodes {
		n := d.attachedNode(m, d.variables(config))
		isSame := func(other attach.Node) bool {
			return other.Host == n.Host && other.PIDFile == n.PIDFile && other.Unit == n.Unit && slices.Equal(other.PIDs, n.PIDs) &&
				other.Container == n.Container && n.Pod == nil
		}
		if i := slices.IndexFunc(s.Nodes, isSame); i >= 0 && len(m.all) == 0 {
			m.add(attachedPath(config.Index), "it has the processes of node %d: give each node its own host, pid_file, unit or pids", i)
		}
		s.Nodes = append(s.Nodes, n)
	}
	return s
}

func (d *Definition) attachedNode(m *mistakes, v variables) attach.Node {
	described, c := d.attached(v.Node), d.Attach.controlOf(v.Node)
	pathOf := func(key string) string {
		if _, isOwn := m.positions[attachedPath(v.Node)+"."+key]; isOwn {
			return attachedPath(v.Node) + "." + key
		}
		return "attach." + key
	}
	text := func(key, template string) string {
		expanded, err := expand(template, v)
		m.addTemplate(pathOf(key), err)
		return expanded
	}
	onHost := func(key, path string) string {
		if described.Host == "" {
			return inHome(path)
		}
		if path == "~" || strings.HasPrefix(path, "~/") { // it could mean the login user, the agent or the service
			m.add(pathOf(key), "%q is on the host %s, where ~ is not expanded: write the whole path", path, described.Host)
		}
		return path
	}
	file := func(key, template string) string {
		if template == "" {
			return ""
		}
		return within(v.Dir, onHost(key, text(key, template)))
	}
	command := func(key, template string) []string {
		if template == "" {
			return nil
		}
		if (&Operation{Command: template}).uses("PID") {
			m.add(pathOf(key), "{{.PID}} exists only in faults: to have SIGTERM sent to the node, leave out stop")
		}
		all, err := d.wordsOn(template, v)
		m.addTemplate(pathOf(key), err)
		written, _ := words(template, v) // it has the same error
		for i, word := range all {
			if isInHome(all, i) {
				all[i] = onHost(key, word)
			} else if i > 0 && v.Dir == d.folder && !strings.ContainsAny(written[i], "./") { // as in "service kv start", beside a file kv
				all[i] = written[i]
			}
		}
		return all
	}
	onHost("dir", text("dir", c.Dir))
	n := attach.Node{
		Name: v.Name, Host: described.Host, Address: v.Address, Dir: v.Dir, User: text("user", c.User), Log: file("log", c.Log),
		PIDFile: file("pid_file", c.PIDFile), Unit: text("unit", c.Unit), PIDs: command("pids", c.PIDs),
		Stop: command("stop", c.Stop), Start: command("start", c.Start), Probe: d.probeURL(v),
		Container: text("container", c.Container), Pod: described.pod, IsForwarded: described.isForwarded,
	}
	if c.Container != "" && !validContainer.MatchString(n.Container) {
		m.add(pathOf("container"), "%q must be the name of one container, as docker ps prints it", n.Container)
	}
	addContainerDefaults(&n)
	if c.Unit != "" {
		n.Stop, n.Start = orSystemctl(n.Stop, "stop", n.Unit), orSystemctl(n.Start, "start", n.Unit)
	}
	if c.Unit != "" && !validUnit.MatchString(n.Unit) {
		m.add(pathOf("unit"), "%q must be the name of one unit, such as etcd or etcd@1.service", n.Unit)
	}
	section, _ := d.node(v.Node)
	own := map[string]int{"": v.Port}
	maps.Copy(own, section.Ports)
	maps.Copy(own, described.Ports)
	n.Ports = slices.Compact(slices.Sorted(maps.Values(own)))
	n.Env, _ = d.environment(v) // checkStart reports mistakes
	return n
}

func orSystemctl(command []string, verb, unit string) []string {
	if command != nil {
		return command
	}
	return []string{"systemctl", verb, unit}
}

// wordsOn returns the words of a command that runs on the host of a node. Another host lacks the files beside the description.
func (d *Definition) wordsOn(command string, v variables) ([]string, error) {
	if d.isRemote(v.Node) {
		return words(command, v)
	}
	return d.words(command, v)
}

func (d *Definition) isRemote(node int) bool {
	n := d.attached(node)
	return n != nil && n.Host != ""
}
