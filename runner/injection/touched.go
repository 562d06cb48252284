package injection

import (
	"maps"
	"slices"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/faults/proxy"
	"chaosctl/metrics/history"
)

// Touched returns FaultWindow.Touched as of now. For a fault at a request, it depends on the links that have carried one so far.
func Touched(active fault.Injection) []int {
	if i, ok := active.(*injection); ok {
		return i.touched(i.Window())
	}
	return active.Window().Touched
}

func (i *injection) touched(w history.FaultWindow) []int {
	roles := i.witness.nodes[0].member.Config().Roles
	i.witness.mu.Lock()
	links := slices.Clone(i.witness.links)
	i.witness.mu.Unlock()
	hasOptional := slices.ContainsFunc(roles, func(r history.Role) bool { return r.Optional })
	if onConnections, ok := i.foreign.(linkInjection); ok && hasOptional {
		links = append(links, optionalLinks(onConnections.Links(), roles)...)
	}
	return touched(w, links, roles)
}

// optionalLinks returns the links of a fault on connections if each has an optional end. Such a fault is no worse than the absence of those
// nodes. Any other one touches the nodes of its window, because a held request may keep locks that other callers need.
func optionalLinks(all []proxy.Link, roles history.Roles) (links []lab.Link) {
	for _, l := range all {
		if !roles.Of(l.From).Optional && !roles.Of(l.To).Optional {
			return nil
		}
		links = append(links, lab.Link(l))
	}
	return links
}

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

// linkInjection is the fault.Injection of a fault on connections.
type linkInjection interface{ Links() []proxy.Link }
