package links

import (
	"net/netip"
	"slices"

	"chaosctl/cluster/hosts/agent/firewall"
	"chaosctl/cluster/lab"
)

// Endpoint is an address and a port on which a node listens.
type Endpoint struct {
	Address netip.AddrPort
	UDP     bool
}

// Topology says where nodes are, as one host sees them.
type Topology struct {
	Endpoints map[Endpoint]int
	// Translated holds the endpoints that NAT replaces by others. A packet may have either, whichever its socket has.
	Translated map[Endpoint]netip.AddrPort
	// A broadcast goes from any node with its source address to all nodes of this host with its port.
	Senders   map[netip.Addr][]int
	Receivers map[uint16][]int
	NeedsIPv6 bool       // otherwise a host that cannot filter it is accepted
	Container *Container // nil in the network of a host
}

// Diversions returns the packets that the filter must see, for one version of IP.
func (t Topology) Diversions(ipv6 bool) (all []firewall.Diversion) {
	if t.Container != nil {
		if ipv6 && !t.NeedsIPv6 {
			return nil
		}
		return []firewall.Diversion{firewall.Everything(ipv6)}
	}
	for e := range t.Endpoints {
		all = append(all, firewall.Diversion(e))
	}
	for port := range t.Receivers {
		for _, address := range []netip.Addr{netip.IPv4Unspecified(), netip.IPv6Unspecified()} {
			all = append(all, firewall.Diversion{Address: netip.AddrPortFrom(address, port), UDP: true})
		}
	}
	slices.SortFunc(all, func(a, b firewall.Diversion) int { return a.Address.Compare(b.Address) })
	return slices.DeleteFunc(all, func(d firewall.Diversion) bool { return d.Address.Addr().Is6() != ipv6 })
}

func (p packet) isBroadcast() bool { return p.isUDP && !p.isOutgoing }

// selects reports whether a packet may be on a link of the effect, given the nodes that may own its socket on this host.
func (e *activeEffect) selects(p packet, owners []int) bool {
	if e.Container != nil {
		return e.selectsInContainer(p)
	}
	_, endpoint := p.ends()
	peer, isNode := e.Endpoints[endpoint]
	from, to, port := []int{peer}, owners, endpoint.Address.Port()
	switch {
	case p.isBroadcast():
		from, to, port = e.Senders[p.from.Addr()], e.Receivers[p.to.Port()], p.to.Port()
	case !isNode:
		return false
	case p.isOutgoing:
		from, to = to, from
	}
	return e.hasPort(int(port)) && slices.ContainsFunc(e.Links, func(l lab.Link) bool { return slices.Contains(from, l.From) && slices.Contains(to, l.To) })
}
