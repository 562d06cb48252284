package sandbox

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"net"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"chaosctl/internal/linux/procs"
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

// destroySocket removes a socket from the calling thread's namespace. The kernel may send a reset for it. It does not use
// netlink.SocketDestroy, which lacks IPv6.
func destroySocket(s *netlink.Socket) error {
	const anyState, noCookie = math.MaxUint32, math.MaxUint64
	address := func(ip net.IP) []byte {
		if s.Family == unix.AF_INET {
			return append(slices.Clone(ip.To4()), make([]byte, net.IPv6len-net.IPv4len)...)
		}
		return ip.To16()
	}
	message := []byte{s.Family, unix.IPPROTO_TCP, 0, 0} // struct inet_diag_req_v2 of sock_diag(7)
	message = binary.NativeEndian.AppendUint32(message, anyState)
	message = binary.BigEndian.AppendUint16(message, s.ID.SourcePort)
	message = binary.BigEndian.AppendUint16(message, s.ID.DestinationPort)
	message = slices.Concat(message, address(s.ID.Source), address(s.ID.Destination))
	message = binary.NativeEndian.AppendUint32(message, s.ID.Interface)
	message = binary.NativeEndian.AppendUint64(message, noCookie)
	request := nl.NewNetlinkRequest(nl.SOCK_DESTROY, unix.NLM_F_ACK)
	request.AddRawData(message)
	if _, err := request.Execute(unix.NETLINK_INET_DIAG, 0); err != nil && !errors.Is(err, unix.ENOENT) {
		return fmt.Errorf("destroy the socket from port %d to port %d of %v: %w", s.ID.SourcePort, s.ID.DestinationPort, s.ID.Destination, err)
	}
	return nil
}

// Clear frees the ports of a node whose cluster has ended, so that the next one starts as on a new host. It kills the processes that
// commands have left there, and destroys the sockets that no process holds, such as those in TIME_WAIT. A kernel without
// CONFIG_INET_DIAG_DESTROY keeps those sockets.
func (n *Network) Clear(node int) error {
	const killTimeout = 5 * time.Second
	if _, err := procs.KillAll(killTimeout, func(pid int) bool { return procs.NetworkOf(pid) == n.nodes[node].inode }); err != nil {
		return fmt.Errorf("end the processes that are left at node %d: %w", node, err)
	}
	return n.Do(context.Background(), node, func() error {
		sockets, _ := tcpSockets()
		for _, s := range sockets {
			if s.INode == 0 {
				_ = destroySocket(s) // a server that cannot bind its port reports that itself
			}
		}
		return nil
	})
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
