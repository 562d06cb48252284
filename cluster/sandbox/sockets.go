package sandbox

import (
	"errors"
	"fmt"
	"net"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// tcpSockets lists the TCP sockets of the calling thread's namespace. IPv6 sockets count, because they also carry IPv4.
func tcpSockets() ([]*netlink.Socket, error) {
	v4, err := netlink.SocketDiagTCP(unix.AF_INET)
	if err != nil {
		return nil, fmt.Errorf("list TCP sockets: %w", err)
	}
	v6, err := netlink.SocketDiagTCP(unix.AF_INET6)
	if err != nil {
		return nil, fmt.Errorf("list TCP sockets of IPv6: %w", err)
	}
	return append(v4, v6...), nil
}

// isConnected reports whether a socket has a peer, and has not completed its own close. It may still send or receive data then.
func isConnected(s *netlink.Socket) bool {
	idle := []uint8{netlink.TCP_LISTEN, netlink.TCP_SYN_SENT, netlink.TCP_SYN_RECV, netlink.TCP_TIME_WAIT, netlink.TCP_CLOSE}
	isClosedOrphan := s.State == netlink.TCP_FIN_WAIT2 && s.INode == 0
	return !slices.Contains(idle, s.State) && !isClosedOrphan
}

// destroySocket removes a socket from the calling thread's namespace. The kernel may send a reset for it.
func destroySocket(s *netlink.Socket) error {
	local := &net.TCPAddr{IP: s.ID.Source, Port: int(s.ID.SourcePort)}
	remote := &net.TCPAddr{IP: s.ID.Destination, Port: int(s.ID.DestinationPort)}
	if err := netlink.SocketDestroy(local, remote); err != nil && !errors.Is(err, unix.ENOENT) {
		return fmt.Errorf("destroy the socket from %v to %v: %w", local, remote, err)
	}
	return nil
}

// portPair identifies a TCP connection between two nodes.
type portPair struct{ client, server uint16 }

// outgoing returns the connections that were opened to an address. Accepted ones have the port of a listener.
func outgoing(sockets []*netlink.Socket, to net.IP) []portPair {
	isListening := map[uint16]bool{}
	for _, s := range sockets {
		if s.State == netlink.TCP_LISTEN && !s.ID.Source.IsLoopback() {
			isListening[s.ID.SourcePort] = true
		}
	}
	var pairs []portPair
	for _, s := range sockets {
		if isConnected(s) && s.ID.Destination.Equal(to) && !isListening[s.ID.SourcePort] {
			pairs = append(pairs, portPair{client: s.ID.SourcePort, server: s.ID.DestinationPort})
		}
	}
	return pairs
}

// countAccepted returns how many of some connections from an address are among the sockets of their server.
func countAccepted(sockets []*netlink.Socket, from net.IP, pairs []portPair) int {
	count := 0
	for _, s := range sockets {
		pair := portPair{client: s.ID.DestinationPort, server: s.ID.SourcePort}
		if isConnected(s) && s.ID.Destination.Equal(from) && slices.Contains(pairs, pair) {
			count++
		}
	}
	return count
}
