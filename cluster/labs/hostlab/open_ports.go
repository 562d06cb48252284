package hostlab

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"slices"

	"chaosctl/cluster/hosts/agent"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/joined"
)

func (o Options) openPorts(node int) []int {
	if o.OpenPorts == nil {
		return nil
	}
	return o.OpenPorts(node)
}

// openFlow selects the packets from anywhere to the ports of a node that have no password.
func (l *hostLab) openFlow(node int) agent.Flow {
	address := l.places[node].address
	return agent.Flow{From: anyLike(address), To: address, ToPorts: each.Map(l.options.openPorts(node), func(port int) uint16 { return uint16(port) })}
}

// restrictOpenPorts lets only the hosts of the campaign connect to the ports that have no password. The rules end with the session.
func (l *hostLab) restrictOpenPorts(ctx context.Context, ofClients []netip.Addr) error {
	return joined.First(l.places, func(node int, p *place) error {
		flow := l.openFlow(node)
		if len(flow.ToPorts) == 0 {
			return nil
		}
		admitted, err := l.sourcesFor(ctx, p)
		if err != nil {
			return err
		}
		if _, err := p.Impair(ctx, agent.Rule{Flows: []agent.Flow{flow}, Admitted: append(admitted, ofClients[node])}); err != nil {
			return fmt.Errorf("host %s needs iptables to keep strangers from node %d, which has no password: %w", p.Name, node, err)
		}
		return nil
	})
}

// keepOtherUsersOut lets only root and the commands of nodes open connections to those ports. Only the sender's host knows whose a packet
// is, so each admitted machine needs the rule.
func (l *hostLab) keepOtherUsersOut(ctx context.Context) error {
	rule := agent.Rule{ExceptGroup: nodesGroup}
	for node := range l.places {
		if flow := l.openFlow(node); len(flow.ToPorts) > 0 {
			flow.Outgoing = true
			rule.Flows = append(rule.Flows, flow)
		}
	}
	if len(rule.Flows) == 0 {
		return nil
	}
	l.guardThisMachine(ctx, rule)
	return joined.First(l.hosts, func(_ int, h *host) error {
		if _, err := h.Impair(ctx, rule); err != nil {
			return fmt.Errorf("host %s needs iptables to keep its other users from the nodes that have no password: %w", h.Name, err)
		}
		return nil
	})
}

// guardThisMachine applies a rule here if this process can. A campaign needs neither root nor iptables on the machine of its clients.
func (l *hostLab) guardThisMachine(ctx context.Context, rule agent.Rule) {
	isHost := slices.ContainsFunc(l.hosts, func(h *host) bool { return h.IsThisHost() })
	if isHost || os.Geteuid() != 0 || l.options.Agents.SSH.Dial != nil {
		return
	}
	local, err := agent.Local(ctx, agent.Options{Lease: l.options.Agents.Lease})
	if err != nil {
		return
	}
	l.local = local
	_, _ = local.HealAbandoned(ctx)
	_, _ = local.Impair(ctx, rule)
}

// sourcesFor returns the addresses from which the other nodes connect to a place. Behind a NAT, only the SSH connection shows that of
// the clients.
func (l *hostLab) sourcesFor(ctx context.Context, to *place) ([]netip.Addr, error) {
	all := []netip.Addr{to.Control.Client.Addr()}
	for _, peer := range l.places {
		source, err := peer.Source(ctx, to.address)
		if err != nil {
			return nil, err
		}
		all = append(all, source, peer.address)
	}
	all = slices.DeleteFunc(all, func(a netip.Addr) bool { return !a.IsValid() || a.Is4() != to.address.Is4() })
	slices.SortFunc(all, netip.Addr.Compare)
	return slices.Compact(all), nil
}
