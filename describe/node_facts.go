package describe

import (
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/process/container"
)

// nodeFacts tells labs and cycles what they must know about each node.
type nodeFacts struct{ *session }

var _ cluster.Dependent = (*adapter)(nil)

// DependsOn implements cluster.Dependent. It includes indirect dependencies.
func (f nodeFacts) DependsOn(node int) (nodes []int) {
	roles := f.topology.roles
	for name := range f.topology.dependencies(roles.Of(node).Name) {
		nodes = append(nodes, roles.Members(name)...)
	}
	slices.Sort(nodes)
	return nodes
}

// Aliases returns the host names of each node and then of each job, or nil without a Compose file. The sandbox serves them by DNS.
func (f nodeFacts) Aliases() (all [][]string) {
	c := f.topology.compose
	if c == nil {
		return nil
	}
	for i, instance := range c.instances {
		if instance.IsJob {
			all = append(all, c.project.HostNames(instance.Service, 0))
		} else {
			all = append(all, f.topology.aliases(i))
		}
	}
	return all
}

// stopGraces returns the stop_grace_period of each node of a Compose file.
func (t *topology) stopGraces() map[int]time.Duration {
	if t.compose == nil {
		return nil
	}
	graces := map[int]time.Duration{}
	for _, role := range t.roles {
		for _, node := range t.roles.Members(role.Name) {
			graces[node] = t.compose.project.Service(role.Name).StopGrace
		}
	}
	return graces
}

// SparedData names the mounts of a node that a fault of some disks has spared, or returns "". It reports whether they were written to
// since a time.
func (f nodeFacts) SparedData(n cluster.NodeConfig, hit []int, since time.Time) (limit string, hasChanged bool) {
	if f.topology.compose == nil {
		return "", false
	}
	spared := f.topology.compose.storage.Spared(n.Index, hit)
	if len(spared) == 0 {
		return "", false
	}
	hasChanged = slices.ContainsFunc(spared, func(m container.Mount) bool { return m.HasChanged(n.Dir, since) })
	return describeSpared(f.topology.roles.Of(n.Index).Name, spared), hasChanged
}
