package proxy_test

import (
	"bufio"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/faults/proxy"
	"chaosctl/internal/stdlib/wait"
)

const (
	charge  = "POST /charges/4711?token=hunter2 HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n"
	status  = "GET /status HTTP/1.1\r\nHost: a\r\n\r\n"
	success = "HTTP/1.1 200 OK\r\nContent-Length: 8\r\n\r\naccepted"
)

// provider counts its charges, behind a proxy.
type provider struct {
	*proxy.Proxy
	dial    proxy.Dial
	charges atomic.Int64
}

func newProvider(t *testing.T) *provider {
	p := &provider{}
	p.Proxy, p.dial = relay(t, listen(t, func(c *net.TCPConn) {
		defer c.Close()
		for requests := bufio.NewReader(c); ; {
			r, err := http.ReadRequest(requests)
			if err != nil {
				return
			}
			if r.Method == http.MethodPost {
				p.charges.Add(1)
			}
			io.WriteString(c, success)
		}
	}))
	return p
}

func (p *provider) apply(rule proxy.Rule) *proxy.ActiveRule {
	rule.Links = map[proxy.Link]bool{link: true}
	rule.Request = "POST /charges/*"
	return p.Apply(rule)
}

func (p *provider) send(t *testing.T, requests string) *net.TCPConn {
	c := connect(t, p.dial)
	c.SetDeadline(time.Now().Add(time.Minute))
	io.WriteString(c, requests)
	return c
}

func succeeds(c *net.TCPConn) bool {
	response := make([]byte, len(success))
	io.ReadFull(c, response)
	return string(response) == success
}

func TestOutcomesThatEndAConnection(t *testing.T) {
	for _, c := range []struct {
		rule    proxy.Rule
		charges int64
		ending  string
		err     error
	}{
		{proxy.Rule{Outcome: proxy.RequestLost}, 0, "", syscall.ECONNRESET},
		{proxy.Rule{Outcome: proxy.RequestLost, Closes: true}, 0, "", nil},
		{proxy.Rule{Outcome: proxy.ResponseLost}, 1, "", syscall.ECONNRESET},
		{proxy.Rule{Outcome: proxy.ResponseHalved, Closes: true}, 1, "\r\n\r\nacce", nil},
		{proxy.Rule{Outcome: proxy.RequestFailed, Status: 503}, 0, "injected by chaosctl\n", nil},
		{proxy.Rule{Outcome: proxy.ResponseFailed, Status: 503}, 1, "injected by chaosctl\n", nil},
	} {
		p := newProvider(t)
		c.rule.Count = 1
		rule := p.apply(c.rule)
		if !succeeds(p.send(t, status)) {
			t.Errorf("%s: another request has failed", c.rule.Outcome)
		}
		got, err := io.ReadAll(p.send(t, charge))
		hasEnding := strings.HasSuffix(string(got), c.ending) && (c.ending != "" || len(got) == 0)
		if !hasEnding || !errors.Is(err, c.err) || p.charges.Load() != c.charges {
			t.Errorf("%s: %q, %v, %d charges", c.rule.Outcome, got, err, p.charges.Load())
		}
		<-rule.Done()
		if !succeeds(p.send(t, charge)) {
			t.Errorf("%s: the retry has failed", c.rule.Outcome)
		}
		hits := rule.Result().Hits
		if len(hits) != 1 || hits[0].Request != "POST /charges/*" || !slices.Equal(hits[0].Next, []string{"POST /charges/*"}) {
			t.Errorf("%s: hits %+v", c.rule.Outcome, hits)
		}
	}
}

func TestOthersGoOnDuringAHold(t *testing.T) {
	for outcome, charges := range map[proxy.Outcome]int64{proxy.RequestHeld: 1, proxy.ResponseHeld: 2} {
		p := newProvider(t)
		rule := p.apply(proxy.Rule{Outcome: outcome, Count: 1, Delay: time.Hour})
		pipeline := p.send(t, status+charge)
		<-rule.FirstHit()
		if !succeeds(pipeline) || !succeeds(p.send(t, charge)) || p.charges.Load() != charges || wait.IsClosed(rule.Done()) {
			t.Errorf("%s: %d charges during the hold", outcome, p.charges.Load())
		}
		if err := rule.Remove(t.Context()); err != nil || !succeeds(pipeline) || p.charges.Load() != 2 {
			t.Errorf("%s: %v, and %d charges after the hold", outcome, err, p.charges.Load())
		}
	}
}

func TestRuleHitsEveryNthRequest(t *testing.T) {
	p := newProvider(t)
	p.apply(proxy.Rule{Outcome: proxy.ResponseLost, Nth: 2, Count: 2})
	for i, want := range []bool{true, false, true, false, true, true} {
		if got := succeeds(p.send(t, charge)); got != want {
			t.Errorf("request %d: success is %v", i+1, got)
		}
	}
}

func TestRuleGivesUpWithoutItsRequest(t *testing.T) {
	rule := newProvider(t).apply(proxy.Rule{Outcome: proxy.ResponseLost, Wait: time.Millisecond})
	<-rule.Done()
	if result := rule.Result(); result.Count != 0 || len(result.Links) != 0 {
		t.Errorf("%+v", result)
	}
}

func TestSilenceLetsTheTimeoutsOfTCPExpire(t *testing.T) {
	p := newProvider(t)
	rule := p.apply(proxy.Rule{Outcome: proxy.ResponseSilent, Count: 1})
	c := p.send(t, charge)
	<-rule.FirstHit()
	if err := rule.Remove(t.Context()); err != nil {
		t.Fatal(err)
	}
	raw, _ := c.SyscallConn()
	raw.Control(func(fd uintptr) { unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, 300) })
	io.WriteString(c, status)
	if got, err := io.ReadAll(c); len(got) > 0 || !errors.Is(err, syscall.ETIMEDOUT) || p.charges.Load() != 1 {
		t.Errorf("%q, %v, %d charges", got, err, p.charges.Load())
	}
}

func TestReconnectBringsAHandshakeBack(t *testing.T) {
	p, dial := relay(t, listen(t, (&streamServer{}).serve))
	old := connect(t, dial)
	wantAnswer(t, old, "hello")
	rule := p.Apply(proxy.Rule{Links: map[proxy.Link]bool{link: true}, Request: "exchange 1", Outcome: proxy.ResponseLost, Reconnects: true})
	for _, c := range []*net.TCPConn{old, connect(t, dial)} {
		if answer, err := ask(c, "hello"); err == nil {
			t.Errorf("got %q", answer)
		}
	}
	if result := rule.Result(); result.Count != 1 || result.Reconnects != 1 {
		t.Errorf("%+v", result)
	}
}

func TestLateResponseMeetsTheNextRequestOfItsConnection(t *testing.T) {
	p, dial := relay(t, listen(t, (&streamServer{}).serve))
	rule := p.Apply(proxy.Rule{Links: map[proxy.Link]bool{link: true}, Request: "*", Outcome: proxy.ResponseHeld, Count: 1})
	c := connect(t, dial)
	io.WriteString(c, "first\n")
	<-rule.FirstHit()
	c.SetReadDeadline(time.Now().Add(150 * time.Millisecond))
	if n, _ := c.Read(make([]byte, 1)); n > 0 {
		t.Fatal("the response came before the timeout")
	}
	if answer, err := ask(c, "second"); answer != "ok first" || rule.Result().GaveUp != 1 {
		t.Errorf("%q, %v, %+v", answer, err, rule.Result())
	}
}

func TestRuleCountsEachNameByItself(t *testing.T) {
	p := newProvider(t)
	p.Apply(proxy.Rule{Links: map[proxy.Link]bool{link: true}, Request: "*", Outcome: proxy.ResponseLost, Count: 1, IsPerName: true})
	for _, request := range []string{status, charge} {
		if succeeds(p.send(t, request)) || !succeeds(p.send(t, request)) {
			t.Errorf("%q was not hit exactly once", request)
		}
	}
}

func TestEarlyResponseSurvivesTheRestOfAnUpload(t *testing.T) {
	_, dial := relay(t, listen(t, func(c *net.TCPConn) {
		defer c.Close()
		c.Read(make([]byte, 1))
		io.WriteString(c, success)
	}))
	upload := make([]byte, 3<<20)
	for i := range 40 {
		c := connect(t, dial)
		c.Write(upload)
		if !succeeds(c) {
			t.Fatalf("upload %d got no response", i+1)
		}
	}
}
