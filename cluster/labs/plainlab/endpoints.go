package plainlab

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"

	"chaosctl/cluster/system"
	"chaosctl/internal/linux/claim"
	"chaosctl/internal/linux/procs"
)

// Each node of all campaigns on a host has a slot: a loopback address and a few ports. The ports are below the ephemeral ones, so that
// no outgoing connection takes one while its node is down.
const (
	slots              = 1000
	portsPerSlot       = 10 // a service may derive further ports from its first one
	firstPort          = 20000
	firstEphemeralPort = 32768
	maxPort            = 65535
	slotsPerSubnet     = 250
)

func localhost() netip.Addr { return netip.AddrFrom4([4]byte{127, 0, 0, 1}) }

// endpoint says where a node listens.
type endpoint struct {
	system.Binding
	slot int
}

func (e endpoint) host() netip.Addr {
	if e.IgnoresHost { // this also reaches a server that listens on localhost only
		return localhost()
	}
	return netip.AddrFrom4([4]byte{127, 77, byte(e.slot / slotsPerSubnet), byte(e.slot%slotsPerSubnet + 1)})
}

func (e endpoint) at(port int) netip.AddrPort { return netip.AddrPortFrom(e.host(), uint16(port)) }

func (e endpoint) slotPort() int { return firstPort + e.slot*portsPerSlot }

func (e endpoint) isInSlot(l procs.Listener) bool { return e.hasInSlot(int(l.Address.Port())) }

func (e endpoint) hasInSlot(port int) bool {
	offset := port - e.slotPort()
	return 0 <= offset && offset < portsPerSlot
}

// port returns the port for clients, or 0 if it is unknown.
func (e endpoint) port() int {
	if e.TakesPort {
		return e.slotPort()
	}
	return e.Port
}

// String returns an element of cluster.NodeConfig.Addresses.
func (e endpoint) String() string {
	if e.TakesPort {
		return e.at(e.port()).String()
	}
	return e.host().String()
}

// destinations returns the addresses to which requests for the node may go.
func (e endpoint) destinations() []netip.AddrPort {
	all := []netip.AddrPort{e.at(e.port())}
	for _, port := range e.OtherPorts {
		all = append(all, e.at(port))
	}
	return all
}

// allows reports whether a listener of the node leaves room for the other nodes of this host.
func (e endpoint) allows(l procs.Listener) bool {
	port := int(l.Address.Port())
	hasOwnAddress := !e.IgnoresHost && l.Address.Addr() == e.host()
	isRandom := port >= firstEphemeralPort && port != e.Port && !slices.Contains(e.OtherPorts, port)
	return hasOwnAddress || e.isInSlot(l) || isRandom
}

// isPrivate reports whether only the lab reaches the node, so that it can keep other users out.
func (e endpoint) isPrivate() bool { return e.Socket != "" || e.usesTLS() }

func (e endpoint) usesTLS() bool { return e.TLS != system.NoTLS }

// isExposedBy reports whether a TCP listener of a private node would let other users in, as a port for monitoring does.
func (e endpoint) isExposedBy(l procs.Listener) bool {
	offset := int(l.Address.Port()) - e.port()
	demandsSecret := e.usesTLS() && offset == system.TLSPortOffset || slices.Contains(e.KeyedOffsets, offset)
	return e.isPrivate() && !demandsSecret
}

// accepts reports whether a listener gets the connections to an address.
func accepts(l procs.Listener, to netip.AddrPort) bool {
	bound := l.Address.Addr()
	return l.Address.Port() == to.Port() && (bound.IsUnspecified() || bound == to.Addr().Unmap())
}

// preferredSlots returns all slots in a random order, but those with sockets of an earlier cluster last.
func preferredSlots() []int {
	closing := make([]int, slots)
	for _, socket := range procs.ClosingTCP() {
		port := int(socket.Address.Port())
		if host := socket.Address.Addr(); host.Is4() {
			ip := host.As4()
			if slot := int(ip[2])*slotsPerSubnet + int(ip[3]) - 1; 0 <= slot && slot < slots && (endpoint{slot: slot}).host() == host {
				closing[slot]++
			}
		}
		if firstPort <= port && port < firstPort+slots*portsPerSlot {
			closing[(port-firstPort)/portsPerSlot]++
		}
	}
	all := rand.Perm(slots)
	slices.SortStableFunc(all, func(a, b int) int { return closing[a] - closing[b] })
	return all
}

// claimEndpoints gives each node two different slots: its own, and one for its relay.
func claimEndpoints(ctx context.Context, claims *claim.Set, service system.Kind, nodes int) (ofNodes, ofRelays []endpoint, _ error) {
	listeners := procs.TCPListeners()
	var claimed []endpoint
	for _, slot := range preferredSlots() {
		if len(claimed) == 2*nodes {
			return claimed[:nodes:nodes], claimed[nodes:], nil
		}
		binding, err := bindingOf(service, len(claimed)%nodes)
		if err != nil {
			return nil, nil, err
		}
		e := endpoint{binding, slot}
		if slices.ContainsFunc(listeners, e.isInSlot) {
			continue
		}
		if err := claims.Take(ctx, fmt.Sprint("plain lab, slot ", slot), claim.Holder()); err == nil {
			claimed = append(claimed, e)
		}
	}
	return nil, nil, errors.New("no loopback ports are free: run fewer cycles at a time")
}

func bindingOf(service system.Kind, node int) (system.Binding, error) {
	switch {
	case service.Binding != nil:
		return service.Binding(node)
	case service.Port != nil:
		return system.Binding{Port: service.Port(node)}, nil
	}
	return system.Binding{}, nil
}
