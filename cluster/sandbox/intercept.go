package sandbox

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"
)

// Intercept redirects the TCP connections that a node opens to other nodes. The function handle gets each of them, the
// node that it leads to, and a function that connects to that node as if the first node did. Connections that exist
// already stay as they are, so call Intercept before the node starts. It needs the program iptables.
//
// A node can be intercepted several times; the connections of one interception then pass through the next. End them in
// reverse order. Stop does not wait for calls of handle.
func (n *Network) Intercept(
	ctx context.Context, node int, handle func(conn *net.TCPConn, to int, dial func(context.Context) (*net.TCPConn, error)),
) (stop func(context.Context) error, err error) {
	return n.Traffic().Intercept(ctx, node, handle)
}

// Intercept is Network.Intercept for the connections to the ports of this traffic.
func (t Traffic) Intercept(
	ctx context.Context, node int, handle func(conn *net.TCPConn, to int, dial func(context.Context) (*net.TCPConn, error)),
) (stop func(context.Context) error, err error) {
	n := t.network
	n.mu.Lock()
	defer n.mu.Unlock()
	if err := n.check(node); err != nil {
		return nil, err
	}
	if err := n.openFirewall(); err != nil {
		return nil, err
	}
	i := &interception{network: n, node: node, layer: n.nodes[node].interceptions, ports: t.ports, handle: handle}
	if err := n.spawner.run(ctx, n.nodes[node].ns, i.start); err != nil {
		return nil, fmt.Errorf("intercept the connections of node %d: %w", node, err)
	}
	n.nodes[node].interceptions++
	i.accepting.Go(i.accept)
	return i.stop, nil
}

type interception struct {
	network   *Network
	node      int
	layer     int    // number of earlier interceptions; the highest mark of the connections that this one redirects
	ports     string // as in Traffic
	handle    func(*net.TCPConn, int, func(context.Context) (*net.TCPConn, error))
	listener  *net.TCPListener
	accepting sync.WaitGroup
}

// start runs in the namespace of the node.
func (i *interception) start() error {
	listener, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return err
	}
	i.listener = listener
	if err := i.network.iptables.load(i.rules("-A")); err != nil {
		return errors.Join(err, listener.Close())
	}
	return nil
}

// rules appends or deletes the rules that redirect connections to other nodes. Those that dial opens have a higher mark. Lower marks
// belong to connections that earlier interceptions skip because of their ports.
func (i *interception) rules(command string) *bytes.Buffer {
	var others []string
	for node := range i.network.nodes {
		if node != i.node {
			others = append(others, i.network.Address(node))
		}
	}
	match := "-p tcp -d " + strings.Join(others, ",")
	if i.ports != "" {
		match += " -m multiport --dports " + i.ports
	}
	rules := bytes.NewBufferString("*nat\n")
	for mark := range i.layer + 1 {
		fmt.Fprintf(rules, "%s OUTPUT %s -m mark --mark %d -j REDIRECT --to-ports %d\n", command, match, mark, i.listener.Addr().(*net.TCPAddr).Port)
	}
	rules.WriteString("COMMIT\n")
	return rules
}

func (i *interception) accept() {
	for {
		conn, err := i.listener.AcceptTCP()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil { // such as too many open files
			<-time.After(time.Millisecond)
			continue
		}
		to, err := originalDestination(conn)
		if err != nil { // the connection has ended
			_ = conn.Close()
			continue
		}
		go i.handle(conn, int(to.Addr().As4()[3])-1, func(ctx context.Context) (*net.TCPConn, error) { return i.dial(ctx, to) })
	}
}

// originalDestination returns the address to which a redirected connection was opened.
func originalDestination(conn *net.TCPConn) (netip.AddrPort, error) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return netip.AddrPort{}, err
	}
	var address *unix.IPv6Mreq // large enough for the sockaddr_in that the kernel returns
	controlErr := raw.Control(func(fd uintptr) {
		address, err = unix.GetsockoptIPv6Mreq(int(fd), unix.SOL_IP, unix.SO_ORIGINAL_DST)
	})
	if err := errors.Join(controlErr, err); err != nil {
		return netip.AddrPort{}, err
	}
	b := address.Multiaddr
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte(b[4:8])), binary.BigEndian.Uint16(b[2:4])), nil
}

// attemptTimeout bounds one attempt to connect. The kernel repeats a lost packet only after a second, and a node would
// then notice late that a partition is over.
const attemptTimeout = 200 * time.Millisecond

// dial connects from the namespace of the node. It tries until it gets an answer or ctx ends.
func (i *interception) dial(ctx context.Context, to netip.AddrPort) (*net.TCPConn, error) {
	type result struct {
		conn net.Conn
		err  error
	}
	done := make(chan result, 1)
	go func() {
		runtime.LockOSThread() // and never unlock it, so that the thread, which stays in the namespace, ends
		if err := i.enterNamespace(); err != nil {
			done <- result{err: err}
			return
		}
		dialer := net.Dialer{Timeout: attemptTimeout, Control: func(_, _ string, raw syscall.RawConn) error {
			var err error
			controlErr := raw.Control(func(fd uintptr) {
				err = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_MARK, i.layer+1)
			})
			return errors.Join(controlErr, err)
		}}
		for {
			conn, err := dialer.DialContext(ctx, "tcp4", to.String())
			if timeout, ok := errors.AsType[net.Error](err); !ok || !timeout.Timeout() || ctx.Err() != nil {
				done <- result{conn, err}
				return
			}
		}
	}()
	r := <-done
	if r.err != nil {
		return nil, r.err
	}
	return r.conn.(*net.TCPConn), nil
}

// enterNamespace moves the thread of the caller to the namespace of the node, unless the network is closed: a connection may still
// be opened then.
func (i *interception) enterNamespace() error {
	i.network.mu.Lock()
	defer i.network.mu.Unlock()
	if i.network.closed {
		return errClosed
	}
	return netns.Set(i.network.nodes[i.node].ns.net)
}

func (i *interception) stop(ctx context.Context) error {
	_ = i.listener.Close()
	i.accepting.Wait()
	i.network.mu.Lock()
	defer i.network.mu.Unlock()
	if i.network.closed {
		return nil
	}
	node := i.network.nodes[i.node]
	node.interceptions--
	err := i.network.spawner.run(ctx, node.ns, func() error { return i.network.iptables.load(i.rules("-D")) })
	if err != nil {
		return fmt.Errorf("end the interception of node %d: %w", i.node, err)
	}
	return nil
}
