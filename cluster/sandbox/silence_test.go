//go:build integration

package sandbox_test

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"testing"
	"time"

	"chaosctl/cluster/sandbox"
)

const (
	serverPort = "19078"
	// quietTime exceeds the 200 ms after which TCP first repeats a segment.
	quietTime = 300 * time.Millisecond
	// patience bounds the wait for a packet that must arrive.
	patience = 20 * time.Second
)

// twoNodes is a network in which node 0 opens connections to node 1.
type twoNodes struct {
	*sandbox.Network
	t        *testing.T
	listener net.Listener
}

// withAndWithoutProxy runs a test on direct connections, and then on intercepted ones.
func withAndWithoutProxy(t *testing.T, test func(t *testing.T, n twoNodes)) {
	t.Helper()
	inside(t, func(t *testing.T) {
		network := build(t, 2).Network
		t.Run("direct", func(t *testing.T) { test(t, listen(t, network)) })
		t.Run("intercepted", func(t *testing.T) {
			n := listen(t, network)
			stop, err := n.Intercept(t.Context(), 0, relayUntilReset)
			n.must(err)
			defer func() { n.must(stop(t.Context())) }()
			test(t, n)
		})
	})
}

// relayUntilReset resets both sides as soon as one ends.
func relayUntilReset(conn *net.TCPConn, _ int, dial func(context.Context) (*net.TCPConn, error)) {
	defer conn.Close()
	conn.SetLinger(0)
	server, err := dial(context.Background())
	if err != nil {
		return
	}
	server.SetLinger(0)
	var directions sync.WaitGroup
	for _, ends := range [][2]*net.TCPConn{{conn, server}, {server, conn}} {
		directions.Go(func() {
			io.Copy(ends[0], ends[1])
			ends[0].Close()
		})
	}
	directions.Wait()
}

func listen(t *testing.T, network *sandbox.Network) twoNodes {
	t.Helper()
	n := twoNodes{Network: network, t: t}
	n.must(n.Do(t.Context(), 1, func() (err error) {
		n.listener, err = net.Listen("tcp", ":"+serverPort)
		return err
	}))
	t.Cleanup(func() { n.listener.Close() })
	return n
}

func (n twoNodes) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n twoNodes) dial(timeout time.Duration) (conn net.Conn, err error) {
	err = n.Do(n.t.Context(), 0, func() (err error) {
		dialer := net.Dialer{Timeout: timeout, KeepAlive: -1}
		conn, err = dialer.Dial("tcp4", net.JoinHostPort(n.Address(1), serverPort))
		return err
	})
	return conn, err
}

// connect returns the ends of a connection that has carried data.
func (n twoNodes) connect() (client, server net.Conn) {
	n.t.Helper()
	client, err := n.dial(patience)
	n.must(err)
	server, err = n.listener.Accept()
	n.must(err)
	n.t.Cleanup(func() {
		client.Close()
		server.Close()
	})
	n.send(server)
	n.must(receive(client, patience))
	return client, server
}

func (n twoNodes) send(conn net.Conn) {
	n.t.Helper()
	_, err := conn.Write([]byte{0})
	n.must(err)
}

func receive(conn net.Conn, timeout time.Duration) error {
	conn.SetReadDeadline(time.Now().Add(timeout))
	_, err := conn.Read(make([]byte, 1))
	return err
}

func (n twoNodes) wantSilence(conn net.Conn) {
	n.t.Helper()
	if err := receive(conn, quietTime); !errors.Is(err, os.ErrDeadlineExceeded) {
		n.t.Errorf("%v got data or the error %v, want nothing", conn.LocalAddr(), err)
	}
}

func TestDiscardedConnectionIsSilentUntilThePeerSends(t *testing.T) {
	withAndWithoutProxy(t, func(t *testing.T, n twoNodes) {
		client, server := n.connect()
		silencer := n.Traffic().Silencer()
		n.must(silencer.Mute(1))
		n.send(server)
		n.must(server.Close())
		if count, err := silencer.Discard(t.Context(), 1); count != 1 || err != nil {
			t.Fatalf("discarded %d sockets, %v, want 1", count, err)
		}
		_, err := n.dial(quietTime / 10)
		if failure, ok := errors.AsType[net.Error](err); !ok || !failure.Timeout() {
			t.Errorf("a new connection got %v, want no response", err)
		}
		n.must(silencer.Unmute(t.Context(), 1))
		n.wantSilence(client)
		n.send(client)
		if err := receive(client, patience); !errors.Is(err, syscall.ECONNRESET) {
			t.Errorf("got %v after sending, want a reset", err)
		}
		n.connect()
	})
}

func TestDroppedConnectionStaysABlackHole(t *testing.T) {
	withAndWithoutProxy(t, func(t *testing.T, n twoNodes) {
		client, server := n.connect()
		wantDropped := func(traffic sandbox.Traffic, link sandbox.Link, want int) {
			t.Helper()
			if count, err := traffic.Silencer().Drop(t.Context(), link.From, link.To); count != want || err != nil {
				t.Fatalf("dropped %d connections on %v, %v, want %d", count, link, err, want)
			}
		}
		link := sandbox.Link{From: 0, To: 1}
		wantDropped(n.Traffic(), sandbox.Link{From: 1, To: 0}, 0)
		wantDropped(n.Traffic(sandbox.PortRange{First: 80, Last: 80}), link, 0)
		wantDropped(n.Traffic(sandbox.PortRange{First: 80, Last: 80}, sandbox.PortRange{First: 19000, Last: 20000}), link, 1)
		wantDropped(n.Traffic(), link, 0)
		n.connect()
		n.send(client)
		n.send(server)
		n.wantSilence(client)
		n.wantSilence(server)

		n.must(n.Traffic().Silencer().Reset(t.Context()))
		n.must(receive(client, patience))
	})
}
