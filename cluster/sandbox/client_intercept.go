package sandbox

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"

	"chaosctl/internal/network/redirect"
	"chaosctl/internal/network/relay"
	"chaosctl/internal/stdlib/each"
)

// InterceptClients redirects the TCP connections that the clients open to some nodes, also through localhost. The function handle gets
// each of them, and a function that connects to its destination. Stop does not wait for calls of handle.
func (n *Network) InterceptClients(
	ctx context.Context, nodes []int, handle func(conn *net.TCPConn, dial func(context.Context) (*net.TCPConn, error)),
) (stop func(context.Context) error, err error) {
	listener, err := relay.Listen(ctx, netip.AddrPortFrom(loopback(), 0))
	if err != nil {
		return nil, err
	}
	rule := fmt.Sprintf("OUTPUT -p tcp -d %s -m mark --mark 0 -j REDIRECT --to-ports %d",
		strings.Join(each.Map(nodes, n.Address), ","), listener.Addr().(*net.TCPAddr).Port)
	change := func(ctx context.Context, command string) error {
		n.mu.Lock()
		defer n.mu.Unlock()
		if err := n.openFirewall(); err != nil {
			return err
		}
		return n.spawner.run(ctx, noNamespaces(), func() error {
			return n.iptables.load(bytes.NewBufferString(fmt.Sprintf("*nat\n%s %s\nCOMMIT\n", command, rule)))
		})
	}
	if err := change(ctx, "-A"); err != nil {
		return nil, errors.Join(fmt.Errorf("intercept the connections of the clients: %w", err), listener.Close())
	}
	dialer := net.Dialer{Control: new(interception).mark}
	go listener.Serve(func(conn *net.TCPConn) {
		to, err := redirect.Destination(conn)
		if err != nil { // the connection has ended
			_ = conn.Close()
			return
		}
		handle(conn, func(ctx context.Context) (*net.TCPConn, error) {
			return dialer.DialTCP(ctx, "tcp4", netip.AddrPort{}, to)
		})
	})
	return func(ctx context.Context) error { return errors.Join(change(ctx, "-D"), listener.Close()) }, nil
}
