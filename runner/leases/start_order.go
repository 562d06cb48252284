package leases

import (
	"slices"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/runner/injection"
)

// StartOrder divides nodes that are down into groups. The nodes of a group start together, because they may need each other to become
// ready. Each group waits for those before it.
func StartOrder(server cluster.Server, members []lab.Node, down []int) [][]int {
	var backEnds, last []int
	for _, node := range down {
		if FollowsBackEnds(server, members[node]) {
			last = append(last, node)
		} else {
			backEnds = append(backEnds, node)
		}
	}
	return append(byDependencies(server, backEnds), byDependencies(server, last)...)
}

// FollowsBackEnds reports whether a node is a front end, depends on one, or must join the cluster again.
func FollowsBackEnds(server cluster.Server, n lab.Node) bool {
	config := n.Config()
	isFrontEnd := func(node int) bool { return config.Roles.Of(node).IsFrontEnd() }
	return isFrontEnd(config.Index) || slices.ContainsFunc(cluster.Dependencies(server, config.Index), isFrontEnd) || injection.MustJoin(n)
}

func byDependencies(server cluster.Server, nodes []int) (groups [][]int) {
	for len(nodes) > 0 {
		isDown := func(node int) bool { return slices.Contains(nodes, node) }
		var first, later []int
		for _, node := range nodes {
			if slices.ContainsFunc(cluster.Dependencies(server, node), isDown) {
				later = append(later, node)
			} else {
				first = append(first, node)
			}
		}
		if len(first) == 0 { // they depend on each other
			return append(groups, later)
		}
		groups = append(groups, first)
		nodes = later
	}
	return groups
}
