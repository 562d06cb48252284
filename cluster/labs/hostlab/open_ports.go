package hostlab

import (
	"context"
	"fmt"
	"net/netip"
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

// restrictOpenPorts lets only the hosts of the campaign connect to the ports that have no password. The rules end with the session.
func (l *hostLab) restrictOpenPorts(ctx context.Context, ofClients []netip.Addr) error {
	return joined.First(l.places, func(node int, p *place) error {
		ports := l.options.openPorts(node)
		if len(ports) == 0 {
			return nil
		}
		admitted, err := l.sourcesFor(ctx, p)
		if err != nil {
			return err
		}
		flow := agent.Flow{From: anyLike(p.address), To: p.address, ToPorts: each.Map(ports, func(port int) uint16 { return uint16(port) })}
		if _, err := p.Impair(ctx, agent.Rule{Flows: []agent.Flow{flow}, Admitted: append(admitted, ofClients[node])}); err != nil {
			return fmt.Errorf("host %s needs iptables to keep strangers from node %d, which has no password: %w", p.Name, node, err)
		}
		return nil
	})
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
