package confine

import (
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"

	"chaosctl/internal/linux/procs"
	"chaosctl/internal/linux/seccomp"
)

// Outside leads from a sandbox to the network of the host.
type Outside interface {
	// Dial returns the descriptor of a connected socket. The network is tcp, udp or unix.
	Dial(network, address string) (int, error)
	// Lookup returns the addresses of a name, if it has any.
	Lookup(name string) []netip.Addr
	// HasServer reports whether the host has a socket at a path, or listens on the TCP port of an address.
	HasServer(address string) bool
}

// decideInSandbox lets the kernel refuse a connection, because no route leaves a sandbox. It only notes the server.
func (g *guard) decideInSandbox(call seccomp.Call, p peer) seccomp.Decision {
	isUDP := isUDPSocket(call.PID, descriptorOf(call))
	switch port := p.internet.Port(); {
	case call.Number != unix.SYS_CONNECT:
	case isUDP && port == dnsPort && !g.allowed.has(p):
		return g.connectToNameServer(call, p)
	case g.allowed.has(p):
		return g.admit(call, p)
	case isUDP: // programs also connect only to learn their own address
	case !p.internet.Addr().IsLoopback():
		g.note(&g.seen.Refused, p)
	case g.listensNear(call.PID, port):
		g.forgetVacant(port)
		g.forget(p)
	case g.reach.Outside.HasServer(p.String()):
		g.note(&g.seen.Refused, p)
	default:
		g.note(&g.seen.Vacant, p)
	}
	return seccomp.Decision{}
}

// forget takes back a refusal. The caller has only been early for a server of its own.
func (g *guard) forget(p peer) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.seen.Refused = slices.DeleteFunc(g.seen.Refused, func(server string) bool { return server == p.String() })
}

// localPort is a port in a network namespace.
type localPort struct {
	network uint64
	port    uint16
}

// listensNear reports whether a process in the network of a thread has ever listened on a port.
func (g *guard) listensNear(thread int, port uint16) bool {
	key := localPort{procs.NetworkOf(thread), port}
	if !g.listened[key] {
		g.listened[key] = slices.ContainsFunc(procs.TCPListenersNear(thread), func(l procs.Listener) bool { return l.Address.Port() == port })
	}
	return g.listened[key]
}

// connectOutside ends a call with a connection that was made on the host.
func (g *guard) connectOutside(call seccomp.Call, p peer) seccomp.Decision {
	network := "tcp"
	if !p.internet.IsValid() {
		network = "unix"
	} else if isUDPSocket(call.PID, descriptorOf(call)) {
		network = "udp"
	}
	socket, err := g.reach.Outside.Dial(network, p.String())
	if err != nil {
		return seccomp.Decision{Errno: unix.ECONNREFUSED}
	}
	return replaceSocket(call, func() (int, error) { return socket, nil })
}
