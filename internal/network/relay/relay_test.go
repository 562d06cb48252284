package relay_test

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"chaosctl/internal/network/relay"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func serve(t *testing.T, address string, handle func(*net.TCPConn)) relay.Port {
	t.Helper()
	port := must(relay.Listen(t.Context(), netip.MustParseAddrPort(address)))
	var serving sync.WaitGroup
	serving.Go(func() { port.Serve(handle) })
	t.Cleanup(func() {
		port.Close()
		serving.Wait()
	})
	return port
}

func dial(port relay.Port) (*net.TCPConn, error) {
	return net.DialTCP("tcp", nil, port.Addr().(*net.TCPAddr))
}

func TestPortRefusesAndKeepsItsAddress(t *testing.T) {
	echo := serve(t, "127.0.0.1:0", func(conn *net.TCPConn) {
		request := must(io.ReadAll(conn))
		conn.Write(request)
		conn.Close()
	})
	port := serve(t, "127.0.0.1:0", func(conn *net.TCPConn) { relay.Join(conn, must(dial(echo))) })
	for range 2 {
		if err := errors.Join(port.SetOpen(false), port.SetOpen(false)); err != nil {
			t.Fatal(err)
		}
		if _, err := dial(port); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Fatalf("a closed port gives %v", err)
		}
		if err := port.SetOpen(true); err != nil {
			t.Fatal(err)
		}
		conn := must(dial(port))
		conn.Write([]byte("request"))
		conn.CloseWrite()
		if got := must(io.ReadAll(conn)); string(got) != "request" {
			t.Errorf("the response after a half close is %q", got)
		}
		conn.Close()
	}
}

func TestDatagramsReturnToTheirSenders(t *testing.T) {
	listen := func() *net.UDPConn { return must(net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})) }
	dialer := func(to *net.UDPConn) func() (*net.UDPConn, error) {
		return func() (*net.UDPConn, error) { return net.DialUDP("udp4", nil, to.LocalAddr().(*net.UDPAddr)) }
	}
	server := listen()
	defer server.Close()
	socket := listen()
	var passing sync.WaitGroup
	passing.Go(func() { relay.Datagrams(socket, dialer(server)) })
	defer passing.Wait()
	defer socket.Close()

	buffer := make([]byte, 100)
	for _, text := range []string{"first", "second"} {
		client := must(dialer(socket)())
		client.Write([]byte(text))
		size, sender, err := server.ReadFromUDP(buffer)
		if err != nil {
			t.Fatal(err)
		}
		server.WriteToUDP(append([]byte("got "), buffer[:size]...), sender)
		if got := string(buffer[:must(client.Read(buffer))]); got != "got "+text {
			t.Errorf("the sender of %q gets %q", text, got)
		}
		client.Close()
	}
}

func TestPortThatWasClosedTwiceWaitsForRequests(t *testing.T) {
	port := must(relay.Listen(t.Context(), netip.MustParseAddrPort("127.0.0.1:0")))
	defer port.Close()
	if err := errors.Join(port.SetOpen(false), port.SetOpen(false), port.SetOpen(true)); err != nil {
		t.Fatal(err)
	}
	client := must(dial(port))
	defer client.Close()
	server := must(port.AcceptTCP())
	defer server.Close()
	server.SetReadDeadline(time.Now().Add(50 * time.Millisecond))
	if _, err := server.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("a read before the request gives %v", err)
	}
}
