package describe

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"chaosctl/cluster/hosts/attach"
	"chaosctl/describe/internal/expand"
)

// attachedService expands the templates under attach, and adds their mistakes.
func attachedService(s *service, m *mistakes) *attach.Service {
	a := s.topology.attach
	found := &attach.Service{KeyBase: a.Prefix, HasCleanup: a.Cleanup != nil, HealthInterval: a.HealthInterval, HealthTimeout: a.HealthTimeout}
	found.CanRemove = found.HasCleanup || s.requests.delete != nil
	addSelection(s, m, found)
	config := s.topology.exampleNode()
	for config.Index = range a.Nodes {
		n := expandAttachedNode(s, m, s.topology.variables(config))
		isSame := func(other attach.Node) bool {
			return other.Host == n.Host && other.PIDFile == n.PIDFile && other.Unit == n.Unit && slices.Equal(other.PIDs, n.PIDs) &&
				other.Container == n.Container && n.Pod == nil
		}
		if i := slices.IndexFunc(found.Nodes, isSame); i >= 0 && len(m.all) == 0 {
			m.add(attachedPath(config.Index), "it has the processes of node %d: give each node its own host, pid_file, unit or pids", i)
		}
		found.Nodes = append(found.Nodes, n)
	}
	return found
}

func expandAttachedNode(s *service, m *mistakes, v expand.Variables) attach.Node {
	described := s.topology.attached(v.Node)
	c := s.topology.attach.controlOf(v.Node)
	pathOf := func(key string) string {
		if _, isOwn := m.positions[attachedPath(v.Node)+"."+key]; isOwn {
			return attachedPath(v.Node) + "." + key
		}
		return "attach." + key
	}
	text := func(key, template string) string {
		expanded, err := expand.Text(template, v)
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
		if slices.Contains(expand.Used(template), "PID") {
			m.add(pathOf(key), "{{.PID}} exists only in faults: to have SIGTERM sent to the node, leave out stop")
		}
		all, err := s.launcher.wordsOn(template, v)
		m.addTemplate(pathOf(key), err)
		written, _ := expand.Words(template, v) // it has the same error
		for i, word := range all {
			if isInHome(all, i) {
				all[i] = onHost(key, word)
			} else if i > 0 && v.Dir == s.launcher.folder && !strings.ContainsAny(written[i], "./") { // as in "service kv start", beside a file kv
				all[i] = written[i]
			}
		}
		return all
	}
	onHost("dir", text("dir", c.Dir))
	n := attach.Node{
		Name: v.Name, Host: described.Host, Address: v.Address, Dir: v.Dir, User: text("user", c.User), Log: file("log", c.Log),
		PIDFile: file("pid_file", c.PIDFile), Unit: text("unit", c.Unit), PIDs: command("pids", c.PIDs),
		Stop: command("stop", c.Stop), Start: command("start", c.Start), Probe: probeURL(s, v),
		Container: text("container", c.Container), Pod: described.pod, IsForwarded: described.isForwarded,
	}
	if c.Container != "" && !validContainer.MatchString(n.Container) {
		m.add(pathOf("container"), "%q must be the name of one container, as docker ps prints it", n.Container)
	}
	addContainerDefaults(&n)
	if c.Unit != "" {
		n.Stop = orSystemctl(n.Stop, "stop", n.Unit)
		n.Start = orSystemctl(n.Start, "start", n.Unit)
	}
	if c.Unit != "" && !validUnit.MatchString(n.Unit) {
		m.add(pathOf("unit"), "%q must be the name of one unit, such as etcd or etcd@1.service", n.Unit)
	}
	section, _ := s.topology.node(v.Node)
	own := map[string]int{"": v.Port}
	maps.Copy(own, section.Ports)
	maps.Copy(own, described.Ports)
	n.Ports = slices.Compact(slices.Sorted(maps.Values(own)))
	n.Env, _ = s.launcher.environment(v) // checkStart reports mistakes
	n.Commands = commandsOf(s, v)
	return n
}

// commandsOf returns the steps of after_start and the drivers that may reach a node. No prefix of keys confines what they do, so
// they are a part of the consent.
func commandsOf(s *service, v expand.Variables) (texts []string) {
	_, path := s.topology.node(v.Node)
	all := slices.Clone(s.requests.starts[path].afterStart)
	for _, name := range slices.Sorted(maps.Keys(s.requests.drivers)) {
		if s.topology.roles.Of(v.Node).Serves {
			all = append(all, s.requests.drivers[name].Request)
		}
	}
	for _, name := range savedNames(slices.Concat(all, s.requests.login)) {
		v = v.WithSaved(map[string]any{name: "<" + name + ">"})
	}
	for _, r := range all {
		spec := r.Spec()
		key := r.Path()
		target := v.WithClient(0)
		if members := s.topology.roles.Members(spec.At); len(members) > 0 {
			key += " at " + spec.At
			target = s.topology.aimAt(target, members[0])
		}
		text, _ := expand.Parse(spec.Request + spec.Command + " " + spec.Body).Expand(target) // Parse has checked it
		texts = append(texts, key+": "+strings.TrimSpace(text))
	}
	return texts
}

// addSelection checks the selection of a service, and adds it.
func addSelection(s *service, m *mistakes, found *attach.Service) {
	a := s.topology.attach
	check := func(ok bool, key, format string, args ...any) {
		if !ok {
			m.add(a.selectionPath()+"."+key, format, args...)
		}
	}
	found.Discovery = a.discovery
	if k := a.Kubernetes; k != nil {
		selectors := k.Selectors
		if len(selectors) == 0 {
			selectors = []string{k.Selector}
		}
		check(k.Selector == "" || len(k.Selectors) == 0, "selectors", "give selector or selectors, not both")
		isBlank := func(text string) bool { return strings.Trim(text, ", \t\n") == "" }
		check(!slices.ContainsFunc(selectors, isBlank), "selector", "it is missing: it names the labels of the pods, such as app=etcd")
		for key, name := range map[string]string{"namespace": k.Namespace, "agent_namespace": k.AgentNamespace, "container": k.Container} {
			check(validLabel.MatchString(name), key, "%q must have up to 63 small letters, digits and dashes", name)
		}
		place := cmp.Or(a.discovery, &attach.Discovery{Context: k.Context, Namespace: k.Namespace})
		found.Kubernetes = &attach.Kubernetes{
			Context: place.Context, Namespace: place.Namespace, Selectors: selectors, Container: k.Container,
			AgentImage: k.AgentImage, AgentNamespace: k.AgentNamespace,
		}
	} else if c := a.Compose; c != nil {
		check(validContainer.MatchString(c.Project), "project", "%q must be the name of a project, as docker compose ls prints it", c.Project)
		found.Compose = &attach.Compose{Project: c.Project, Services: c.Services, Host: cmp.Or(s.topology.attached(0), &attachedNode{}).Host}
	}
}

func orSystemctl(command []string, verb, unit string) []string {
	if command != nil {
		return command
	}
	return []string{"systemctl", verb, unit}
}

// probeURL returns the URL of a node's health check if that is a plain GET without variables, or else "".
func probeURL(s *service, v expand.Variables) string {
	_, path := s.topology.node(v.Node)
	r := cmp.Or(s.requests.health, s.requests.starts[path].ready)
	if r == nil || !s.topology.roles.Of(v.Node).Serves {
		return ""
	}
	return r.PlainURL(v)
}
