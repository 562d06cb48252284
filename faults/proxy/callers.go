package proxy

import (
	"maps"
	"net"

	"chaosctl/cluster/lab"
)

// UnknownSender begins a link to a node that has got no connection through the proxy, although it exists to be called.
const UnknownSender = -1

// Bypassed is a lab.Network that intercepts only the connections to the addresses that it gives out.
type Bypassed interface {
	// Bypasses returns the links on which it has seen other connections since the start of the cluster, and those of UnknownSender.
	Bypasses() []lab.Link
}

// Bypasses returns the links that have had connections which did not pass the proxy.
func (p *Proxy) Bypasses() []lab.Link {
	if p.bypassed == nil {
		return nil
	}
	return p.bypassed.Bypasses()
}

// IdentifyCallers tells the processes apart that connect from one node. The function gets each of their connections with its first data,
// and returns a number other than 0 for a process that it knows.
func (p *Proxy) IdentifyCallers(node int, identify func(client *net.TCPConn) int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.identified = node
	p.identify = identify
	p.byCaller = map[int]int64{}
}

// MessagesByCaller returns how often data has arrived from each process of the node of IdentifyCallers.
func (p *Proxy) MessagesByCaller() map[int]int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return maps.Clone(p.byCaller)
}

func (c *conn) identifyCaller() {
	p := c.proxy
	p.mu.Lock()
	identify := p.identify
	isIdentified := identify != nil && c.link.From == p.identified
	p.mu.Unlock()
	if !isIdentified {
		return
	}
	caller := identify(c.client.TCPConn)
	p.mu.Lock()
	defer p.mu.Unlock()
	c.caller = caller
	c.isIdentified = true
}

// origin returns Hit.Caller. A request between other nodes probably serves the last request of a caller. The lock of the proxy is held.
func (c *conn) origin() int {
	if c.isIdentified {
		return c.caller
	}
	return c.proxy.lastCaller
}
