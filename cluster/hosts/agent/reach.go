package agent

import (
	"fmt"
	"net/netip"
	"slices"

	"chaosctl/internal/stdlib/each"
)

// Reach lists where a node can be reached.
type Reach struct {
	Addresses []netip.Addr // of its host
	Listeners []Listener
}

// Add replaces the addresses, and adds the new listeners.
func (r *Reach) Add(addresses []netip.Addr, listeners []Listener) {
	if addresses != nil {
		r.Addresses = addresses
	}
	r.Listeners = each.AppendNew(r.Listeners, listeners...)
}

// firstEphemeralPort is the default of Linux. A UDP socket from there on belongs to a client.
const firstEphemeralPort = 32768

// NewReach returns an error if a node has a port or an address that the rules for an earlier state do not cover. Links of containers
// come and go, and a virtual address for clients moves between the hosts: neither counts.
func NewReach(before, after []Reach) error {
	for node, now := range after {
		for _, l := range now.Listeners {
			if !slices.Contains(before[node].Listeners, l) && (!l.UDP || l.Address.Port() < firstEphemeralPort) {
				return fmt.Errorf("node %d has opened port %d meanwhile", node, l.Address.Port())
			}
		}
		for _, address := range now.Addresses {
			if !address.IsLinkLocalUnicast() && !slices.ContainsFunc(before, func(r Reach) bool { return slices.Contains(r.Addresses, address) }) {
				return fmt.Errorf("the host of node %d has got the address %v meanwhile", node, address)
			}
		}
	}
	return nil
}
