package injection

import (
	"maps"
	"slices"

	"chaosctl/cluster/lab"
	"chaosctl/metrics/history"
)

// touched returns FaultWindow.Touched, given all links that the fault has changed. It leaves out kills and restarts, which the
// history shows as exits, and actions, which may act on the whole cluster.
func touched(w history.FaultWindow, links []lab.Link, roles history.Roles) []int {
	if w.Killed || w.Restarted || w.Action {
		return nil
	}
	nodes := slices.Concat(w.Stopped, w.Guests, cover(links, roles))
	if len(links) == 0 || w.DiskFailed || w.Starved {
		nodes = append(nodes, w.Nodes...)
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// cover returns nodes without which no changed link is left: the optional ones, and the smaller side of the other links. If that is
// ambiguous, as with a bridge, it returns both sides.
func cover(links []lab.Link, roles history.Roles) []int {
	var nodes []int
	peers := map[int][]int{}
	for _, l := range links {
		switch {
		case roles.Of(l.From).Optional:
			nodes = append(nodes, l.From)
		case roles.Of(l.To).Optional:
			nodes = append(nodes, l.To)
		default:
			peers[l.From] = append(peers[l.From], l.To)
			peers[l.To] = append(peers[l.To], l.From)
		}
	}
	all := slices.Sorted(maps.Keys(peers))
	if len(all) == 0 {
		return nodes
	}
	side := slices.Compact(slices.Sorted(slices.Values(peers[all[0]])))
	others := slices.DeleteFunc(slices.Clone(all), func(node int) bool { return slices.Contains(side, node) })
	if len(others) < len(side) {
		side, others = others, side
	}
	leavesLink := slices.ContainsFunc(others, func(node int) bool {
		return slices.ContainsFunc(peers[node], func(peer int) bool { return !slices.Contains(side, peer) })
	})
	if leavesLink || len(side) == len(others) {
		return append(nodes, all...)
	}
	return append(nodes, side...)
}
