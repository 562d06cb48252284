package proxy

import (
	"chaosctl/faults/fault"
	"chaosctl/internal/network/redirect"
)

// leadsTo reports whether the client has connected to one of some ports; the lock of the proxy is held.
func (c *conn) leadsTo(ports fault.PortSet) bool {
	if ports.IsAll() {
		return true
	}
	if c.port == 0 {
		to, _ := redirect.Destination(c.client.TCPConn) // a closed connection leads nowhere
		c.port = int(to.Port())
	}
	return ports.Contains(c.port)
}

// SplitPorts returns the ports for Of, and those for Settings and Rule. Before the nodes start, a set of ports gets a proxy of its own,
// so that other connections stay direct. Later, a new proxy would miss the open connections, so the one for all ports selects them.
func SplitPorts(s fault.Setup, ports fault.PortSet) (intercepted, selected fault.PortSet) {
	if s.Running {
		return fault.PortSet{}, ports
	}
	return ports, fault.PortSet{}
}
