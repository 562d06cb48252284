package suite

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"

	"chaosctl/internal/network/relay"
)

// openGate returns the address of a gate that sends each call twice, and a function that returns the routes so far.
func openGate(t *testing.T, server net.Addr) (address string, routes func() []string) {
	t.Helper()
	port, err := relay.Listen(t.Context(), netip.MustParseAddrPort("127.0.0.1:0"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = port.Close() })
	dial := func(ctx context.Context) (*net.TCPConn, error) {
		return new(net.Dialer).DialTCP(ctx, "tcp", netip.AddrPort{}, server.(*net.TCPAddr).AddrPort())
	}
	var mu sync.Mutex
	var seen []string
	go port.Serve(func(conn *net.TCPConn) {
		serve(t.Context(), conn, dial, func(c *call) response {
			mu.Lock()
			defer mu.Unlock()
			seen = append(seen, c.route)
			c.send(t.Context()).discard()
			return c.send(t.Context())
		})
	})
	return port.Addr().String(), func() []string {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(seen)
	}
}

func dialGate(t *testing.T, address string) (net.Conn, *bufio.Reader) {
	t.Helper()
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn, bufio.NewReader(conn)
}

func TestGateRepeatsCallsAsTheyCame(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		_, _ = fmt.Fprintf(w, "%s|%s", r.Header.Get("User-Agent"), body)
	}))
	defer server.Close()
	address, routes := openGate(t, server.Listener.Addr())
	conn, reader := dialGate(t, address)
	_, _ = io.WriteString(conn, "POST /orders/17?a=b HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nhi\r\n0\r\n\r\n"+
		"PUT /users HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 3\r\n\r\nann")
	for _, want := range []string{"200 |hi", "100 ", "200 |ann"} {
		got, err := http.ReadResponse(reader, nil)
		if err != nil {
			t.Fatal(err)
		}
		body, _ := io.ReadAll(got.Body)
		_ = got.Body.Close()
		if text := fmt.Sprint(got.StatusCode, " ", string(body)); text != want {
			t.Errorf("got %q, want %q", text, want)
		}
	}
	if got := routes(); !slices.Equal(got, []string{"POST /orders/*", "PUT /users"}) {
		t.Errorf("routes: %q", got)
	}
}

func TestGatePassesAStreamOfEvents(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/event-stream")
		_, _ = io.WriteString(w, "data: first\n")
		_ = http.NewResponseController(w).Flush()
		<-r.Context().Done()
	}))
	defer server.Close()
	address, _ := openGate(t, server.Listener.Addr())
	conn, reader := dialGate(t, address)
	_, _ = io.WriteString(conn, "GET /events HTTP/1.1\r\nHost: a\r\n\r\n")
	for line := ""; !strings.Contains(line, "data: first"); {
		var err error
		if line, err = reader.ReadString('\n'); err != nil {
			t.Fatal(err)
		}
	}
	_ = conn.Close()
}

func TestGatePassesOtherProtocols(t *testing.T) {
	for _, greeting := range []string{"", "220 mail\n"} {
		echo, err := relay.Listen(t.Context(), netip.MustParseAddrPort("127.0.0.1:0"))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = echo.Close() })
		go echo.Serve(func(conn *net.TCPConn) {
			defer conn.Close()
			_, _ = io.Copy(conn, io.MultiReader(strings.NewReader(greeting), conn))
		})
		address, routes := openGate(t, echo.Addr())
		conn, reader := dialGate(t, address)
		if greeting != "" {
			if got, _ := reader.ReadString('\n'); got != greeting {
				t.Errorf("the greeting is %q", got)
			}
		}
		_, _ = io.WriteString(conn, "GET key\n")
		if got, _ := reader.ReadString('\n'); got != "GET key\n" || len(routes()) > 0 {
			t.Errorf("got %q, and the routes %q", got, routes())
		}
	}
}
