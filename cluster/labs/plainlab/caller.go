package plainlab

import (
	"context"

	"chaosctl/cluster/lab"
)

// WithCaller implements sandboxlab.CallerHost. The caller stays on the network of the host, so nothing needs to be entered.
func (l *plainLab) WithCaller(int) (lab.Lab, func(context.Context, func() error) error, error) {
	n := l.network
	n.relays.activate()
	n.relays.setStaysOpen(true)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.hasCaller = true
	return l, nil, nil
}

// AddressForCaller implements sandboxlab.CallerHost.
func (l *plainLab) AddressForCaller(node int) string { return l.network.relays.own[node].String() }

// HasPacketsInFlight implements sandboxlab.CallerHost. No fault of this lab acts on packets.
func (*plainLab) HasPacketsInFlight(context.Context, int) bool { return false }

// WasReached implements sandboxlab.CallerHost. A refused connection leaves no trace. So until the first contact, the relay of a node that
// has gone down accepts connections, and resets them.
func (l *plainLab) WasReached(context.Context, int) bool {
	n := l.network
	n.findBypasses()
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.isReached
}

func (n *network) noteContact() {
	n.relays.setStaysOpen(false)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.isReached = true
}
