package proxy_test

import (
	"bufio"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"chaosctl/faults/proxy"
)

func injectSettings(t *testing.T, p *proxy.Proxy, s proxy.Settings) *proxy.Fault {
	t.Helper()
	s.Links, s.Rand = map[proxy.Link]bool{link: true}, rand.New(rand.NewPCG(1, 2))
	return p.Inject(s)
}

func TestResetConnections(t *testing.T) {
	p, dial := relay(t, listen(t, new(streamServer).serve))
	working := func() *net.TCPConn {
		for {
			conn := connect(t, dial)
			if _, err := ask(conn, "hello"); err == nil {
				return conn
			}
		}
	}
	wantReset := func(what string, conn *net.TCPConn) {
		if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
			t.Errorf("%s: got %v, want a reset", what, err)
		}
	}
	old := working()
	f := injectSettings(t, p, proxy.Settings{Kind: proxy.ResetConnections, Interval: 50 * time.Millisecond})
	wantReset("a connection from before the fault", old)
	wantReset("an idle connection", working())
	busy := working()
	var err error
	for err == nil {
		_, err = ask(busy, "again")
	}
	if facts := heal(t, f); !f.HadEffect() || facts[proxy.ConnectionsReset] < 3 || errors.Is(err, io.EOF) {
		t.Errorf("a busy connection ended with %v, and the facts are %v", err, facts)
	}
	if _, err := ask(connect(t, dial), "healed"); err != nil {
		t.Errorf("after the heal: %v", err)
	}
}

func TestHTTPError(t *testing.T) {
	const requests = 200
	for name, test := range map[string]struct {
		failure     proxy.Failure
		least, most int // failures
	}{
		"a share":        {proxy.Failure{Share: 0.25, Path: "/"}, 30, 70},
		"the first":      {proxy.Failure{Share: 1e-9, Path: "/sync", Method: "POST"}, 1, 1},
		"delivered":      {proxy.Failure{Share: 1, Path: "/", IsDelivered: true}, requests, requests},
		"another path":   {proxy.Failure{Share: 1, Path: "/other"}, 0, 0},
		"another method": {proxy.Failure{Share: 1, Path: "/", Method: "GET"}, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			var delivered atomic.Int64
			p, dial := relay(t, listen(t, func(c *net.TCPConn) {
				defer c.Close()
				for in := bufio.NewReader(c); ; {
					r, err := http.ReadRequest(in)
					if err != nil {
						return
					}
					io.Copy(io.Discard, r.Body)
					delivered.Add(1)
					io.WriteString(c, "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok")
				}
			}))
			transport := &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) }}
			defer transport.CloseIdleConnections()
			post := func() int {
				response, err := (&http.Client{Transport: transport}).Post("http://node/sync/push", "", strings.NewReader(strings.Repeat("x", 10_000)))
				if err != nil {
					t.Fatal(err)
				}
				defer response.Body.Close()
				if _, err := io.ReadAll(response.Body); err != nil {
					t.Fatal(err)
				}
				return response.StatusCode
			}
			test.failure.Status = http.StatusBadGateway
			f := injectSettings(t, p, proxy.Settings{Kind: proxy.HTTPError, Failure: test.failure})
			statuses := map[int]int{}
			for range requests {
				statuses[post()]++
			}
			failed, facts := statuses[http.StatusBadGateway], heal(t, f)
			want := statuses[http.StatusOK]
			if test.failure.IsDelivered {
				want = requests
			}
			if failed < test.least || failed > test.most || failed+statuses[http.StatusOK] != requests || delivered.Load() != int64(want) ||
				facts[proxy.RequestsFailed] != int64(failed) || f.HadEffect() != (failed > 0) {
				t.Errorf("statuses %v, %d requests delivered, facts %v", statuses, delivered.Load(), facts)
			}
			if got := post(); got != http.StatusOK {
				t.Errorf("status %d after the heal", got)
			}
		})
	}
}

func TestHTTPErrorLeavesOtherProtocolsAlone(t *testing.T) {
	p, dial := relay(t, listen(t, new(streamServer).serve))
	conn := connect(t, dial)
	f := injectSettings(t, p, proxy.Settings{Kind: proxy.HTTPError, Failure: proxy.Failure{Status: 503, Share: 1, Path: "/"}})
	if answer, err := ask(conn, "GET key"); answer != "ok GET key" {
		t.Errorf("got %q, %v", answer, err)
	}
	if facts := heal(t, f); f.HadEffect() {
		t.Errorf("the fault claims an effect: %v", facts)
	}
}
