package sandbox

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"chaosctl/internal/network/nfqueue"
	"chaosctl/internal/network/relay"
)

// Clients stands for the network of the clients in the place of a node.
const Clients = -1

const (
	localhostChain = baseChain + "-LOCALHOST"
	localhostQueue = firstGateQueue - 1
)

// LocalPort is a port of localhost that leads to a node.
type LocalPort struct {
	Local  int // on localhost
	Node   int
	Target int // at the node
	IsUDP  bool
}

// Trace learns for which client a connection to a node was opened, before its first data.
type Trace func(client, opened *net.TCPConn) (forget func())

// OpenLocalhost leads some ports of 127.0.0.1 and ::1, at a node or at the Clients, to nodes. Each connection starts again in that
// network, so faults hit it like a direct one. The ports last until a call with other ones, or until Close.
//
// A process there may listen on such a port itself, as a mock on 8080 does beside an application with that port. So chaosctl listens on
// another port, to which a rule of iptables diverts the connections to 8080. A synGate lets through only those that the node accepts.
// A kernel without queues does without the gate. Only on a host without iptables does chaosctl take the port itself.
func (n *Network) OpenLocalhost(ctx context.Context, at int, ports []LocalPort, trace Trace) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	earlier := n.localhosts[at]
	if earlier == nil && len(ports) == 0 || earlier != nil && slices.Equal(earlier.ports, ports) {
		return nil
	}
	place := noNamespaces()
	if at != Clients {
		if err := n.check(at); err != nil {
			return err
		}
		place = n.nodes[at].ns
	}
	earlier.close()
	l := &localhost{ports: ports, trace: trace}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	n.localhosts[at] = l
	if err := n.spawner.run(ctx, place, func() error { return n.startLocalhost(l, earlier != nil) }); err != nil {
		l.close()
		delete(n.localhosts, at)
		return fmt.Errorf("open the ports of the nodes on localhost: %w", err)
	}
	return nil
}

// startLocalhost runs in the network of the ports; mu is held.
func (n *Network) startLocalhost(l *localhost, hasChains bool) (err error) {
	l.namespace, err = os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return err
	}
	l.gate, _ = openSynGate(localhostQueue, l.dialForGate) // the kernel may lack queues
	if err := n.openFamily(l, loopback(), hasChains); err != nil {
		return err
	}
	_ = n.openFamily(l, netip.IPv6Loopback(), hasChains) // or IPv6
	return nil
}

func (n *Network) openFamily(l *localhost, host netip.Addr, hasChains bool) error {
	listeners := map[LocalPort]relay.Port{}
	for _, p := range l.ports {
		if p.IsUDP {
			if err := l.passDatagrams(host, p); err != nil {
				return err
			}
			continue
		}
		listener, err := relay.Listen(l.ctx, netip.AddrPortFrom(host, 0))
		if err != nil {
			return err
		}
		l.sockets = append(l.sockets, listener)
		listeners[p] = listener
	}
	var diverting, gating strings.Builder
	for p, listener := range listeners {
		match := fmt.Sprintf("-A %s -p tcp -d %v --dport %d -m mark --mark 0", localhostChain, host, p.Local)
		fmt.Fprintf(&diverting, "%s -j REDIRECT --to-ports %d\n", match, listener.Addr().(*net.TCPAddr).Port)
		fmt.Fprintf(&gating, "%s -m tcp --syn %s --queue-num %d\n", match, nfqueue.Target, localhostQueue)
	}
	nat := localhostTable("nat", diverting.String(), hasChains)
	isDiverted := l.gate != nil && n.loadFor(host, nat+localhostTable(rawTable, gating.String(), hasChains)) == nil || n.loadFor(host, nat) == nil
	for p, listener := range listeners {
		if !isDiverted {
			direct, err := relay.Listen(l.ctx, netip.AddrPortFrom(host, uint16(p.Local)))
			if err != nil {
				return err
			}
			l.sockets = append(l.sockets, direct)
			listener = direct
		}
		go listener.Serve(func(client *net.TCPConn) { l.serve(client, netip.AddrPortFrom(host, uint16(p.Local))) })
	}
	return nil
}

// localhostTable replaces the rules of localhostChain in a table.
func localhostTable(table, rules string, hasChain bool) string {
	if !hasChain {
		rules += fmt.Sprintf("-A OUTPUT -o lo -j %s\n", localhostChain)
	}
	return fmt.Sprintf("*%s\n:%s - [0:0]\n%sCOMMIT\n", table, localhostChain, rules)
}

// loadFor adds rules for the family of an address, in the namespace of the calling thread; mu is held.
func (n *Network) loadFor(host netip.Addr, rules string) error {
	if err := n.openFirewall(); err != nil {
		return err
	}
	if host.Is4() {
		return n.iptables.load(bytes.NewBufferString(rules))
	}
	dir, program := filepath.Split(n.iptables.restorePath)
	return backend{restorePath: dir + strings.Replace(program, "iptables", "ip6tables", 1)}.restore(rules)
}

// close does not wait for the connections. The localhost may be nil.
func (l *localhost) close() {
	if l == nil {
		return
	}
	l.cancel()
	l.gate.close()
	for _, socket := range append(l.sockets, io.Closer(l.namespace)) {
		_ = socket.Close() // it has no data
	}
}
