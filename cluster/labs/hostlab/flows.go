package hostlab

import (
	"net/netip"
	"slices"

	"chaosctl/cluster/hosts/agent"
)

// addFlows adds the rules for one link. They are at its receiver, as in a sandbox, unless only the sender's host can tell whose
// packets they are, or unless that host is preferred.
func (n network) addFlows(flows map[*host][]agent.Flow, from, to *node, preferred *host) {
	add := func(f agent.Flow) {
		at := to.host
		if f.Outgoing {
			at = from.host
		}
		flows[at] = append(flows[at], f)
	}
	senders, receivers := from.addressesFor(to.place, from.knownReach().Addresses), to.addressesFor(from.place, to.knownReach().Addresses)
	atSender := from.group != 0 || from.host == preferred
	for bound, ports := range n.portsOf(to, false) { // on connections that the sender has opened
		if atSender {
			for _, address := range covered(bound, receivers) {
				add(agent.Flow{From: anyLike(address), To: address, ToPorts: ports, Group: from.group, Outgoing: true})
			}
			continue
		}
		for _, address := range covered(anyLike(bound), senders) {
			add(agent.Flow{From: address, To: bound, ToPorts: ports})
		}
	}
	for bound, ports := range n.portsOf(to, true) { // the sender's host cannot keep a broadcast from only one receiver
		if atSender && !slices.Contains(receivers, bound) {
			for _, address := range covered(anyLike(bound), senders) {
				add(agent.Flow{From: address, To: bound, ToPorts: ports, ToSeveral: true})
			}
		}
	}
	for bound, ports := range n.portsOf(from, false) { // on connections that the receiver has opened
		if to.group == 0 && from.host == preferred {
			for _, address := range covered(anyLike(bound), receivers) {
				add(agent.Flow{From: bound, To: address, FromPorts: ports, Outgoing: true})
			}
			continue
		}
		for _, address := range covered(bound, senders) {
			add(agent.Flow{From: address, To: anyLike(address), FromPorts: ports, Group: to.group})
		}
	}
}

// portsOf returns the selected ports of a node by the address to which they are bound.
func (n network) portsOf(member *node, onlyUDP bool) map[netip.Addr][]uint16 {
	ports := map[netip.Addr][]uint16{}
	for _, l := range member.knownReach().Listeners {
		if bound, port := l.Address.Addr(), l.Address.Port(); selects(n.only, port) && (l.UDP || !onlyUDP) {
			if ports[bound] = append(ports[bound], port); bound == netip.IPv6Unspecified() { // such a socket takes both versions of IP
				ports[netip.IPv4Unspecified()] = append(ports[netip.IPv4Unspecified()], port)
			}
		}
	}
	return ports
}

// addressesFor returns those of a host's addresses that lead to it from another place. Bridges of containers have the same one everywhere.
func (p *place) addressesFor(other *place, all []netip.Addr) []netip.Addr {
	own := p.address.WithZone("")
	return append(slices.DeleteFunc(slices.Clone(all), func(a netip.Addr) bool {
		return a == own || other.host != p.host && slices.Contains(other.Addresses, a)
	}), own)
}

// covered returns the addresses at which a socket is reached.
func covered(bound netip.Addr, all []netip.Addr) []netip.Addr {
	return slices.DeleteFunc(slices.Clone(all), func(a netip.Addr) bool { return bound != a && bound != anyLike(a) })
}

func anyLike(address netip.Addr) netip.Addr {
	if address.Is4() {
		return netip.IPv4Unspecified()
	}
	return netip.IPv6Unspecified()
}
