package plainlab

import (
	"maps"
	"net/netip"
	"slices"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/faults/proxy"
	"chaosctl/internal/linux/procs"
)

// Bypasses implements proxy.Bypassed. The search for open connections can miss short ones. So it also names each role that exists for other
// roles, but has got no connection through its relays.
func (n *network) Bypasses() []lab.Link {
	n.findBypasses()
	n.mu.Lock()
	defer n.mu.Unlock()
	all := slices.Clone(n.bypasses)
	if len(n.configs) == 0 {
		return all
	}
	roles := n.configs[0].Roles
	for _, role := range roles {
		members := roles.Members(role.Name)
		isExplained := func(node int) bool {
			isBypassed := slices.ContainsFunc(all, func(l lab.Link) bool { return l.To == node })
			return roles.Of(node).CanReplace(role) && (n.isRelayed[node] || isBypassed)
		}
		isCalled := !role.Serves && !n.machine.endpoints[members[0]].HasNoPort
		if isCalled && !slices.ContainsFunc(n.configs, func(c cluster.NodeConfig) bool { return isExplained(c.Index) }) {
			all = append(all, lab.Link{From: proxy.UnknownSender, To: members[0]})
		}
	}
	return all
}

// findBypasses looks for open connections that lead to the real address of a node, although their senders are intercepted. A sender may
// have learned that address from the node itself, as from a redirect.
func (n *network) findBypasses() {
	n.searching.Lock()
	defer n.searching.Unlock()
	n.mu.Lock()
	isIntercepting := slices.ContainsFunc(slices.Collect(maps.Values(n.handlers)), func(all []*handler) bool { return len(all) > 0 })
	n.mu.Unlock()
	if !isIntercepting {
		return
	}
	direct := n.keepNew(slices.DeleteFunc(procs.Connections(), func(c procs.Connection) bool { return n.nodeAt(c.Remote) == noNode }))
	if len(direct) == 0 {
		return
	}
	for _, pid := range procs.All() {
		from := n.programOf(pid)
		if from == noNode {
			continue
		}
		for _, c := range procs.HeldBy(pid, direct...) {
			n.addBypass(lab.Link{From: from, To: n.nodeAt(c.Remote)})
		}
	}
}

// keepNew leaves out the connections of the last call.
func (n *network) keepNew(open []procs.Connection) []procs.Connection {
	earlier := n.inspected
	n.inspected = map[procs.Connection]bool{}
	for _, c := range open {
		n.inspected[c] = true
	}
	return slices.DeleteFunc(open, func(c procs.Connection) bool { return earlier[c] })
}

func (n *network) nodeAt(address netip.AddrPort) int {
	return slices.IndexFunc(n.machine.endpoints, func(e endpoint) bool {
		return e.hasInSlot(int(address.Port())) && address.Addr().IsLoopback() || !e.IgnoresHost && address.Addr() == e.host()
	})
}

// programOf returns the node or the caller whose program a process belongs to. It leaves out the steps and the clients of chaosctl.
func (n *network) programOf(pid int) int {
	if !n.machine.family.InFamily(pid) || isInOwnSession(pid) {
		return noNode
	}
	if node := n.machine.nodeOf(pid); node != noNode {
		return node
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.hasCaller {
		return n.caller()
	}
	return noNode
}

func (n *network) addBypass(l lab.Link) {
	if l.From == n.caller() {
		n.noteContact()
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if l.From != l.To && !slices.Contains(n.bypasses, l) {
		n.bypasses = append(n.bypasses, l)
	}
}
