// Package silence defines how faults end TCP connections without a FIN or a reset. The sandbox implements it.
package silence

import "context"

// Silencer leaves connections between nodes half open. Clients outside the cluster are not affected, as with all faults of the
// network. It is safe for concurrent use.
type Silencer interface {
	// Mute keeps the packets of a node from all other nodes. It takes microseconds, so that it can precede a kill.
	Mute(node int) error
	// Discard removes the connections of a muted node whose processes have ended, and returns their number. The kernel would
	// otherwise go on to close them after Unmute.
	Discard(ctx context.Context, node int) (int, error)
	// Unmute ends Mute, if that is active. The node then responds to a discarded connection with a reset.
	Unmute(ctx context.Context, node int) error

	// Drop loses all further packets of the connections that one node has opened to another, and returns their number.
	Drop(ctx context.Context, from, to int) (int, error)

	// OpenPorts returns the local ports of the connections that one node has opened to another, and has not closed. Only they show
	// whether a caller has given up a silent connection.
	OpenPorts(ctx context.Context, from, to int) ([]uint16, error)

	// Reset undoes everything. Call it after the nodes have ended.
	Reset(ctx context.Context) error
}

// Provider is a network that may have a Silencer.
type Provider interface {
	// Silencer returns nil if there is none.
	Silencer() Silencer
}

// Of returns the Silencer of a network, or nil.
func Of(network any) Silencer {
	if p, ok := network.(Provider); ok {
		return p.Silencer()
	}
	return nil
}
