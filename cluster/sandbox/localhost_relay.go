package sandbox

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/internal/linux/procs"
	"chaosctl/internal/network/relay"
)

// timeoutsDelay is the age at which a connection gets the timeouts of its client. Most have ended by then, and keep-alive needs a second.
const timeoutsDelay = 300 * time.Millisecond

// localhost passes the connections to some ports of one network's loopback interface on to the nodes.
type localhost struct {
	ports     []LocalPort
	trace     Trace
	namespace *os.File
	gate      *synGate    // may be nil
	sockets   []io.Closer // that it listens on
	holders   procs.HolderFinder

	ctx    context.Context //nolint:containedctx // it ends with the ports
	cancel func()
}

func loopback() netip.Addr { return netip.AddrFrom4([4]byte{127, 0, 0, 1}) }

func (p LocalPort) target() netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte(address(p.Node+1))), uint16(p.Target))
}

func (l *localhost) serve(client *net.TCPConn, wanted netip.AddrPort) {
	from := client.RemoteAddr().(*net.TCPAddr).AddrPort()
	server := l.gate.claim(flow{from.Port(), wanted})
	var err error
	if server == nil {
		server, err = l.dialForGate(l.ctx, wanted)
	}
	if errors.Is(err, errOwnPort) {
		server, err = l.dialBack(wanted)
	}
	if err != nil {
		relay.Reset(client)
		return
	}
	defer l.trace(client, server)()
	defer time.AfterFunc(timeoutsDelay, func() { l.copyTimeouts(from, wanted, server) }).Stop()
	relay.Join(client, server)
}

// dialForGate connects to the node behind a port, without a mark. It returns errOwnPort if a process listens on that port itself.
func (l *localhost) dialForGate(ctx context.Context, wanted netip.AddrPort) (server *net.TCPConn, err error) {
	i := slices.IndexFunc(l.ports, func(p LocalPort) bool { return !p.IsUDP && p.Local == int(wanted.Port()) })
	if i < 0 { // a rule of earlier ports
		return nil, errOwnPort
	}
	err = inNetwork(l.namespace, func() (err error) {
		if hasOwnListener(wanted.Port()) {
			return errOwnPort
		}
		dialer := net.Dialer{KeepAlive: -1} // its probes would find a dead peer for a client that sends none
		server, err = dialer.DialTCP(ctx, "tcp4", netip.AddrPort{}, l.ports[i].target())
		return err
	})
	return server, err
}

// hasOwnListener looks at the network of the calling thread. Without iptables, chaosctl has the port, which does not count.
func hasOwnListener(port uint16) bool {
	found := slices.DeleteFunc(procs.TCPListeners(), func(own procs.Listener) bool {
		host := own.Address.Addr()
		return own.Address.Port() != port || !host.IsUnspecified() && host != loopback() && host != netip.IPv6Loopback()
	})
	return len(found) > len(procs.Holders(found, func(pid int) bool { return pid == os.Getpid() }))
}

// dialBack stands in for a missing gate. It tries both loopback addresses, as the client would have done after a refusal.
func (l *localhost) dialBack(wanted netip.AddrPort) (server *net.TCPConn, err error) {
	dialer := net.Dialer{Control: func(_, _ string, raw syscall.RawConn) (err error) {
		controlErr := raw.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_MARK, ownPortMark) })
		return errors.Join(controlErr, err)
	}}
	err = inNetwork(l.namespace, func() (err error) {
		for _, host := range []netip.Addr{wanted.Addr(), loopback(), netip.IPv6Loopback()} {
			server, err = dialer.DialTCP(l.ctx, "tcp", netip.AddrPort{}, netip.AddrPortFrom(host, wanted.Port()))
			if err == nil {
				break
			}
		}
		return err
	})
	return server, err
}

// copyTimeouts lets the connection to a node notice a dead peer exactly if its client would. The local kernel responds to the client's
// own keep-alive probes, so a correct application would otherwise wait for ever after a power cut.
func (l *localhost) copyTimeouts(from, wanted netip.AddrPort, server *net.TCPConn) {
	_ = inNetwork(l.namespace, func() error { // a client that cannot be found has closed its connection
		socket, isOpen := procs.FindConnection(from, wanted)
		if !isOpen {
			return nil
		}
		network := procs.NetworkOf(unix.Gettid())
		pid, isFound := l.holders.Find(socket, func(pid int) bool { return pid != os.Getpid() && procs.NetworkOf(pid) == network })
		if !isFound {
			return nil
		}
		return procs.CopyTimeouts(pid, socket, server)
	})
}

// passDatagrams takes the port itself, as Docker would.
func (l *localhost) passDatagrams(host netip.Addr, p LocalPort) error {
	socket, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(netip.AddrPortFrom(host, uint16(p.Local))))
	if err != nil {
		return err
	}
	l.sockets = append(l.sockets, socket)
	go relay.Datagrams(socket, func() (server *net.UDPConn, err error) {
		err = inNetwork(l.namespace, func() (err error) {
			server, err = net.DialUDP("udp4", nil, net.UDPAddrFromAddrPort(p.target()))
			return err
		})
		return server, err
	})
	return nil
}
