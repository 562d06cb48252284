package up

import (
	"slices"

	"chaosctl/cluster"
	"chaosctl/runner/tools/up/api"
)

// localPortsOf returns the ports that lead from the command's localhost to the nodes.
func localPortsOf(server cluster.Server, nodes []api.Node) []cluster.SuitePort {
	return unambiguous(portsOf(server, nodes))
}

func portsOf(server cluster.Server, nodes []api.Node) (all []cluster.SuitePort) {
	if provider, ok := server.(cluster.SuiteProvider); ok {
		all = provider.SuitePorts(len(nodes))
	}
	for _, n := range nodes {
		if n.Port != 0 {
			all = append(all, cluster.SuitePort{Local: n.Port, Node: n.Node, Target: n.Port})
		}
	}
	return all
}

// unambiguous keeps the first published port with a number. It keeps the own port of a node only if no other one has that number.
func unambiguous(all []cluster.SuitePort) (kept []cluster.SuitePort) {
	for _, p := range all {
		hasSameNumber := func(other cluster.SuitePort) bool { return other.Local == p.Local && other.IsUDP == p.IsUDP }
		isRival := func(other cluster.SuitePort) bool {
			return hasSameNumber(other) && (other.IsPublished || other.Node != p.Node)
		}
		if !slices.ContainsFunc(kept, hasSameNumber) && (p.IsPublished || !slices.ContainsFunc(all, isRival)) {
			kept = append(kept, p)
		}
	}
	return kept
}
