package sandbox

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"chaosctl/internal/stdlib/each"
)

// An interception runs in the namespace of the node that connects, so its kernel acknowledges data that has crossed no link. A client
// with TCP_USER_TIMEOUT would never notice that all its packets are lost. An impairment of the link from node 0 to node 1 therefore also
// has rules at node 0. A cut or a limited rate applies to the client's packets, since two of those in a row act like one. Two delays or
// partial losses would add up, so those apply only to the acknowledgements of the interception.

// interceptedData returns the conditions of iptables for the packets that an interception receives instead of a node.
func (t Traffic) interceptedData(to int) []string {
	match := fmt.Sprintf("-i lo -d 127.0.0.1 -p tcp -m conntrack --ctorigdst %v", address(to+1))
	if t.ports == "" {
		return []string{match}
	}
	return each.Map(strings.Split(t.ports, ","), func(ports string) string { return match + " --ctorigdstport " + ports })
}

// interceptedAcks returns the conditions for the packets without data that an interception sends in the name of a node.
func (t Traffic) interceptedAcks(to int) []string {
	const headersSize = 80 // of IP, and of TCP with all options
	match := fmt.Sprintf("-i lo -s %v -p tcp --tcp-flags SYN,FIN,RST,PSH NONE -m length --length 0:%d", address(to+1), headersSize)
	if t.ports != "" {
		match += " -m multiport --sports " + t.ports
	}
	return []string{match}
}

// listenLikeNode listens on loopback with the segment size of a link. A client sizes its send buffer by that, and would otherwise accept
// 4 MiB before it blocks.
func listenLikeNode() (*net.TCPListener, error) {
	const segmentSize = 1460
	config := net.ListenConfig{Control: func(_, _ string, raw syscall.RawConn) (err error) {
		controlErr := raw.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_MAXSEG, segmentSize) })
		return errors.Join(controlErr, err)
	}}
	config.SetMultipathTCP(false) // its sockets lack the option
	listener, err := config.Listen(context.Background(), "tcp4", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	return listener.(*net.TCPListener), nil
}

// lockReceiveBuffer keeps the buffer of an intercepted connection from growing to some MiB, which would hide a server that reads nothing.
// It must grow while acknowledgements are delayed, or it would limit the rate. Kernels before 5.14 always let it grow.
func lockReceiveBuffer(conn *net.TCPConn, isLocked bool) {
	locks := 0
	if isLocked {
		locks = unix.SOCK_RCVBUF_LOCK
	}
	raw, err := conn.SyscallConn()
	if err != nil {
		return
	}
	_ = raw.Control(func(fd uintptr) { _ = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_BUF_LOCK, locks) })
}

// delaysPackets needs Network.mu.
func (f *firewall) delaysPackets() bool {
	for _, set := range f.sets {
		if set.active && set.delays {
			return true
		}
	}
	return false
}

// linkMatch is a condition of iptables for some packets of a link.
type linkMatch struct {
	Link
	condition string
}

// planSwitches returns the switches for some links, with the conditions of their rules. The senders of some have an interception.
func planSwitches(links, intercepted []Link, e effect, nodes int) []*linkSwitch {
	switches := switchesAtReceivers(links, nodes)
	for _, s := range switches {
		for _, from := range s.in {
			for _, match := range e.matches {
				s.matches = append(s.matches, linkMatch{Link{From: from, To: s.node}, fmt.Sprintf("-s %v %s", address(from+1), match)})
			}
		}
	}
	for _, l := range intercepted {
		i := slices.IndexFunc(switches, func(s *linkSwitch) bool { return s.node == l.From })
		if i < 0 || e.rate > 0 { // a queue tells links apart by their senders, so each of these needs its own
			i = len(switches)
			switches = append(switches, &linkSwitch{node: l.From})
		}
		for _, match := range e.atSender(l.To) {
			switches[i].matches = append(switches[i].matches, linkMatch{l, match})
		}
	}
	return switches
}
