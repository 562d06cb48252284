package agent

import (
	"context"
	"net"
	"net/netip"
	"time"

	"chaosctl/cluster/hosts/agent/wire"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/network/netspace"
)

const (
	opNetwork wire.Op[[]ProcessID, Network] = "network"
	opDialIn  wire.Op[dialingIn, int]       = "dial in"
)

// Network is the network namespace of a container.
type Network struct {
	Reach
	ID      string    // empty for that of the host
	Process ProcessID // one that is in it
}

type dialingIn struct {
	Process ProcessID
	To      netip.AddrPort
}

// NetworkOf returns the network of the processes of a container. In that of the host, only their own listeners count.
func (a *Agent) NetworkOf(ctx context.Context, ids []ProcessID) (Network, error) {
	return call(ctx, a, opNetwork, ids)
}

// DialIn opens a connection within the network of a process.
func (a *Agent) DialIn(ctx context.Context, id ProcessID, to netip.AddrPort) (Socket, error) {
	number, err := call(ctx, a, opDialIn, dialingIn{id, to})
	return Socket{a, number}, err
}

// inNetworkOf runs a function in the network namespace of a process.
func inNetworkOf(id ProcessID, do func(netspace.Namespace) error) error {
	space, err := netspace.Of(id)
	if err != nil {
		return err
	}
	defer space.Close()
	return space.Do(func() error { return do(space) })
}

// localDialTimeout ends the wait for a frozen server whose backlog is full.
const localDialTimeout = 30 * time.Second

func (s *server) handleContainers(h wire.Handlers) {
	opNetwork.Handle(h, func(_ context.Context, ids []ProcessID) (n Network, err error) {
		err = inNetworkOf(ids[0], func(space netspace.Namespace) error {
			if n = (Network{Reach{addresses(), procs.Listeners()}, space.ID, ids[0]}); space.ID == "" {
				n.Listeners = procs.ListenersOf(procs.PIDsOf(ids))
			}
			return nil
		})
		return n, err
	})
	opDialIn.Handle(h, func(ctx context.Context, d dialingIn) (number int, err error) {
		err = inNetworkOf(d.Process, func(netspace.Namespace) error {
			conn, err := (&net.Dialer{Timeout: localDialTimeout}).DialContext(ctx, "tcp", d.To.String()) // one address needs no other goroutine
			if err == nil {
				number = s.addSocket(conn)
			}
			return err
		})
		return number, err
	})
}
