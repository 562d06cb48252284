// Package redirect passes on the TCP connections that iptables has redirected, in a sandbox or on a host.
package redirect

import (
	"context"
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"time"

	"golang.org/x/sys/unix"
)

// Destination returns the address to which a redirected connection was opened.
func Destination(conn *net.TCPConn) (netip.AddrPort, error) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return netip.AddrPort{}, err
	}
	level, isV4 := unix.SOL_IPV6, conn.LocalAddr().(*net.TCPAddr).IP.To4() != nil
	if isV4 {
		level = unix.SOL_IP
	}
	var answer *unix.IPv6MTUInfo // it begins with a socket address of either family
	controlErr := raw.Control(func(fd uintptr) { answer, err = unix.GetsockoptIPv6MTUInfo(int(fd), level, unix.SO_ORIGINAL_DST) })
	if err := errors.Join(controlErr, err); err != nil {
		return netip.AddrPort{}, err
	}
	address := netip.AddrFrom16(answer.Addr.Addr)
	if isV4 {
		address = netip.AddrFrom4([4]byte(binary.NativeEndian.AppendUint32(nil, answer.Addr.Flowinfo)))
	}
	return netip.AddrPortFrom(address, binary.BigEndian.Uint16(binary.NativeEndian.AppendUint16(nil, answer.Addr.Port))), nil
}

// attemptTimeout bounds one attempt to connect. The kernel repeats a lost packet only after a second, and a node would then notice late
// that a partition is over.
const attemptTimeout = 200 * time.Millisecond

// Dial tries to connect until it gets an answer or ctx ends. The time for an attempt grows up to the Timeout of the dialer, for a peer
// that is far away. The socket belongs to the namespace and the group of the calling thread.
func Dial(ctx context.Context, dialer net.Dialer, to netip.AddrPort) (*net.TCPConn, error) {
	longest := max(dialer.Timeout, attemptTimeout)
	for dialer.Timeout = attemptTimeout; ; dialer.Timeout = min(dialer.Timeout*11/10, longest) {
		conn, err := dialer.DialContext(ctx, "tcp", to.String())
		if err == nil {
			return conn.(*net.TCPConn), nil
		}
		if failure, ok := errors.AsType[net.Error](err); !ok || !failure.Timeout() || ctx.Err() != nil {
			return nil, err
		}
	}
}
