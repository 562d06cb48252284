package up

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os/exec"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"chaosctl/cluster"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/network/redirect"
	"chaosctl/internal/network/relay"
	"chaosctl/runner/tools/up/api"
	"chaosctl/runner/tools/up/callers"
)

// localhost passes connections from the command's loopback interface to the nodes. They start again in the network of the command, so
// faults on its links hit them. Its listeners end with this process.
//
// A test may listen on such a port itself, as a mock on 8080 does beside an application with that port. So chaosctl listens on another port,
// to which a rule of iptables diverts the connections to 8080. It passes them back to the test for as long as that listens. Only on a
// host without iptables does it take the port itself.
type localhost struct {
	caller   *caller
	callers  *callers.Registry
	follower *portFollower
	nodes    []api.Node
}

func loopback() netip.Addr { return netip.AddrFrom4([4]byte{127, 0, 0, 1}) }

func (l localhost) open(ctx context.Context, ports []cluster.SuitePort) error {
	if len(ports) == 0 {
		return nil
	}
	return l.caller.do(func() error {
		_ = l.openAt(ctx, netip.IPv6Loopback(), ports) // the kernel may lack IPv6
		if err := l.openAt(ctx, loopback(), ports); err != nil {
			return fmt.Errorf("open the ports of the nodes on localhost: %w", err)
		}
		return nil
	})
}

// openAt runs in the network of the command.
func (l localhost) openAt(ctx context.Context, host netip.Addr, ports []cluster.SuitePort) error {
	listeners := map[cluster.SuitePort]relay.Port{}
	var rules strings.Builder
	for _, p := range ports {
		if p.IsUDP {
			if err := l.passDatagrams(host, p); err != nil {
				return err
			}
			continue
		}
		listener, err := relay.Listen(ctx, netip.AddrPortFrom(host, 0))
		if err != nil {
			return err
		}
		listeners[p] = listener
		fmt.Fprintf(&rules, "-A OUTPUT -p tcp -d %v --dport %d -m mark --mark 0 -j REDIRECT --to-ports %d\n",
			host, p.Local, listener.Addr().(*net.TCPAddr).Port)
	}
	isDiverted := addNATRules(ctx, host, rules.String())
	for p, listener := range listeners {
		isTaken := func() bool { return isDiverted && l.hasOwnListener(p.Local) }
		if !isDiverted {
			_ = listener.Close()
			direct, err := relay.Listen(ctx, netip.AddrPortFrom(host, uint16(p.Local)))
			if err != nil {
				return err
			}
			listener = direct
		}
		l.follower.add(followedPort{Port: listener, node: p.Node, mustAccept: isTaken})
		go listener.Serve(func(client *net.TCPConn) {
			if isTaken() {
				l.passBack(ctx, client)
			} else {
				l.caller.forward(ctx, client, l.target(p).String(), l.callers, l.callers.Identify(client))
			}
		})
	}
	return nil
}

// addNATRules tries the variants of iptables in the order of the sandbox, and reports whether one works.
func addNATRules(ctx context.Context, host netip.Addr, rules string) bool {
	family := "iptables"
	if host.Is6() {
		family = "ip6tables"
	}
	return slices.ContainsFunc([]string{"", "-legacy", "-nft"}, func(variant string) bool {
		cmd := exec.CommandContext(ctx, family+variant+"-restore", "--noflush")
		cmd.Stdin = strings.NewReader("*nat\n" + rules + "COMMIT\n")
		return cmd.Run() == nil
	})
}

func (l localhost) hasOwnListener(port int) (listens bool) {
	_ = l.caller.do(func() error { // else the node gets the connection
		listens = slices.ContainsFunc(procs.TCPListeners(), func(own procs.Listener) bool {
			host := own.Address.Addr()
			return int(own.Address.Port()) == port && (host.IsUnspecified() || host == loopback() || host == netip.IPv6Loopback())
		})
		return nil
	})
	return listens
}

func (l localhost) target(p cluster.SuitePort) netip.AddrPort {
	host, _ := netip.ParseAddr(l.nodes[p.Node].Host) // the sandbox has chosen it
	return netip.AddrPortFrom(host, uint16(p.Target))
}

// passBack tries both loopback addresses, as the client would have done after a refusal. The mark keeps the rule from diverting it again.
func (l localhost) passBack(ctx context.Context, client *net.TCPConn) {
	dialer := net.Dialer{Control: func(_, _ string, raw syscall.RawConn) (err error) {
		controlErr := raw.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_MARK, 1) })
		return errors.Join(controlErr, err)
	}}
	var server *net.TCPConn
	err := l.caller.do(func() error {
		wanted, err := redirect.Destination(client)
		if err != nil {
			return err
		}
		for _, host := range []netip.Addr{wanted.Addr(), loopback(), netip.IPv6Loopback()} {
			server, err = dialer.DialTCP(ctx, "tcp", netip.AddrPort{}, netip.AddrPortFrom(host, wanted.Port()))
			if err == nil {
				break
			}
		}
		return err
	})
	if err != nil {
		relay.Reset(client)
		return
	}
	relay.Join(client, server)
}

// passDatagrams takes the port itself, as Docker would.
func (l localhost) passDatagrams(host netip.Addr, p cluster.SuitePort) error {
	socket, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(netip.AddrPortFrom(host, uint16(p.Local))))
	if err != nil {
		return err
	}
	go relay.Datagrams(socket, func() (server *net.UDPConn, err error) {
		err = l.caller.do(func() (err error) {
			server, err = net.DialUDP("udp4", nil, net.UDPAddrFromAddrPort(l.target(p)))
			return err
		})
		return server, err
	})
	return nil
}
