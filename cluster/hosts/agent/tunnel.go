package agent

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"runtime"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/hosts/agent/wire"
	"chaosctl/internal/network/redirect"
)

const (
	opListen wire.Op[netip.Addr, socketInfo]  = "listen"
	opAccept wire.Op[int, socketInfo]         = "accept"
	opDial   wire.Op[dialing, int]            = "dial"
	opRead   wire.Op[int, []byte]             = "read"
	opWrite  wire.Op[socketData, wire.None]   = "write"
	opClose  wire.Op[socketEnding, wire.None] = "close"
)

// Socket is a TCP listener or connection of an agent. The end of the context of a call that waits closes it.
type Socket struct {
	agent  *Agent
	number int
}

type socketInfo struct {
	Number  int
	Address netip.AddrPort
}

type dialing struct {
	To    netip.AddrPort
	Group uint32
}

type socketData struct {
	Number int
	Data   []byte
}

type socketEnding struct {
	Number int
	Reset  bool
}

// Listen opens a listener on a loopback address for a Rule with Redirect, and returns its port.
func (a *Agent) Listen(ctx context.Context, loopback netip.Addr) (Socket, uint16, error) {
	info, err := call(ctx, a, opListen, loopback)
	return Socket{a, info.Number}, info.Address.Port(), err
}

// Accept returns a redirected connection, and the address to which it was opened.
func (s Socket) Accept(ctx context.Context) (Socket, netip.AddrPort, error) {
	info, err := call(ctx, s.agent, opAccept, s.number)
	return Socket{s.agent, info.Number}, info.Address, err
}

// Dial tries to connect until it gets an answer or ctx ends. Unless the group is 0, flows with that group select the connection.
func (a *Agent) Dial(ctx context.Context, to netip.AddrPort, group uint32) (Socket, error) {
	number, err := call(ctx, a, opDial, dialing{to, group})
	return Socket{a, number}, err
}

// Read waits for data. It returns none at the end.
func (s Socket) Read(ctx context.Context) ([]byte, error) {
	return call(ctx, s.agent, opRead, s.number)
}

// Write sends data. Without data, it sends the end.
func (s Socket) Write(ctx context.Context, data []byte) error {
	return do(ctx, s.agent, opWrite, socketData{s.number, data})
}

// Close closes the socket. A reset gives the other side an error, and nothing that is not delivered yet.
func (s Socket) Close(reset bool) {
	_ = do(context.Background(), s.agent, opClose, socketEnding{s.number, reset}) // it also ends with the session
}

// readSize is the number of bytes that one Read returns at most.
const readSize = 16 << 10

func (s *server) addSocket(socket io.Closer) int {
	number := int(s.numbers.Add(1))
	s.sockets.Store(number, socket)
	return number
}

// onSocket calls a function with a socket, which the end of ctx closes.
func onSocket[S io.Closer](ctx context.Context, s *server, number int, do func(S) error) error {
	stored, _ := s.sockets.Load(number)
	socket, ok := stored.(S)
	if !ok {
		return net.ErrClosed
	}
	defer context.AfterFunc(ctx, func() { _ = socket.Close() })()
	return do(socket)
}

func (s *server) handleSockets(h wire.Handlers) {
	opListen.Handle(h, func(_ context.Context, loopback netip.Addr) (socketInfo, error) {
		listener, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(netip.AddrPortFrom(loopback, 0)))
		if err != nil {
			return socketInfo{}, err
		}
		return socketInfo{s.addSocket(listener), listener.Addr().(*net.TCPAddr).AddrPort()}, nil
	})
	opAccept.Handle(h, s.accept)
	opDial.Handle(h, s.dial)
	opRead.Handle(h, func(ctx context.Context, number int) (data []byte, err error) {
		err = onSocket(ctx, s, number, func(conn *net.TCPConn) error {
			data = make([]byte, readSize)
			n, err := conn.Read(data)
			if data = data[:n]; errors.Is(err, io.EOF) {
				return nil
			}
			return err
		})
		return data, err
	})
	opWrite.Handle(h, func(ctx context.Context, d socketData) (wire.None, error) {
		return wire.None{}, onSocket(ctx, s, d.Number, func(conn *net.TCPConn) error {
			if len(d.Data) == 0 {
				return conn.CloseWrite()
			}
			_, err := conn.Write(d.Data)
			return err
		})
	})
	opClose.Handle(h, func(ctx context.Context, e socketEnding) (wire.None, error) {
		defer s.sockets.Delete(e.Number)
		return wire.None{}, onSocket(ctx, s, e.Number, func(socket io.Closer) error {
			if conn, ok := socket.(*net.TCPConn); ok && e.Reset {
				_ = conn.SetLinger(0) // it may be closed
			}
			return socket.Close()
		})
	})
}

func (s *server) accept(ctx context.Context, number int) (info socketInfo, err error) {
	err = onSocket(ctx, s, number, func(listener *net.TCPListener) error {
		for {
			conn, err := listener.AcceptTCP()
			if err != nil {
				return err
			}
			if to, err := redirect.Destination(conn); err == nil && to != listener.Addr().(*net.TCPAddr).AddrPort() {
				info = socketInfo{s.addSocket(conn), to}
				return nil
			}
			_ = conn.Close() // it has ended, or was not redirected
		}
	})
	return info, err
}

func (s *server) dial(ctx context.Context, d dialing) (int, error) {
	if d.Group != 0 { // a socket gets the file-system group of its thread
		runtime.LockOSThread() // and never unlock it, so that the thread ends with the call
		if err := unix.Setfsgid(int(d.Group)); err != nil {
			return 0, err
		}
	}
	conn, err := redirect.Dial(ctx, net.Dialer{Timeout: time.Second}, d.To)
	if err != nil {
		return 0, err
	}
	return s.addSocket(conn), nil
}

// Relay passes on data, ends and resets in both directions, until both have ended or ctx has.
func (s Socket) Relay(ctx context.Context, conn *net.TCPConn) {
	reset := sync.OnceFunc(func() {
		_ = conn.SetLinger(0)
		_ = conn.Close()
		s.Close(true)
	})
	defer context.AfterFunc(ctx, reset)()
	ctx = context.WithoutCancel(ctx) // only reset closes the socket
	var up sync.WaitGroup
	up.Go(func() {
		for {
			data, err := s.Read(ctx)
			if err == nil && len(data) == 0 {
				_ = conn.CloseWrite() // the other direction notices an error
				return
			}
			if err == nil {
				_, err = conn.Write(data)
			}
			if err != nil {
				reset()
				return
			}
		}
	})
	for buffer, n, err := make([]byte, 64<<10), 1, error(nil); n > 0; {
		if n, err = conn.Read(buffer); err != nil && !errors.Is(err, io.EOF) || s.Write(ctx, buffer[:n]) != nil {
			reset()
			break
		}
	}
	up.Wait()
	_ = conn.Close()
	s.Close(false)
}
