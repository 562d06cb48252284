package attachlab

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/internal/cluster/agent"
	"chaosctl/internal/cluster/agent/firewall"
	"chaosctl/internal/sys/joined"
)

// network implements lab.Network. Each connection is impaired on the host of the node that has opened it, in both directions.
type network struct {
	lab   *attachedLab
	ports []lab.PortRange // nil for all
}

// OnPorts implements lab.PortFilter.
func (n network) OnPorts(ports []lab.PortRange) (lab.Network, error) {
	return network{n.lab, ports}, nil
}

func (n network) Cut(ctx context.Context, links []lab.Link) (lab.Impairment, error) {
	return n.impair(ctx, agent.Effect{Links: links})
}

func (n network) Lose(ctx context.Context, links []lab.Link, probability float64) (lab.Impairment, error) {
	return n.impair(ctx, agent.Effect{Links: links, Loss: probability})
}

func (n network) Delay(ctx context.Context, links []lab.Link, delay, jitter time.Duration) (lab.Impairment, error) {
	return n.impair(ctx, agent.Effect{Links: links, Delay: delay, Jitter: jitter})
}

func (network) Intercept(context.Context, int, func(*net.TCPConn, int, func(context.Context) (*net.TCPConn, error))) (func(context.Context) error, error) {
	return nil, errors.New("the connections of a service that runs already cannot be intercepted")
}

func (n network) impair(ctx context.Context, e agent.Effect) (lab.Impairment, error) {
	l := n.lab
	e.Ports = n.ports
	l.nodes[0].cluster.isDisturbed.Store(true)
	addresses, err := l.locate(ctx)
	if err != nil {
		return nil, err
	}
	var hosts []*node // one node of each
	for i, node := range l.nodes {
		if slices.Index(l.agents, node.agent) == i {
			hosts = append(hosts, node)
		}
	}
	active, err := agent.ImpairAll(ctx, hosts, func(host *node) (*agent.Impairment, error) {
		endpoints, needsIPv6 := l.endpoints(host.agent, addresses)
		return host.agent.AddEffect(ctx, e, endpoints, needsIPv6)
	})
	if err != nil {
		return nil, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	key := fmt.Sprint(e)
	active.Continue(ctx, l.latest[key])
	l.latest[key] = active
	return active, nil
}

// locate finds the sockets on which the nodes listen, and returns the IP addresses of their described addresses by node.
func (l *attachedLab) locate(ctx context.Context) ([][]netip.Addr, error) {
	addresses := make([][]netip.Addr, len(l.nodes))
	return addresses, joined.Each(l.nodes, func(_ int, n *node) error {
		host, _, _ := net.SplitHostPort(n.Address) // the description has checked it
		found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
		if addresses[n.config.Index] = found; err != nil || !n.Running() {
			return nodeError(n, err)
		}
		pids, _ := n.Newest().PIDs() // it may just have ended
		if len(pids) == 0 {
			return nil
		}
		listeners, err := n.agent.Listeners(ctx, pids...)
		n.mu.Lock()
		defer n.mu.Unlock()
		n.listeners = listeners
		return err
	})
}

// endpoints returns where the nodes on one host reach other nodes.
func (l *attachedLab) endpoints(from *agent.Agent, addresses [][]netip.Addr) (endpoints map[agent.Endpoint]int, needsIPv6 bool) {
	endpoints = map[agent.Endpoint]int{}
	for i, n := range l.nodes {
		if n.agent == from && !slices.ContainsFunc(l.nodes, func(other *node) bool { return other != n && other.agent == from }) {
			continue // no other node here connects to it
		}
		add := func(address netip.Addr, port uint16, isUDP bool) {
			address = address.Unmap().WithZone("")
			isElsewhere := !address.IsLoopback() && !slices.Contains(from.Addresses, address) // bridges of containers have the same address everywhere
			if !address.IsLinkLocalUnicast() && (n.agent == from || isElsewhere) {
				endpoints[agent.Endpoint{Address: netip.AddrPortFrom(address, port), UDP: isUDP}] = i
			}
		}
		n.mu.Lock()
		listeners := n.listeners
		n.mu.Unlock()
		for _, listener := range listeners {
			bound := listener.Address.Addr()
			reached := []netip.Addr{bound}
			if bound.IsUnspecified() {
				reached = slices.Concat(n.agent.Addresses, addresses[i])
			}
			for _, address := range reached {
				if bound.Is6() || address.Unmap().Is4() {
					add(address, listener.Address.Port(), listener.UDP)
				}
			}
			needsIPv6 = needsIPv6 || bound.Is6() && !bound.IsUnspecified()
		}
		for _, address := range addresses[i] { // ports that are forwarded to the node, or that it opens later
			for _, port := range n.Ports {
				add(address, uint16(port), false) //nolint:gosec // the description has checked it
			}
		}
		needsIPv6 = needsIPv6 || !slices.ContainsFunc(addresses[i], func(a netip.Addr) bool { return a.Unmap().Is4() })
	}
	return endpoints, needsIPv6
}

// Rules implements attach.Inspector.
func (l *attachedLab) Rules(ctx context.Context) ([][]string, error) {
	addresses, err := l.locate(ctx)
	if err != nil {
		return nil, err
	}
	rules := make([][]string, len(l.nodes))
	for i, n := range l.nodes {
		if rules[i] = []string{}; n.Running() && len(n.listeners) == 0 {
			return nil, unsupported("use faults of processes, or give the container the network of its host",
				"node %d listens on no port in the network of its host, so its packets cannot be told from others", i)
		}
		endpoints, _ := l.endpoints(n.agent, addresses)
		for _, e := range slices.SortedFunc(maps.Keys(endpoints), func(a, b agent.Endpoint) int { return a.Address.Compare(b.Address) }) {
			if isFirstOnHost := slices.Index(l.agents, n.agent) == i; !isFirstOnHost {
				break
			}
			program := map[bool]string{false: "iptables", true: "ip6tables"}[e.Address.Addr().Is6()]
			outgoing, incoming := firewall.Diversion(e).Lines("N")
			if rules[i] = append(rules[i], fmt.Sprintf("%s -t mangle -A OUTPUT %s", program, outgoing)); incoming != "" {
				rules[i] = append(rules[i], fmt.Sprintf("%s -t mangle -A INPUT %s", program, incoming))
			}
		}
	}
	return rules, nil
}
