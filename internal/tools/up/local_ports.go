package up

import (
	"slices"

	"chaosctl/cluster"
	"chaosctl/internal/sys/suite"
	"chaosctl/internal/tools/up/api"
)

// localPortsOf returns the ports that lead from the command's localhost to the nodes.
func localPortsOf(server cluster.Server, nodes []api.Node) []suite.Port {
	return unambiguous(portsOf(server, nodes))
}

func portsOf(server cluster.Server, nodes []api.Node) (all []suite.Port) {
	if provider, ok := server.(suite.Provider[cluster.NodeConfig]); ok {
		all = provider.SuitePorts(len(nodes))
	}
	for _, n := range nodes {
		if n.Port != 0 {
			all = append(all, suite.Port{Local: n.Port, Node: n.Node, Target: n.Port})
		}
	}
	return all
}

// unambiguous keeps the first published port with a number. It keeps the own port of a node only if no other one has that number.
func unambiguous(all []suite.Port) (kept []suite.Port) {
	for _, p := range all {
		hasSameNumber := func(other suite.Port) bool { return other.Local == p.Local && other.IsUDP == p.IsUDP }
		isRival := func(other suite.Port) bool {
			return hasSameNumber(other) && (other.IsPublished || other.Node != p.Node)
		}
		if !slices.ContainsFunc(kept, hasSameNumber) && (p.IsPublished || !slices.ContainsFunc(all, isRival)) {
			kept = append(kept, p)
		}
	}
	return kept
}
