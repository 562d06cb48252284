package up

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strconv"
	"sync"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"chaosctl/internal/sys/each"
)

// hostPorts are the loopback ports at which programs of the host reach the nodes of a sandbox, by node.
type hostPorts []*net.TCPListener

func openHostPorts(ctx context.Context, nodes int, c control) (hostPorts, error) {
	var ports hostPorts
	for node := range nodes {
		listener, err := new(net.ListenConfig).Listen(ctx, "tcp4", "127.0.0.1:0")
		if err != nil {
			ports.close()
			return nil, fmt.Errorf("open a loopback port for node %d: %w", node, err)
		}
		ports = append(ports, listener.(*net.TCPListener))
		go passOn(ports[node], node, c)
	}
	return ports, nil
}

func (p hostPorts) addresses() []string {
	return each.Map(p, func(l *net.TCPListener) string { return l.Addr().String() })
}

func (p hostPorts) close() {
	for _, listener := range p {
		_ = listener.Close()
	}
}

func passOn(listener *net.TCPListener, node int, c control) {
	for {
		conn, err := listener.AcceptTCP()
		if err != nil {
			return
		}
		if isOfThisUser(conn) {
			_ = c.send(relayToNode, node, conn) // the child may have ended
		}
		_ = conn.Close()
	}
}

// isOfThisUser keeps other users of the host out. A database under test may let anyone run programs as its owner.
func isOfThisUser(conn *net.TCPConn) bool {
	// netlink.SocketGet may fail or return another socket, because the kernel adds all bound and unconnected ones to each query.
	v4, _ := netlink.SocketDiagTCP(unix.AF_INET) // without the lists, no user gets in
	v6, _ := netlink.SocketDiagTCP(unix.AF_INET6)
	admitted := []string{"0", strconv.Itoa(os.Geteuid()), os.Getenv("SUDO_UID")}
	return slices.ContainsFunc(slices.Concat(v4, v6), func(s *netlink.Socket) bool {
		from := net.TCPAddr{IP: s.ID.Source, Port: int(s.ID.SourcePort)}
		to := net.TCPAddr{IP: s.ID.Destination, Port: int(s.ID.DestinationPort)}
		isPeer := from.String() == conn.RemoteAddr().String() && to.String() == conn.LocalAddr().String()
		isOpen := s.INode != 0 // a closed socket has no owner, and shows as root's
		return isPeer && isOpen && slices.Contains(admitted, strconv.Itoa(int(s.UID)))
	})
}

// relay runs in the child. It connects from the network of the command, so that faults on its links also hit a browser.
func relay(ctx context.Context, c *caller, file *os.File, address string) {
	accepted, err := net.FileConn(file)
	file.Close()
	if err != nil {
		return
	}
	client := accepted.(*net.TCPConn)
	server, err := c.dial(ctx, address)
	if err != nil {
		reset(client)
		return
	}
	copyTo := func(to, from *net.TCPConn) {
		if _, err := io.Copy(to, from); err != nil {
			reset(to)
			reset(from)
		}
		_ = to.CloseWrite()
	}
	var directions sync.WaitGroup
	directions.Go(func() { copyTo(server, client) })
	directions.Go(func() { copyTo(client, server) })
	directions.Wait()
	_ = client.Close()
	_ = server.Close()
}

func reset(conn *net.TCPConn) {
	_ = conn.SetLinger(0)
	_ = conn.Close()
}
