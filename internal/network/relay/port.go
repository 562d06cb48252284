// Package relay lets a server be reached at a further address. Faults are the job of package proxy.
package relay

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"time"

	"golang.org/x/sys/unix"
)

// Port is a TCP listener that can refuse connections while its server is down, and keeps its address meanwhile.
type Port struct{ *net.TCPListener }

// Listen opens a port. The kernel chooses its number if that is 0.
func Listen(ctx context.Context, address netip.AddrPort) (Port, error) {
	if address.Port() == 0 {
		return listenAtFreePort(ctx, address)
	}
	config := net.ListenConfig{KeepAlive: -1}
	config.SetMultipathTCP(false) // its sockets cannot listen again
	listener, err := config.Listen(ctx, "tcp", address.String())
	if err != nil {
		return Port{}, err
	}
	return Port{listener.(*net.TCPListener)}, nil
}

// listenAtFreePort binds twice, because a socket that stops listening keeps only a port that it has asked for by number.
func listenAtFreePort(ctx context.Context, address netip.AddrPort) (Port, error) {
	for {
		trial, err := new(net.ListenConfig).Listen(ctx, "tcp", address.String())
		if err != nil {
			return Port{}, err
		}
		free := trial.Addr().(*net.TCPAddr).AddrPort()
		_ = trial.Close()
		port, err := Listen(ctx, free)
		if !errors.Is(err, unix.EADDRINUSE) {
			return port, err
		}
	}
}

// SetOpen makes the port accept or refuse new connections, also in other processes that have its socket.
func (p Port) SetOpen(isOpen bool) error {
	raw, err := p.SyscallConn()
	if err != nil {
		return err
	}
	controlErr := raw.Control(func(fd uintptr) {
		if isOpen {
			err = unix.Listen(int(fd), unix.SOMAXCONN)
			return
		}
		var listens int
		listens, err = unix.GetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_ACCEPTCONN)
		if listens != 0 { // after a second shutdown, new connections would read EOF before their request
			err = unix.Shutdown(int(fd), unix.SHUT_RD)
		}
	})
	return errors.Join(controlErr, err)
}

// Serve calls a function for each connection, in a goroutine of its own. It returns once the port is closed.
func (p Port) Serve(handle func(*net.TCPConn)) {
	const retryInterval = 5 * time.Millisecond // the kernel does not announce that a socket listens again
	for {
		conn, err := p.AcceptTCP()
		switch {
		case errors.Is(err, net.ErrClosed):
			return
		case err != nil:
			<-time.After(retryInterval)
		default:
			go handle(conn)
		}
	}
}
