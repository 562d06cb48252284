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
	"time"

	"chaosctl/internal/network/relay"
)

// fakeLab hands the connections to a port of its own to the gate.
type fakeLab struct {
	server  net.Addr
	address string
}

func (l *fakeLab) InterceptClients(ctx context.Context, _ []int, handle func(*net.TCPConn, dialFunc)) (func(context.Context) error, error) {
	port, err := relay.Listen(ctx, netip.MustParseAddrPort("127.0.0.1:0"))
	if err != nil {
		return nil, err
	}
	l.address = port.Addr().String()
	go port.Serve(func(conn *net.TCPConn) {
		handle(conn, func(ctx context.Context) (*net.TCPConn, error) {
			return new(net.Dialer).DialTCP(ctx, "tcp", netip.AddrPort{}, l.server.(*net.TCPAddr).AddrPort())
		})
	})
	return func(context.Context) error { return port.Close() }, nil
}

// openGate returns the address of a gate that sends each call twice, and a function that returns the routes so far, and what it has not seen.
func openGate(t *testing.T, server net.Addr) (address string, routes func() []string) {
	t.Helper()
	lab := &fakeLab{server: server}
	g, err := Open(t.Context(), lab, nil, func(ctx context.Context) Tests {
		<-ctx.Done()
		return Tests{}
	}, strings.Clone)
	if err != nil {
		t.Fatal(err)
	}
	g.Begin(t.Context())
	var mu sync.Mutex
	var seen []string
	var serving sync.WaitGroup
	serving.Go(func() {
		for c, result := g.Next(time.Second); result == nil; c, result = g.Next(time.Second) {
			if c != nil {
				mu.Lock()
				seen = append(seen, c.Route)
				mu.Unlock()
				c.Send(t.Context())
				c.Respond(c.Send(t.Context()))
			}
		}
	})
	t.Cleanup(func() {
		serving.Wait()
		_ = g.Close(t.Context())
	})
	return lab.address, func() []string {
		mu.Lock()
		defer mu.Unlock()
		return append(slices.Clone(seen), g.Unseen()...)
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

func TestRetryHasTheCookiesOfTheFailedAttempt(t *testing.T) {
	attempts := 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if attempts++; attempts == 1 {
			w.Header()["Set-Cookie"] = []string{"session=new; Path=/", "flash=; Max-Age=0"}
		}
		_, _ = io.WriteString(w, r.Header.Get("Cookie"))
	}))
	defer server.Close()
	address, _ := openGate(t, server.Listener.Addr())
	conn, reader := dialGate(t, address)
	_, _ = io.WriteString(conn, "POST /orders HTTP/1.1\r\nHost: a\r\ncookie: theme=dark; session=old; flash=hi\r\nContent-Length: 2\r\n\r\nhi")
	got, err := http.ReadResponse(reader, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer got.Body.Close()
	if body, _ := io.ReadAll(got.Body); string(body) != "theme=dark; session=new" || len(got.Cookies()) != 2 {
		t.Errorf("the retry had %q, and the client gets %q", body, got.Header["Set-Cookie"])
	}
}

func TestGatePassesStreams(t *testing.T) {
	for _, kind := range []string{"text/event-stream", "application/x-ndjson"} {
		goOn := make(chan struct{})
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", kind)
			_, _ = io.WriteString(w, "first\n")
			_ = http.NewResponseController(w).Flush()
			<-goOn
			_, _ = io.WriteString(w, "last\n")
		}))
		t.Cleanup(server.Close)
		address, routes := openGate(t, server.Listener.Addr())
		conn, reader := dialGate(t, address)
		for i := range 2 {
			_, _ = io.WriteString(conn, "GET /events HTTP/1.1\r\nHost: a\r\n\r\n")
			got, err := http.ReadResponse(reader, nil)
			if err != nil {
				t.Fatal(err)
			}
			lines := bufio.NewReader(got.Body)
			first, _ := lines.ReadString('\n')
			if i == 0 {
				close(goOn)
			}
			rest, _ := io.ReadAll(lines)
			_ = got.Body.Close()
			if first+string(rest) != "first\nlast\n" || len(routes()) != i+1 {
				t.Errorf("%s: got %q and %q after the calls %q", kind, first, rest, routes())
			}
		}
	}
}

func TestCallsAreDescribed(t *testing.T) {
	n := newNaming()
	describe := func(line, header, body string) *Call {
		raw := fmt.Sprintf("%s HTTP/1.1\r\nHost: a\r\n%sContent-Length: %d\r\n\r\n%s", line, header, len(body), body)
		request, err := http.ReadRequest(bufio.NewReader(strings.NewReader(raw)))
		if err != nil {
			t.Fatal(err)
		}
		defer n.learn([]byte(raw))
		return n.describe(&exchange{request: request, raw: []byte(raw), body: []byte(body)})
	}
	first := describe("POST /users", "", `{"name": "harriet", "team_id": 3, "token": "a81f3c9e", "age": 30}`)
	other := describe("POST /users", "", `{"name": "harriet", "team_id": 4, "token": "77b2e0d1", "age": 30}`)
	again := describe("POST /users", "", `{"name": "harriet", "team_id": 4, "token": "77b2e0d1", "age": 30}`)
	older := describe("POST /users", "", `{"name": "harriet", "team_id": 4, "token": "77b2e0d1", "age": 31}`)
	if first.Form != other.Form || again.Form == other.Form || older.Form == other.Form || first.HasKey {
		t.Error("only ids and random words may differ within a form")
	}
	named := describe("PUT /users/harriet/mail?notify=yes", "Idempotency-Key: 1\r\n", "to=a%40b")
	if got := fmt.Sprint(named.Route, named.Fields, named.HasKey); got != "PUT /users/*/mail[{users_id harriet} {notify yes} {to a@b}] true" {
		t.Error(got)
	}
	if c := describe("POST /graphql", "", `{"query": "query Offers { offers { id } }"}`); c.Route != "POST /graphql Offers" || !c.IsRead {
		t.Errorf("%s, a read: %v", c.Route, c.IsRead)
	}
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
		if got, _ := reader.ReadString('\n'); got != "GET key\n" {
			t.Errorf("got %q", got)
		}
		if greeting == "" && !strings.Contains(fmt.Sprint(routes()), "without plain HTTP/1") || greeting != "" && len(routes()) > 0 {
			t.Errorf("the gate reports %q", routes())
		}
	}
}
