package sandboxlab

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/sandbox"
	"chaosctl/internal/network/keyring"
	"chaosctl/internal/stdlib/each"
)

// network is a lab.Network.
type network struct {
	*sandbox.Network
	traffic sandbox.Traffic // that it affects
	keyring *keyring.Keyring
}

func (n network) Cut(ctx context.Context, links []lab.Link) (lab.Impairment, error) {
	return impairment(n.traffic.Cut(ctx, sandboxLinks(links)))
}

func (n network) Lose(ctx context.Context, links []lab.Link, probability float64) (lab.Impairment, error) {
	return impairment(n.traffic.Lose(ctx, sandboxLinks(links), probability))
}

func (n network) Delay(ctx context.Context, links []lab.Link, delay, jitter time.Duration) (lab.Impairment, error) {
	return impairment(n.traffic.Delay(ctx, sandboxLinks(links), delay, jitter))
}

func (n network) Intercept(ctx context.Context, node int, handle func(*net.TCPConn, int, func(context.Context) (*net.TCPConn, error))) (
	stop func(context.Context) error, err error,
) {
	return n.traffic.Intercept(ctx, node, handle)
}

// Transparent returns the network for the proxy of the built-in faults.
func (n network) Transparent() lab.Network {
	n.traffic = n.traffic.Transparent()
	return n
}

// Datagrams implements lab.DatagramCounter.
func (n network) Datagrams(ctx context.Context) (map[lab.Link]uint64, error) {
	counts, err := n.Network.Datagrams(ctx)
	converted := make(map[lab.Link]uint64, len(counts))
	for l, count := range counts {
		converted[lab.Link(l)] = count
	}
	return converted, err
}

func sandboxLinks(links []lab.Link) []sandbox.Link {
	return each.Map(links, func(l lab.Link) sandbox.Link { return sandbox.Link(l) })
}

func impairment(i *sandbox.Impairment, err error) (lab.Impairment, error) {
	if err != nil {
		return nil, err // not a typed nil in the interface
	}
	return i, nil
}

// probeTimeout is how long a datagram may take to another node. The kernel delivers it before the call to send it returns.
const probeTimeout = 30 * time.Millisecond

// Reaches implements lab.Lab. It sends a datagram, because TCP needs both directions.
func (l sandboxLab) Reaches(ctx context.Context, link lab.Link) (bool, error) {
	var conns [2]*net.UDPConn
	for i, node := range []int{link.From, link.To} {
		err := l.network.Do(ctx, node, func() (err error) {
			conns[i], err = net.ListenUDP("udp4", &net.UDPAddr{IP: net.ParseIP(l.Address(node))})
			return err
		})
		if err != nil {
			return false, fmt.Errorf("open a socket at node %d: %w", node, err)
		}
		defer conns[i].Close() //nolint:errcheck,gocritic // both sockets are needed until the end
	}
	if _, err := conns[0].WriteTo([]byte{0}, conns[1].LocalAddr()); err != nil {
		return false, nil //nolint:nilerr // a user's fault has changed the firewall or the routes of the sender
	}
	if err := conns[1].SetReadDeadline(time.Now().Add(probeTimeout)); err != nil {
		return false, err
	}
	_, err := conns[1].Read(make([]byte, 1))
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return false, nil
	}
	return err == nil, err
}
