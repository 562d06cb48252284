package describe

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"chaosctl/cluster/process/container"
	"chaosctl/describe/internal/compose"
	"chaosctl/describe/internal/suggest"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// addServices makes a role of each service that is no job. The keys under roles win over the Compose file.
func addServices(d *Definition, m *mistakes) {
	c := d.Compose
	d.Name = cmp.Or(d.Name, c.project.Name)
	checkServiceNames(d, m)
	if d.needsNoWorkload {
		guessServices(d, m)
	}
	services := slices.DeleteFunc(slices.Clone(c.project.Services), func(s compose.Service) bool { return c.isJob(s.Name) })
	isOneStore := !slices.ContainsFunc(services, func(s compose.Service) bool { return family(s) != family(services[0]) })
	stated := slices.Collect(maps.Values(d.Roles))
	allServe := isOneStore && !slices.ContainsFunc(stated, func(r *role) bool { return r.Serves != nil && *r.Serves })
	allHold := isOneStore && !slices.ContainsFunc(stated, func(r *role) bool { return r.HoldsData != nil && *r.HoldsData })
	roles, nodes, serves, holds := map[string]*role{}, 0, false, false
	for i, s := range services {
		r := cmp.Or(d.Roles[s.Name], &role{})
		r.completeExternal(m, s.Name)
		r.Serves = cmp.Or(r.Serves, &allServe)
		r.HoldsData = cmp.Or(r.HoldsData, new(allHold && !r.Optional))
		r.order = i
		c.fill(m, r, s, *r.Serves && !d.needsNoWorkload)
		roles[s.Name], nodes, serves, holds = r, nodes+s.Replicas, serves || *r.Serves, holds || *r.HoldsData
	}
	d.Roles = roles
	for _, s := range services {
		relateRole(d, m, s)
	}
	if nodes > maxRoleNodes {
		m.add("compose", "the services have %d containers, and the limit is %d: lower replicas, or list services under compose.skip", nodes, maxRoleNodes)
	} else {
		c.planStorage(roles)
	}
	if !serves || !holds {
		m.add("roles", "say which services serve clients and which hold data, such as {web: {serves: true}, db: {holds_data: true}}; the services are %s",
			strings.Join(slices.Sorted(maps.Keys(roles)), ", "))
	}
}

func checkServiceNames(d *Definition, m *mistakes) {
	c := d.Compose
	names := each.Map(c.project.Services, func(s compose.Service) string { return s.Name })
	for _, name := range names {
		if err := fault.CheckServiceName(name); err != nil {
			m.add("compose", "service %q: %w", name, err)
		}
	}
	for _, name := range c.Jobs {
		if !slices.Contains(names, name) {
			m.add("compose.jobs", "no service %q runs%s", name, suggest.Declared(names, name))
		}
	}
	for name := range d.Roles {
		if !slices.Contains(names, name) {
			m.add("roles."+name, "no such service runs%s", suggest.Declared(names, name))
		} else if c.isJob(name) {
			m.add("roles."+name, "this service is a job, which runs once and is no node: remove it here")
		}
		m.forbid("roles."+name+".count", "set deploy.replicas in the Compose file")
	}
}

// family is equal for services that differ only in their number, such as etcd-1 and etcd-2.
func family(s compose.Service) string {
	return s.Image + " " + regexp.MustCompile(`[-_.]?\d+$|(^|[-_.])[a-z]$`).ReplaceAllString(s.Name, "")
}

func (c *composeSection) fill(m *mistakes, r *role, s compose.Service, needsPort bool) {
	r.Count = &s.Replicas
	r.Image = cmp.Or(r.Image, strings.ReplaceAll(s.Image, "{{", `{{"{{"}}`))
	switch _, isGiven := m.positions["roles."+s.Name+".port"]; {
	case isGiven, r.Port != 0:
	case len(s.Ports) > 0:
		r.Port = s.Ports[0]
	case needsPort:
		m.add("roles."+s.Name+".port", "it is missing: the service has neither ports nor expose, so give the port that clients connect to")
	default:
		r.hasNoPort, r.awaitsExposedPort = true, *r.HoldsData // a worker may share the image of a server
	}
}

// relateRole sets the keys of a role that depend on other roles.
func relateRole(d *Definition, m *mistakes, s compose.Service) {
	r, p := d.Roles[s.Name], d.Compose.project
	var peers []string
	for _, other := range p.Services {
		if o := d.Roles[other.Name]; o != nil && o.External == r.External && *o.HoldsData == *r.HoldsData && *o.Serves == *r.Serves &&
			(family(other) == family(s) || other.Image == s.Image && (*r.HoldsData || *r.Serves)) {
			peers = append(peers, other.Name)
		}
	}
	if len(peers) > 1 {
		r.Group = cmp.Or(r.Group, peers[0])
	}
	if _, isGiven := m.positions["roles."+s.Name+".needs_peers"]; !isGiven {
		r.NeedsPeers = true // a Compose file does not say that a service works alone
	}
	r.statesDependencies = r.DependsOn != nil
	if !r.statesDependencies {
		// The members of a store may become ready only together.
		r.DependsOn = slices.DeleteFunc(p.Needs(s.Name), func(other string) bool {
			return d.Roles[other] == nil || slices.Contains(peers, other) && cmp.Or(s.DependsOn[other], compose.Started) == compose.Started
		})
	}
	usesOthers := !*r.HoldsData || slices.ContainsFunc(r.DependsOn, func(other string) bool { return !slices.Contains(peers, other) })
	r.Restarts = cmp.Or(r.Restarts, new(s.Restarts && usesOthers))
}

// planStorage lists the containers, and gives the roles their mounts.
func (c *composeSection) planStorage(roles map[string]*role) {
	var jobs []compose.Instance
	for _, s := range c.project.Services {
		if c.isJob(s.Name) {
			jobs = append(jobs, compose.Instance{Service: s.Name, Disk: "job-" + s.Name, IsJob: true})
			continue
		}
		for range s.Replicas {
			disk := history.NodeName(len(c.instances))
			c.instances = append(c.instances, compose.Instance{Service: s.Name, Disk: disk, HoldsData: *roles[s.Name].HoldsData})
		}
	}
	c.instances = append(c.instances, jobs...)
	c.storage = c.project.PlanStorage(c.instances)
	for name, r := range roles {
		r.container = c.container(name)
	}
}

// container returns the settings of a service, with its planned mounts.
func (c *composeSection) container(service string) container.Spec {
	spec := c.project.Service(service).Container
	spec.Mounts = c.storage.Mounts(service)
	return spec
}

// serviceNotes says what a reader of the results must know about the roles.
func serviceNotes(t *topology) (notes []string) {
	for _, r := range t.roles {
		members := t.roles.Members(r.Name)
		if spared := t.compose.storage.Spared(members[0], members[:1]); r.HoldsData && len(spared) > 0 {
			notes = append(notes, describeSpared(r.Name, spared))
		}
		if own := history.NodeName(t.roles.Members(r.Name)[0]); regexp.MustCompile(`^node\d+$`).MatchString(r.Name) && own != r.Name {
			notes = append(notes, fmt.Sprintf("the service %s is %s where results number the nodes", r.Name, own))
		}
	}
	return notes
}

func describeSpared(service string, mounts []container.Mount) string {
	targets := each.Map(mounts, func(m container.Mount) string { return m.Target })
	return fmt.Sprintf("%s shares %s with other writers, so faults of its disk do not test the data there: give each writer its own volume, or mount it read-only",
		service, strings.Join(targets, ", "))
}
