package relay

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"sync"
)

// Stream is a connection of TCP or of a Unix socket.
type Stream interface {
	net.Conn
	CloseWrite() error
}

// Join copies data in both directions until both have ended, and closes the connections. An error of one resets the other.
func Join(client, server Stream) {
	copyTo := func(to, from Stream) {
		// Without the wrappers, Go would hold a pipe for splice(2), and so two more descriptors for each idle direction.
		if _, err := io.Copy(struct{ io.Writer }{to}, struct{ io.Reader }{from}); err != nil {
			Reset(to)
			Reset(from)
		}
		_ = to.CloseWrite()
	}
	var directions sync.WaitGroup
	directions.Go(func() { copyTo(server, client) })
	directions.Go(func() { copyTo(client, server) })
	directions.Wait()
	_ = client.Close()
	_ = server.Close()
}

// Reset closes a connection so that the other side gets an error.
func Reset(conn net.Conn) {
	if tcp, ok := conn.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0)
	}
	_ = conn.Close()
}

// Pair returns both ends of a new connection on loopback.
func Pair(ctx context.Context) (near, far *net.TCPConn, err error) {
	listener, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return nil, nil, err
	}
	defer listener.Close() //nolint:errcheck // the connections outlast it
	near, err = new(net.Dialer).DialTCP(ctx, "tcp4", netip.AddrPort{}, listener.Addr().(*net.TCPAddr).AddrPort())
	if err != nil {
		return nil, nil, err
	}
	for {
		far, err = listener.AcceptTCP()
		if err != nil {
			return nil, nil, errors.Join(err, near.Close())
		}
		if far.RemoteAddr().String() == near.LocalAddr().String() {
			return near, far, nil
		}
		Reset(far) // of another program
	}
}
