package hostlab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/lab"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/joined"
)

// network implements lab.Network. A link is the packets to the ports on which its receiver listens, and those from the ports of its
// sender. So other programs on the same hosts keep working.
type network struct {
	lab  *hostLab
	only []lab.PortRange // none for all ports of the nodes
}

// OnPorts implements lab.PortFilter.
func (n network) OnPorts(ports []lab.PortRange) (lab.Network, error) {
	return network{n.lab, slices.Clone(ports)}, nil
}

// Throttle implements lab.Throttler.
func (n network) Throttle(ctx context.Context, links []lab.Link, bitsPerSecond int64) (lab.Impairment, error) {
	return n.impair(ctx, links, agent.Rule{Rate: max(bitsPerSecond, 1)})
}

func (n network) Cut(ctx context.Context, links []lab.Link) (lab.Impairment, error) {
	return n.impair(ctx, links, agent.Rule{})
}

func (n network) Lose(ctx context.Context, links []lab.Link, probability float64) (lab.Impairment, error) {
	return n.impair(ctx, links, agent.Rule{Loss: max(probability, minLoss)})
}

// minLoss keeps a probability of 0 from meaning a cut.
const minLoss = 1e-9

func (n network) Delay(ctx context.Context, links []lab.Link, delay, jitter time.Duration) (lab.Impairment, error) {
	return n.impair(ctx, links, agent.Rule{Delay: max(delay, 1), Jitter: jitter})
}

var errNoPorts = errors.New("the nodes listen on no port that the fault may touch")

func (n network) impair(ctx context.Context, links []lab.Link, effect agent.Rule) (lab.Impairment, error) {
	l := n.lab
	nodes := l.currentNodes()
	for _, link := range links {
		if min(link.From, link.To) < 0 || max(link.From, link.To) >= len(nodes) || link.From == link.To {
			return nil, fmt.Errorf("a cluster of %d nodes has no link from node %d to node %d", len(nodes), link.From, link.To)
		}
	}
	before, err := findReach(ctx, nodes)
	if err != nil {
		return nil, err
	}
	flows := map[*host][]agent.Flow{}
	for i, link := range links {
		if !slices.Contains(links[:i], link) {
			n.addFlows(flows, nodes[link.From], nodes[link.To], nil)
		}
	}
	i, err := l.install(ctx, flows, effect)
	if err != nil {
		return nil, err
	}
	i.Recheck = func(ctx context.Context) error {
		after, err := findReach(ctx, nodes)
		return cmp.Or(err, agent.NewReach(before, after))
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	key := fmt.Sprint(links, effect, n.only)
	i.Continue(ctx, l.latest[key])
	if l.latest[key] = i.Impairments; effect.Loss == 0 && !effect.IsQueued() && len(n.only) == 0 {
		i.links, l.cuts[i] = slices.Clone(links), true
	}
	return i, nil
}

func findReach(ctx context.Context, nodes []*node) ([]agent.Reach, error) {
	err := joined.First(nodes, func(_ int, n *node) error { return n.findPorts(ctx) })
	return each.Map(nodes, (*node).knownReach), err
}

func selects(only []lab.PortRange, port uint16) bool {
	return len(only) == 0 || slices.ContainsFunc(only, func(r lab.PortRange) bool { return r.First <= int(port) && int(port) <= r.Last })
}

// impairment is one rule on each of some hosts.
type impairment struct {
	*agent.Impairments
	lab   *hostLab
	links []lab.Link // of a cut
}

// install changes all hosts at the same time.
func (l *hostLab) install(ctx context.Context, flows map[*host][]agent.Flow, effect agent.Rule) (*impairment, error) {
	if len(flows) == 0 {
		return nil, errNoPorts
	}
	type part struct {
		*host
		ipv6 bool
	}
	parts := map[part][]agent.Flow{}
	for h, all := range flows {
		for _, f := range all {
			p := part{h, f.From.Is6()}
			isOptional := !f.From.IsGlobalUnicast() && !f.To.IsGlobalUnicast() // every host has such addresses, also one that cannot filter them
			if !p.ipv6 || l.places[0].address.Is6() || effect.Rate == 0 && (!isOptional || h.noIPv6Firewall() == nil) {
				parts[p] = append(parts[p], f)
			}
		}
	}
	rules, err := agent.ImpairAll(ctx, slices.Collect(maps.Keys(parts)), func(p part) (*agent.Impairment, error) {
		if err := p.noFirewall(); err != nil {
			return nil, err
		}
		rule := effect
		rule.Flows = parts[p]
		return p.Impair(ctx, rule)
	})
	return &impairment{Impairments: rules, lab: l}, err
}

func (i *impairment) Heal(ctx context.Context) error {
	i.lab.mu.Lock()
	delete(i.lab.cuts, i)
	i.lab.mu.Unlock()
	return i.Impairments.Heal(ctx)
}

// tagConnections lets the hosts of nodes with a group recognise the answers on connections that those nodes open. The rules end with
// the sessions.
func (l *hostLab) tagConnections(ctx context.Context) error {
	flows := map[*host][]agent.Flow{}
	for _, p := range l.places {
		for _, peer := range l.places {
			if p.group == 0 || peer == p || p.noFirewall() != nil {
				continue
			}
			for _, address := range peer.addressesFor(p, peer.Addresses) {
				flows[p.host] = append(flows[p.host], agent.Flow{From: anyLike(address), To: address, Group: p.group, Outgoing: true})
			}
		}
	}
	if len(flows) == 0 {
		return nil
	}
	_, err := l.install(ctx, flows, agent.Rule{Tag: true})
	return err
}

// Isolate implements lab.Lab. As far as possible, it changes only the host of the node, which is faster.
func (l *hostLab) Isolate(index int) error {
	ctx, cancel := context.WithTimeout(context.Background(), stepTimeout)
	defer cancel()
	nodes, flows := l.currentNodes(), map[*host][]agent.Flow{}
	if len(nodes) == 1 || l.isolation(index) != nil {
		return nil
	}
	own, links := nodes[index], []lab.Link{}
	for i, peer := range nodes {
		if peer != own {
			network{}.addFlows(flows, own, peer, own.host)
			network{}.addFlows(flows, peer, own, own.host)
			links = append(links, lab.Link{From: index, To: i}, lab.Link{From: i, To: index})
		}
	}
	i, err := l.install(ctx, flows, agent.Rule{})
	if err != nil {
		lacksFirewall := func(h *host) bool { return flows[h] != nil && h.noFirewall() != nil }
		if l.Err() == nil && (errors.Is(err, errNoPorts) || slices.ContainsFunc(l.hosts, lacksFirewall)) {
			return fmt.Errorf("%w: %w", errors.ErrUnsupported, err)
		}
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	i.links, l.isolations[index], l.cuts[i] = links, i, true
	return nil
}

func (l *hostLab) isolation(node int) *impairment {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.isolations[node]
}

// Rejoin implements lab.Lab.
func (l *hostLab) Rejoin(node int) error {
	ctx, cancel := context.WithTimeout(context.Background(), stepTimeout)
	defer cancel()
	i := l.isolation(node)
	if i == nil {
		return nil
	}
	if err := i.Heal(ctx); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.isolations, node)
	return i.Leak() // the node may have learned from the others what its disk lacked
}

// Reaches implements lab.Lab. It knows only the cuts of the lab. A probe would need a port of its own, which the firewall of a host may
// block, and then any claim of a cut would seem true.
func (l *hostLab) Reaches(_ context.Context, link lab.Link) (bool, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for cut := range l.cuts {
		if slices.Contains(cut.links, link) {
			return false, nil
		}
	}
	return true, nil
}
