package lab

import "context"

// The capabilities of labs whose Network implements the optional interfaces below.
const (
	Ports     Capability = "impair single ports"               // PortFilter
	Bandwidth Capability = "limit the bandwidth between nodes" // Throttler
	Names     Capability = "make the names of nodes fail"      // NameServer
)

// Silence is the capability to end connections between nodes without a FIN or a reset. Only the sandbox has it. The search gives a
// service more time to recover from a fault that needs it.
const Silence Capability = "drop connections silently"

// PortRange is the TCP and UDP ports from First to Last.
type PortRange struct{ First, Last int }

// PortFilter is a Network that can affect the traffic of some ports only.
type PortFilter interface {
	// OnPorts returns a network that impairs only packets from or to the ports, and intercepts only connections to them.
	OnPorts(ports []PortRange) (Network, error)
}

// Throttler is a Network that can limit the bandwidth of links.
type Throttler interface {
	// Throttle lets each link carry at most this many bits per second, including the headers of IP. Packets wait in a short
	// queue, and are dropped if it is full. The impairment counts the packets that had to wait or were dropped.
	Throttle(ctx context.Context, links []Link, bitsPerSecond int64) (Impairment, error)
}

// LookupFailure is the way in which a name server fails.
type LookupFailure string

// The failures of a name server.
const (
	ServerFailure LookupFailure = "servfail" // it reports a temporary error
	NoSuchName    LookupFailure = "nxdomain" // it denies that the name exists
	NoAnswer      LookupFailure = "timeout"  // it does not answer
)

// NameServer is a Network in which nodes can resolve the host names of other nodes by DNS.
type NameServer interface {
	// ServeNames makes nodes ask a name server for these names. Call it before the nodes start.
	ServeNames(ctx context.Context) (stop func(context.Context) error, err error)
	// FailLookups fails the queries of the node From of each link for the name of the node To. The impairment counts them.
	FailLookups(ctx context.Context, links []Link, failure LookupFailure) (Impairment, error)
}

// Meter is an Impairment that measures more than packets.
type Meter interface {
	// Facts returns measurements for the evidence of a fault. They are final after Heal.
	Facts() map[string]int64
}

// Watched is an Impairment that other programs can undermine, for example by reloading a firewall.
type Watched interface {
	// Leak returns where packets may have escaped the impairment, or nil. Call it after Heal. A fault with a leak proves nothing.
	Leak() error
}
