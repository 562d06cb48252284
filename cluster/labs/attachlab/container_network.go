package attachlab

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"os"
	"slices"
	"sync"

	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/hosts/agent/links"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/joined"
)

// site is a network namespace with nodes: that of a host, or that of one container.
type site struct {
	host    *agent.Agent
	network string // empty for that of the host
}

// isIsolated reports whether a node is a container with a network of its own.
func (at layout) isIsolated(node int) bool { return at.sites[node].network != "" }

// leaders returns the first node of each site.
func (at layout) leaders() (nodes []int) {
	for i, s := range at.sites {
		if slices.Index(at.sites, s) == i {
			nodes = append(nodes, i)
		}
	}
	return nodes
}

// isRoutable reports whether the addresses of a container mean the same on a host. Docker gives out the same ones on each.
func (l *attachedLab) isRoutable(node int, from *agent.Agent, at layout) bool {
	return l.nodes[node].Pod != nil || at.sites[node].host == from
}

// topologyAt returns the topology for the site of a node.
func (l *attachedLab) topologyAt(node int, at layout) agent.Topology {
	from := at.sites[node].host
	if !at.isIsolated(node) {
		return l.topology(from, at)
	}
	c := &links.Container{Node: node, Peers: map[netip.Addr]int{}, Ports: each.Map(l.nodes[node].Ports, func(port int) uint16 { return uint16(port) })}
	for _, listener := range at.reach[node].Listeners {
		c.Ports = append(c.Ports, listener.Address.Port())
	}
	t := agent.Topology{Container: c, Endpoints: map[agent.Endpoint]int{}}
	for i := range l.nodes {
		if i == node {
			continue
		}
		for _, e := range l.hostEndpoints(i, at) {
			t.Endpoints[e] = i
		}
		switch {
		case !at.isIsolated(i) || !l.isRoutable(i, from, at):
		case at.processes[i].PID == 0:
			c.Away = append(c.Away, i)
		default:
			for _, address := range at.reach[i].Addresses {
				c.Peers[address] = i
			}
		}
	}
	t.NeedsIPv6 = slices.ContainsFunc(at.reach[node].Addresses, func(a netip.Addr) bool { return a.Is6() && a.IsGlobalUnicast() })
	return t
}

// hostEndpoints returns where other containers reach a node through its host, or through its described address.
func (l *attachedLab) hostEndpoints(node int, at layout) (all []agent.Endpoint) {
	add := func(addresses []netip.Addr, isUDP bool, ports ...int) {
		for _, address := range addresses {
			for _, port := range ports {
				all = append(all, agent.Endpoint{Address: netip.AddrPortFrom(address, uint16(port)), UDP: isUDP})
			}
		}
	}
	n := l.nodes[node]
	if add(at.described[node], false, n.Ports...); at.isIsolated(node) {
		add(slices.Concat(at.sites[node].host.Addresses, at.described[node]), false, n.placement.Load().published...)
		return all
	}
	for _, listener := range at.reach[node].Listeners {
		add(reachedAt(listener.Address.Addr(), at.reach[node].Addresses, false), listener.UDP, int(listener.Address.Port()))
	}
	return all
}

// impairment follows containers to new networks and addresses. It implements lab.Impairment and lab.Watched.
type impairment struct {
	lab    *attachedLab
	effect agent.Effect

	mu       sync.Mutex // guards the fields below
	all      *agent.Impairments
	parts    map[site]part
	missed   error // why it could not follow
	isHealed bool
}

type part struct {
	*agent.Impairment
	isLate bool // its network is younger than the impairment
}

// cover adds the effect to the sites that lack it; mu is held.
func (m *impairment) cover(ctx context.Context, at layout, isLate bool) error {
	nodes := at.leaders()
	added := make([]*agent.Impairment, len(nodes))
	err := joined.First(nodes, func(i, node int) (err error) {
		s, t := at.sites[node], m.lab.topologyAt(node, at)
		switch _, exists := m.parts[s]; {
		case exists:
		case t.Container == nil:
			added[i], err = s.host.AddEffect(ctx, m.effect, t)
		case at.processes[node].PID != 0:
			t.Container.IsNew = isLate
			if added[i], err = s.host.AddEffectIn(ctx, at.processes[node], m.effect, t); errors.Is(err, os.ErrProcessDone) {
				return nil // its next run gets it
			}
		}
		return err
	})
	for i, one := range added {
		if one != nil {
			m.parts[at.sites[nodes[i]]] = part{one, isLate}
			m.all.Add(one)
		}
	}
	return err
}

// update gives the containers the addresses of their peers; mu is held. That ends their quarantines, so it must follow cover.
func (m *impairment) update(ctx context.Context, at layout) error {
	return joined.First(at.leaders(), func(_, node int) error {
		p, exists := m.parts[at.sites[node]]
		if !exists || !at.isIsolated(node) {
			return nil
		}
		t := m.lab.topologyAt(node, at)
		t.Container.IsNew = p.isLate
		return p.Update(ctx, t)
	})
}

// moveImpairments follows the start or the end of a container.
func (l *attachedLab) moveImpairments(ctx context.Context) {
	for m := range l.active.Range {
		m.(*impairment).move(ctx)
	}
}

func (m *impairment) move(ctx context.Context) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.isHealed {
		return
	}
	at, err := m.lab.locate(ctx)
	if err == nil {
		err = cmp.Or(m.cover(ctx, at, true), m.update(ctx, at))
	}
	m.missed = cmp.Or(m.missed, err)
}

func (m *impairment) Packets(ctx context.Context) (uint64, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.all.Packets(ctx)
}

func (m *impairment) Heal(ctx context.Context) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.isHealed = true
	m.lab.active.Delete(m)
	return m.all.Heal(ctx)
}

func (m *impairment) Leak() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return cmp.Or(m.missed, m.all.Leak())
}
