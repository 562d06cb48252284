package up

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"

	"chaosctl/internal/network/owner"
	"chaosctl/internal/network/relay"
	"chaosctl/internal/stdlib/each"
)

// hostPorts are the loopback ports at which programs of the host reach the nodes of a sandbox, by node. That of the API may follow.
type hostPorts []relay.Port

func openHostPorts(ctx context.Context, count int, c control) (hostPorts, error) {
	var ports hostPorts
	for number := range count {
		port, err := relay.Listen(ctx, netip.AddrPortFrom(loopback(), 0))
		if err != nil {
			ports.close()
			return nil, fmt.Errorf("open a loopback port for the cluster: %w", err)
		}
		ports = append(ports, port)
		go port.Serve(func(conn *net.TCPConn) {
			if owner.Admits(conn) {
				_ = c.send(relayToNode, number, conn) // the child may have ended
			}
			_ = conn.Close()
		})
	}
	return ports, nil
}

func (p hostPorts) addresses() []string {
	return each.Map(p, func(port relay.Port) string { return port.Addr().String() })
}

// share lets the child decide when the ports refuse connections.
func (p hostPorts) share(c control) error {
	for number, port := range p {
		if err := c.send(followPort, number, port.TCPListener); err != nil {
			return fmt.Errorf("pass a loopback port to the sandbox: %w", err)
		}
	}
	return nil
}

func (p hostPorts) close() {
	for _, port := range p {
		_ = port.Close()
	}
}

// relayFromHost runs in the child. It connects from the network of the command, so that faults on its links also hit a browser.
func relayFromHost(ctx context.Context, c *caller, file *os.File, address string) {
	client, err := net.FileConn(file)
	file.Close()
	if err != nil {
		return
	}
	server, err := c.dial(ctx, address)
	if err != nil {
		relay.Reset(client)
		return
	}
	relay.Join(client.(*net.TCPConn), server)
}

// sharedPort runs in the child, and closes its argument.
func sharedPort(file *os.File) (relay.Port, error) {
	defer file.Close()
	listener, err := net.FileListener(file)
	if err != nil {
		return relay.Port{}, err
	}
	return relay.Port{TCPListener: listener.(*net.TCPListener)}, nil
}
