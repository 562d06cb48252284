package plainlab

import (
	"context"
	"net"
	"net/netip"
	"sync"

	"chaosctl/internal/network/relay"
)

// relays are the listeners at which callers reach the nodes if their connections are intercepted. It is safe for concurrent use.
//
// Each node has a second slot for them, which mirrors its own. A database at 127.77.0.5:20040 may have its relay at 127.77.0.9:20080, and
// an application gets that address as {{.Roles.db.Address}}. If the database also opens 20041, the relay opens 20081. A relay refuses
// connections while its node does, because programs wait for a dependency by connecting to its port.
type relays struct {
	nodes, own []endpoint // by node
	handle     func(conn *net.TCPConn, node int, target netip.AddrPort)

	mu        sync.Mutex // guards the fields below
	isActive  bool
	staysOpen bool // see plainLab.WasReached
	ports     map[route]*relayPort
	sockets   map[route]*net.UDPConn
	serving   sync.WaitGroup
}

// route leads from an address of a relay to one of its node.
type route struct {
	node     int
	from, to netip.AddrPort
}

type relayPort struct {
	relay.Port
	isOpen bool
}

func newRelays(nodes, own []endpoint) *relays {
	return &relays{nodes: nodes, own: own, ports: map[route]*relayPort{}, sockets: map[route]*net.UDPConn{}}
}

// routesTo returns the ways in which a caller may derive an address at which a node listens from that of its relay.
func (r *relays) routesTo(node int, bound netip.AddrPort) (routes []route) {
	e := r.nodes[node]
	own := r.own[node]
	port := int(bound.Port())
	add := func(fromHost netip.Addr, fromPort int, toHost netip.Addr) {
		if 0 < fromPort && fromPort <= maxPort {
			routes = append(routes, route{node, netip.AddrPortFrom(fromHost, uint16(fromPort)), netip.AddrPortFrom(toHost, bound.Port())})
		}
	}
	shifted := port - e.slotPort() + own.slotPort()
	if !e.IgnoresHost && bound.Addr() == e.host() && !e.hasInSlot(port) {
		add(own.host(), port, e.host())
		if e.TakesPort { // as with a second port that is 10000 above the first
			add(own.host(), shifted, e.host())
		}
	}
	if !e.hasInSlot(port) {
		return routes
	}
	if !e.IgnoresHost && reaches(bound, e.host()) {
		add(own.host(), shifted, e.host())
	}
	if reaches(bound, localhost()) { // a caller may be given only the port
		add(localhost(), shifted, localhost())
	}
	return routes
}

func reaches(bound netip.AddrPort, host netip.Addr) bool {
	return bound.Addr().IsUnspecified() || bound.Addr() == host
}

// activate lets follow open ports.
func (r *relays) activate() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.isActive = true
}

func (r *relays) setStaysOpen(staysOpen bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.staysOpen = staysOpen
}

// follow opens and closes the relays, given the addresses at which each node listens now.
func (r *relays) follow(listening [][]netip.AddrPort) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.isActive {
		return
	}
	wanted := map[route]bool{}
	for node, addresses := range listening {
		for _, bound := range addresses {
			for _, way := range r.routesTo(node, bound) {
				wanted[way] = true
			}
		}
	}
	for way, port := range r.ports {
		isOpen := wanted[way] || r.staysOpen && port.isOpen
		if isOpen != port.isOpen && port.SetOpen(isOpen) == nil {
			port.isOpen = isOpen
		}
		delete(wanted, way)
	}
	for way := range wanted {
		port, err := relay.Listen(context.Background(), way.from)
		if err != nil { // the guard reports another program at an address that callers are given
			continue
		}
		r.ports[way] = &relayPort{port, true}
		r.serving.Go(func() { port.Serve(func(conn *net.TCPConn) { r.handle(conn, way.node, way.to) }) })
	}
}

// passDatagrams lets callers reach a UDP socket of a node at its relay. Faults do not affect them.
func (r *relays) passDatagrams(node int, bound netip.AddrPort) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, way := range r.routesTo(node, bound) {
		if !r.isActive || r.sockets[way] != nil {
			continue
		}
		socket, err := net.ListenUDP("udp4", net.UDPAddrFromAddrPort(way.from))
		if err != nil { // no caller is given this address
			continue
		}
		r.sockets[way] = socket
		dial := func() (*net.UDPConn, error) { return net.DialUDP("udp4", nil, net.UDPAddrFromAddrPort(way.to)) }
		r.serving.Go(func() { relay.Datagrams(socket, dial) })
	}
}

// closeAll ends the relays of a cluster, whose next one may open other ports.
func (r *relays) closeAll() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, port := range r.ports {
		_ = port.Close()
	}
	for _, socket := range r.sockets {
		_ = socket.Close()
	}
	r.serving.Wait()
	clear(r.ports)
	clear(r.sockets)
}
