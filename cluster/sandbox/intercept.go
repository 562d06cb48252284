package sandbox

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/internal/network/nfqueue"
	"chaosctl/internal/network/redirect"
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
	i := &interception{network: n, node: node, layer: n.nodes[node].interceptions, ports: t.ports, handle: handle, wantsGate: t.isTransparent}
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
	namespace *os.File // of the node
	wantsGate bool
	gate      *synGate // may be nil
}

// start runs in the namespace of the node.
func (i *interception) start() error {
	listener, err := listenLikeNode()
	if err != nil {
		return err
	}
	i.listener = listener
	i.namespace, err = os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return errors.Join(err, listener.Close())
	}
	if i.wantsGate && i.startWithGate() == nil { // a kernel without queues does without the gate
		return nil
	}
	if err := i.network.iptables.load(i.rules("-A")); err != nil {
		return errors.Join(err, listener.Close(), i.namespace.Close())
	}
	return nil
}

func (i *interception) startWithGate() (err error) {
	i.gate, err = openSynGate(uint16(firstGateQueue+i.layer), i.dialOnce)
	if err != nil {
		return err
	}
	err = i.network.iptables.load(i.rules("-A"))
	if err != nil {
		i.gate.close()
		i.gate = nil
	}
	return err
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
	rules := &bytes.Buffer{}
	if i.gate != nil {
		fmt.Fprintf(rules, "*%s\n", rawTable)
		for mark := range i.layer + 1 {
			fmt.Fprintf(rules, "%s OUTPUT %s -m tcp --syn -m mark --mark %d %s --queue-num %d\n", command, match, mark, nfqueue.Target, i.gate.queue.Number)
		}
		rules.WriteString("COMMIT\n")
	}
	rules.WriteString("*nat\n")
	if i.gate != nil {
		fmt.Fprintf(rules, "%s OUTPUT -p tcp -m mark --mark %d -j REDIRECT --to-ports %d\n", command, refusedMark, closedPort)
	}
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
		to, err := redirect.Destination(conn)
		if err != nil { // the connection has ended
			_ = conn.Close()
			continue
		}
		go i.serve(conn, to)
	}
}

// serve lists a connection while it is handled, so that a silencer can end it.
func (i *interception) serve(conn *net.TCPConn, to netip.AddrPort) {
	n := i.network
	peer := int(to.Addr().As4()[3]) - 1
	var prepared atomic.Pointer[net.TCPConn]
	prepared.Store(i.gate.claim(flow{conn.RemoteAddr().(*net.TCPAddr).AddrPort().Port(), to}))
	n.mu.Lock()
	intercepted := n.nodes[i.node].intercepted
	intercepted[conn] = peer
	lockReceiveBuffer(conn, !n.iptables.delaysPackets())
	n.mu.Unlock()
	i.handle(conn, peer, func(ctx context.Context) (*net.TCPConn, error) {
		if server := prepared.Swap(nil); server != nil {
			return server, nil
		}
		return i.dial(ctx, to)
	})
	if unused := prepared.Swap(nil); unused != nil {
		_ = unused.Close()
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(intercepted, conn)
}

// dial connects from the namespace of the node. It tries until it gets an answer or ctx ends.
func (i *interception) dial(ctx context.Context, to netip.AddrPort) (*net.TCPConn, error) {
	return i.inNamespace(func() (*net.TCPConn, error) { return redirect.Dial(ctx, net.Dialer{Control: i.mark}, to) })
}

// dialOnce leaves the repetition of a lost SYN to the kernel, as a node does.
func (i *interception) dialOnce(ctx context.Context, to netip.AddrPort) (*net.TCPConn, error) {
	dialer := &net.Dialer{Control: i.mark}
	return i.inNamespace(func() (*net.TCPConn, error) { return dialer.DialTCP(ctx, "tcp4", netip.AddrPort{}, to) })
}

func (i *interception) inNamespace(connect func() (*net.TCPConn, error)) (conn *net.TCPConn, err error) {
	err = inNetwork(i.namespace, func() (err error) {
		conn, err = connect()
		return err
	})
	return conn, err
}

// mark keeps this interception and earlier ones from redirecting a socket.
func (i *interception) mark(_, _ string, raw syscall.RawConn) (err error) {
	controlErr := raw.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_MARK, i.layer+1) })
	return errors.Join(controlErr, err)
}

func (i *interception) stop(ctx context.Context) error {
	_ = i.listener.Close()
	i.accepting.Wait()
	i.gate.close()
	_ = i.namespace.Close()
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
