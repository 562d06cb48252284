package hostprobe

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"

	"chaosctl/cluster/sandbox"
	"chaosctl/internal/stdlib/wait"
)

// The network of a probe has two nodes. Nothing listens on the port, unless the probe does.
const (
	sender   = 0
	receiver = 1
	port     = 9
)

func links() []sandbox.Link { return []sandbox.Link{{From: sender, To: receiver}} }

// networkProbe leaves its rules and its network to the end of the sandbox, because their removal takes longer than the probe.
func networkProbe(use func(context.Context, *sandbox.Network) error, modules string) probe {
	return probe{
		needsSandbox: true,
		remedy:       "check that iptables works; as root run: modprobe -a " + modules,
		use: func(ctx context.Context, _ string) error {
			n, err := sandbox.Build(receiver + 1)
			if err != nil {
				return err
			}
			return use(ctx, n)
		},
	}
}

func dropPackets(ctx context.Context, n *sandbox.Network) error {
	return impair(ctx, n, func() (*sandbox.Impairment, error) { return n.Cut(ctx, links()) })
}

func losePackets(ctx context.Context, n *sandbox.Network) error {
	return impair(ctx, n, func() (*sandbox.Impairment, error) { return n.Lose(ctx, links(), 1) })
}

func delayPackets(ctx context.Context, n *sandbox.Network) error {
	return impair(ctx, n, func() (*sandbox.Impairment, error) { return n.Delay(ctx, links(), time.Millisecond, 0) })
}

func throttle(ctx context.Context, n *sandbox.Network) error {
	const bitsPerSecond = 8000
	return impair(ctx, n, func() (*sandbox.Impairment, error) { return n.Traffic().Throttle(ctx, links(), bitsPerSecond) })
}

func matchPorts(ctx context.Context, n *sandbox.Network) error {
	traffic := n.Traffic(sandbox.PortRange{First: port, Last: port})
	return impair(ctx, n, func() (*sandbox.Impairment, error) { return traffic.Cut(ctx, links()) })
}

// impair sends datagrams until an impairment has counted one, and heals it.
func impair(ctx context.Context, n *sandbox.Network, start func() (*sandbox.Impairment, error)) error {
	impairment, err := start()
	if err != nil {
		return err
	}
	for wait.Sleep(ctx, pollInterval) {
		if err := send(ctx, n, "udp4"); err != nil {
			return fmt.Errorf("send a datagram: %w", err)
		}
		packets, err := impairment.Packets(ctx)
		if err != nil {
			return err
		}
		if packets > 0 {
			return impairment.Heal(ctx)
		}
	}
	return context.Cause(ctx)
}

func redirect(ctx context.Context, n *sandbox.Network) error {
	destinations := make(chan int, 1)
	_, err := n.Intercept(ctx, sender, func(_ *net.TCPConn, to int, _ func(context.Context) (*net.TCPConn, error)) { destinations <- to })
	if err != nil {
		return err
	}
	if _, err := n.Datagrams(ctx); err != nil { // the faults count what they miss
		return err
	}
	if err := send(ctx, n, "tcp4"); err != nil {
		return fmt.Errorf("the rule has no effect: %w", err)
	}
	wait.For(ctx, destinations)
	return context.Cause(ctx)
}

// silence drops a connection, and then discards the socket that its close leaves behind.
func silence(ctx context.Context, n *sandbox.Network) error {
	address := net.JoinHostPort(n.Address(receiver), strconv.Itoa(port))
	var listener net.Listener
	err := n.Do(ctx, receiver, func() (err error) {
		listener, err = new(net.ListenConfig).Listen(ctx, "tcp4", address)
		return err
	})
	if err != nil {
		return err
	}
	defer listener.Close() //nolint:errcheck // the sandbox ends anyway
	var conn net.Conn
	err = n.Do(ctx, sender, func() (err error) {
		conn, err = new(net.Dialer).DialContext(ctx, "tcp4", address)
		return err
	})
	if err != nil {
		return err
	}
	silencer := n.Traffic().Silencer()
	_, err = silencer.Drop(ctx, sender, receiver)
	if err := errors.Join(err, conn.Close()); err != nil {
		return err
	}
	orphans, err := silencer.Discard(ctx, sender)
	if err == nil && orphans == 0 {
		return errors.New("the rule has no effect: a dropped connection has closed")
	}
	return err
}

func send(ctx context.Context, n *sandbox.Network, protocol string) error {
	const size = 1000 // a throttled link cannot carry that at once
	return n.Do(ctx, sender, func() error {
		var dialer net.Dialer
		conn, err := dialer.DialContext(ctx, protocol, net.JoinHostPort(n.Address(receiver), strconv.Itoa(port)))
		if err != nil {
			return err
		}
		_, err = conn.Write(make([]byte, size))
		return errors.Join(err, conn.Close())
	})
}
