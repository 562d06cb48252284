package custom

import (
	"slices"
	"time"

	"chaosctl/cluster"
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

// Aliases returns the host names of each node, or nil without a Compose file. The sandbox serves them by DNS.
func (f nodeFacts) Aliases() (all [][]string) {
	for node := 0; f.topology.compose != nil && node < f.topology.roles.Size(); node++ {
		all = append(all, f.topology.aliases(node))
	}
	return all
}

// ReliesOnRestart reports whether a node has a restart policy, so that a new cluster repeats its start.
func (f nodeFacts) ReliesOnRestart(node int) bool {
	c := f.topology.compose
	r := f.topology.roles.Of(node)
	return r.Restarts || c != nil && c.project.Service(r.Name).Restarts
}

// StopGrace returns the stop_grace_period of a node, or 0.
func (f nodeFacts) StopGrace(node int) time.Duration {
	if c := f.topology.compose; c != nil {
		return c.project.Service(f.topology.roles.Of(node).Name).StopGrace
	}
	return 0
}

// DiskLimit names the data of a node that disk faults spare, or returns "".
func (f nodeFacts) DiskLimit(node int) (limit string, hasOwnVolume bool) {
	return f.topology.diskLimit(f.topology.roles.Of(node))
}
