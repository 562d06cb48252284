package attachlab

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"chaosctl/internal/cluster/agent"
	"chaosctl/internal/cluster/agent/firewall"
	"chaosctl/internal/sys/each"
	"chaosctl/internal/sys/joined"
)

// layout says where the nodes can be reached at one time.
type layout struct {
	reach        []agent.Reach                       // by node
	described    [][]netip.Addr                      // by node: the IP addresses of its address
	translations []map[agent.Endpoint]netip.AddrPort // at the first node of each host
}

func (l *attachedLab) locate(ctx context.Context) (layout, error) {
	at := layout{described: make([][]netip.Addr, len(l.nodes)), translations: make([]map[agent.Endpoint]netip.AddrPort, len(l.nodes))}
	err := joined.Each(l.nodes, func(i int, n *node) error {
		host, _, _ := net.SplitHostPort(n.Address) // the description has checked it
		found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
		at.described[i] = each.Map(found, func(a netip.Addr) netip.Addr { return a.Unmap().WithZone("") })
		if err == nil && slices.Index(l.agents, n.agent) == i {
			at.translations[i], err = n.agent.Translations(ctx)
		}
		return nodeError(n, cmp.Or(err, n.findReach(ctx)))
	})
	at.reach = each.Map(l.nodes, (*node).knownReach)
	return at, err
}

// recheck returns an error if the nodes can now be reached in a way that the rules for an earlier layout do not cover.
func (l *attachedLab) recheck(ctx context.Context, before layout) error {
	now, err := l.locate(ctx)
	for _, a := range l.hosts() {
		earlier, t := l.topology(a, before), l.topology(a, now)
		for dialed := range t.Translated {
			if _, isCovered := earlier.Endpoints[dialed]; !isCovered {
				err = cmp.Or(err, fmt.Errorf("NAT has begun to forward %v to node %d", dialed.Address, t.Endpoints[dialed]))
			}
		}
	}
	return cmp.Or(err, agent.NewReach(before.reach, now.reach))
}

// addTranslations adds the destinations that the NAT of a host, or that of a node's own host, turns into an endpoint of the node.
func (l *attachedLab) addTranslations(t *agent.Topology, from *agent.Agent, at layout) {
	t.Translated = map[agent.Endpoint]netip.AddrPort{}
	for host, all := range at.translations {
		for dialed, reached := range all {
			node, isNode := t.Endpoints[agent.Endpoint{Address: reached, UDP: dialed.UDP}]
			if isNode && (l.agents[host] == from || l.agents[host] == l.agents[node] && !dialed.Address.Addr().IsLoopback()) {
				t.Endpoints[dialed], t.Translated[dialed] = node, reached
			}
		}
	}
}

// findReach remembers earlier sockets, because a node may be down or starting.
func (n *node) findReach(ctx context.Context) error {
	addresses, err := n.agent.CurrentAddresses(ctx)
	var listeners []agent.Listener
	if err == nil && n.Running() {
		if pids, _ := n.Newest().PIDs(); len(pids) > 0 { // it may just have ended
			listeners, err = n.agent.Listeners(ctx, pids...)
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.reach.Add(addresses, listeners)
	return err
}

func (n *node) knownReach() agent.Reach {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.reach
}

// topology returns where the nodes on one host reach other nodes, and whose broadcasts they get.
func (l *attachedLab) topology(from *agent.Agent, at layout) agent.Topology {
	t := agent.Topology{Endpoints: map[agent.Endpoint]int{}, Senders: map[netip.Addr][]int{}, Receivers: map[uint16][]int{}}
	for i, n := range l.nodes {
		reach, isHere := at.reach[i], n.agent == from
		own := slices.DeleteFunc(slices.Concat(reach.Addresses, at.described[i]), func(a netip.Addr) bool {
			return !isHere && (a.IsLoopback() || slices.Contains(from.Addresses, a)) // bridges of containers have the same address everywhere
		})
		hasPeerHere := slices.ContainsFunc(l.nodes, func(other *node) bool { return other != n && other.agent == from })
		add := func(address netip.Addr, port uint16, isUDP bool) {
			if hasPeerHere {
				t.Endpoints[agent.Endpoint{Address: netip.AddrPortFrom(address, port), UDP: isUDP}] = i
				t.NeedsIPv6 = t.NeedsIPv6 || address.Is6() && (address.IsGlobalUnicast() || slices.Equal(at.described[i], []netip.Addr{address}))
			}
		}
		for _, address := range own {
			t.Senders[address] = append(t.Senders[address], i)
			for _, port := range n.Ports { // they may be forwarded to the node, or it opens them later
				if slices.Contains(at.described[i], address) {
					add(address, uint16(port), false) //nolint:gosec // the description has checked it
				}
			}
		}
		for _, listener := range reach.Listeners {
			bound, port := listener.Address.Addr(), listener.Address.Port()
			for _, address := range reachedAt(bound, own, isHere) {
				add(address, port, listener.UDP)
			}
			if isHere && listener.UDP && !slices.Contains(own, bound) {
				t.Receivers[port] = append(t.Receivers[port], i)
			}
		}
	}
	l.addTranslations(&t, from, at)
	return t
}

// reachedAt returns those of a node's addresses that lead to a socket.
func reachedAt(bound netip.Addr, all []netip.Addr, isHere bool) []netip.Addr {
	if bound.IsLoopback() && isHere { // no interface lists all of them
		return []netip.Addr{bound}
	}
	return slices.DeleteFunc(slices.Clone(all), func(a netip.Addr) bool { return a != bound && (!bound.IsUnspecified() || bound.Is4() && a.Is6()) })
}

// Rules implements attach.Inspector.
func (l *attachedLab) Rules(ctx context.Context, rehearse bool) ([][]string, error) {
	at, err := l.locate(ctx)
	if err != nil {
		return nil, err
	}
	rules := make([][]string, len(l.nodes))
	for i, n := range l.nodes {
		if rules[i] = []string{}; n.Running() && len(n.knownReach().Listeners) == 0 {
			return nil, unsupported("use faults of processes, or give the container the network of its host",
				"node %d listens on no port in the network of its host, so its packets cannot be told from others", i)
		}
		t := l.topology(n.agent, at)
		for _, program := range []string{"iptables", "ip6tables"} {
			ipv6 := program == "ip6tables"
			if slices.Index(l.agents, n.agent) < i || len(t.Diversions(ipv6)) == 0 {
				continue
			}
			table, err := n.agent.RehearseRules(ctx, agent.Rehearsal{IPv6: ipv6, Queued: true, IsDry: !rehearse || ipv6 && !t.NeedsIPv6})
			if err != nil {
				return nil, unsupported("use faults of processes, or repair "+program+" on that host", "%v", err)
			}
			for _, hook := range []string{"OUTPUT", "INPUT"} {
				for _, rule := range firewall.Diverting(t.Diversions(ipv6), hook == "OUTPUT", "N") {
					rules[i] = append(rules[i], fmt.Sprintf("%s -t %s -I %s %s", program, table, hook, rule))
				}
			}
		}
	}
	return rules, nil
}
