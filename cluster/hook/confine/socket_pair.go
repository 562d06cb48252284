package confine

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/internal/network/mysqllogin"
	"chaosctl/internal/network/relay"
)

// connectedPair returns a socket of a family for a command, and the connection at which its data arrives. The path is that of the
// Unix socket which the command has asked for.
func connectedPair(family int, path string) (theirs int, ours *net.TCPConn, err error) {
	if family != unix.AF_UNIX {
		return tcpPair(family)
	}
	inner, ours, err := tcpPair(unix.AF_INET)
	if err != nil {
		return 0, nil, err
	}
	ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return 0, nil, errors.Join(err, unix.Close(inner), ours.Close())
	}
	client, clientErr := streamOf(ends[1])
	server, serverErr := streamOf(inner)
	if err := errors.Join(clientErr, serverErr); err != nil {
		return 0, nil, errors.Join(err, unix.Close(ends[0]), ours.Close())
	}
	join := relay.Join
	if name := filepath.Base(path); strings.HasPrefix(name, "mysql") || strings.HasPrefix(name, "mariadb") {
		join = mysqllogin.ToTCP().Join
	}
	go join(client, server)
	return ends[0], ours, nil
}

// streamOf takes over a descriptor.
func streamOf(descriptor int) (relay.Stream, error) {
	file := os.NewFile(uintptr(descriptor), "socket")
	defer file.Close()
	conn, err := net.FileConn(file)
	if err != nil {
		return nil, err
	}
	return conn.(relay.Stream), nil
}

// tcpPair listens only for a moment, and accepts no other client.
func tcpPair(family int) (theirs int, ours *net.TCPConn, err error) {
	listener, err := net.ListenTCP("tcp4", net.TCPAddrFromAddrPort(netip.AddrPortFrom(loopback(), 0)))
	if err != nil {
		return 0, nil, err
	}
	defer listener.Close() //nolint:errcheck // it has no data
	theirs, err = unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return 0, nil, err
	}
	// The options that the command has set are lost with its socket. Nearly all drivers set this one.
	_ = unix.SetsockoptInt(theirs, unix.IPPROTO_TCP, unix.TCP_NODELAY, 1)
	ownPort, err := connectTo(theirs, family, listener.Addr().(*net.TCPAddr).AddrPort())
	for err == nil {
		ours, err = listener.AcceptTCP()
		if err == nil && ours.RemoteAddr().(*net.TCPAddr).AddrPort() == netip.AddrPortFrom(loopback(), ownPort) {
			return theirs, ours, nil
		} else if err == nil {
			relay.Reset(ours)
		}
	}
	return 0, nil, errors.Join(err, unix.Close(theirs))
}

// connectTo returns the port from which it has connected. A socket of IPv6 uses the mapped form of the address.
func connectTo(socket, family int, to netip.AddrPort) (port uint16, err error) {
	var target unix.Sockaddr = &unix.SockaddrInet4{Addr: to.Addr().As4(), Port: int(to.Port())}
	if family == unix.AF_INET6 {
		target = &unix.SockaddrInet6{Addr: to.Addr().As16(), Port: int(to.Port())}
		_ = unix.SetsockoptInt(socket, unix.IPPROTO_IPV6, unix.IPV6_V6ONLY, 0) // the connect reports a failure
	}
	if err := unix.Connect(socket, target); err != nil {
		return 0, err
	}
	switch own, err := unix.Getsockname(socket); own := own.(type) {
	case *unix.SockaddrInet4:
		return uint16(own.Port), nil
	case *unix.SockaddrInet6:
		return uint16(own.Port), nil
	default:
		return 0, err
	}
}
