package attachlab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"

	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/hosts/agent/firewall"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/joined"
)

// layout says where the nodes can be reached at one time.
type layout struct {
	reach        []agent.Reach                       // by node
	sites        []site                              // by node
	processes    []agent.ProcessID                   // by node: one of a container that runs, or else zero
	described    [][]netip.Addr                      // by node: the IP addresses of its address
	translations []map[agent.Endpoint]netip.AddrPort // at the first node of each host
}

func (l *attachedLab) locate(ctx context.Context) (layout, error) {
	at := layout{described: make([][]netip.Addr, len(l.nodes)), translations: make([]map[agent.Endpoint]netip.AddrPort, len(l.nodes))}
	err := joined.Each(l.nodes, func(i int, n *node) (err error) {
		if !n.IsForwarded {
			host, _, _ := net.SplitHostPort(n.Address) // the description has checked it
			at.described[i], err = net.DefaultResolver.LookupNetIP(ctx, "ip", host)
			at.described[i] = each.Map(at.described[i], func(a netip.Addr) netip.Addr { return a.Unmap().WithZone("") })
		}
		return nodeError(n, cmp.Or(err, n.findReach(ctx)))
	})
	for _, n := range l.nodes {
		network := n.knownNetwork()
		at.reach, at.sites, at.processes = append(at.reach, network.Reach), append(at.sites, site{n.agent(), network.ID}), append(at.processes, network.Process)
	}
	return at, cmp.Or(err, joined.Each(at.leaders(), func(_, node int) (err error) {
		if !at.isIsolated(node) {
			at.translations[node], err = at.sites[node].host.Translations(ctx)
		}
		return nodeError(l.nodes[node], err)
	}))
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
	for node := range now.reach {
		if now.isIsolated(node) && !slices.ContainsFunc(now.sites, func(s site) bool { return s.network == "" }) { // the rules have followed it
			now.reach[node] = agent.Reach{}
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
			if isNode && (at.sites[host].host == from || at.sites[host].host == at.sites[node].host && !dialed.Address.Addr().IsLoopback()) {
				t.Endpoints[dialed], t.Translated[dialed] = node, reached
			}
		}
	}
}

// findReach remembers earlier sockets, because a node may be down or starting.
func (n *node) findReach(ctx context.Context) error {
	if n.engine != nil {
		return n.findNetwork(ctx)
	}
	addresses, err := n.agent().CurrentAddresses(ctx)
	var listeners []agent.Listener
	if err == nil && n.Running() {
		listeners, err = n.Newest().listeners(ctx)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.network.Add(addresses, listeners)
	return err
}

// findNetwork is findReach for a container.
func (n *node) findNetwork(ctx context.Context) error {
	p := n.Newest()
	if p == nil {
		return nil
	}
	found, err := p.agent.NetworkOf(ctx, p.known())
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.network.Process = found.Process; errors.Is(err, os.ErrProcessDone) {
		if n.network.ID != "" { // the kernel may give its id to the network of another node
			n.network.ID = "of " + n.Name
		}
		return nil
	} else if err == nil {
		n.network.ID = found.ID
		n.network.Add(found.Addresses, found.Listeners)
	}
	return err
}

func (n *node) knownNetwork() agent.Network {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.network
}

// topology returns where the nodes on one host reach other nodes, and whose broadcasts they get.
func (l *attachedLab) topology(from *agent.Agent, at layout) agent.Topology {
	t := agent.Topology{Endpoints: map[agent.Endpoint]int{}, Senders: map[netip.Addr][]int{}, Receivers: map[uint16][]int{}}
	for i, n := range l.nodes {
		reach, isHere := at.reach[i], at.sites[i] == site{host: from}
		if at.isIsolated(i) && !l.isRoutable(i, from, at) {
			reach = agent.Reach{}
		}
		own := slices.DeleteFunc(slices.Concat(reach.Addresses, at.described[i]), func(a netip.Addr) bool {
			return !isHere && (a.IsLoopback() || slices.Contains(from.Addresses, a)) // bridges of containers have the same address everywhere
		})
		hasPeerHere := slices.ContainsFunc(l.nodes, func(other *node) bool { return other != n && at.sites[other.config.Index] == site{host: from} })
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
		if rules[i] = []string{}; n.Running() && !at.isIsolated(i) && len(at.reach[i].Listeners) == 0 {
			return nil, unsupported("use faults of processes, or find a container by its name, with the key container",
				"node %d listens on no port in the network of its host, so its packets cannot be told from others", i)
		}
		first := slices.Index(at.sites, at.sites[i])
		if first < i && at.isIsolated(i) {
			return nil, unsupported("use faults of processes", "nodes %d and %d share the network of one container", first, i)
		}
		if first < i || n.engine != nil && at.processes[i].PID == 0 {
			continue
		}
		t, where := l.topologyAt(i, at), ""
		if at.isIsolated(i) {
			where = fmt.Sprintf("nsenter --net --target %d ", at.processes[i].PID)
		}
		for _, program := range []string{"iptables", "ip6tables"} {
			ipv6 := program == "ip6tables"
			if len(t.Diversions(ipv6)) == 0 {
				continue
			}
			table, err := n.agent().RehearseRules(ctx, agent.Rehearsal{
				IPv6: ipv6, Queued: true, IsDry: !rehearse || ipv6 && !t.NeedsIPv6, Process: at.processes[i],
			})
			if err != nil {
				return nil, unsupported("use faults of processes, or repair "+program+" on that host", "%v", err)
			}
			for _, hook := range []string{"OUTPUT", "INPUT"} {
				for _, rule := range firewall.Diverting(t.Diversions(ipv6), hook == "OUTPUT", "N") {
					rules[i] = append(rules[i], fmt.Sprintf("%s -t %s -I %s %s", where+program, table, hook, rule))
				}
			}
		}
	}
	return rules, nil
}
