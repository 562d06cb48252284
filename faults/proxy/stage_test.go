package proxy_test

import (
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"chaosctl/faults/proxy"
)

func TestRuleSeesARequestBehindABodyThatAFaultAwaits(t *testing.T) {
	for _, kind := range []proxy.Kind{proxy.DuplicateRequests, proxy.Reorder} {
		record, server := httpServer(t)
		p, dial := relay(t, server)
		f := inject(t, p, kind, 0)
		rule := hitOnce(p, "POST /charges/*", proxy.RequestLost)
		c := connect(t, dial)
		c.SetDeadline(time.Now().Add(time.Minute))
		io.WriteString(c, "PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 100000\r\n\r\n"+strings.Repeat("x", 100_000)+charge)
		io.ReadAll(c)
		heal(t, f)
		if rule.Result().Count != 1 || strings.Contains(strings.Join(record.received(), ""), "POST") {
			t.Errorf("kind %d: the request has passed: %+v", kind, rule.Result())
		}
	}
}

func TestRuleHitsTheFirstResponseOfALongPipeline(t *testing.T) {
	pipeline := charge + strings.Repeat(status, 3000)
	p, dial := relay(t, listen(t, func(c *net.TCPConn) {
		defer c.Close()
		io.CopyN(io.Discard, c, int64(len(pipeline)))
		io.WriteString(c, success)
	}))
	hitOnce(p, "POST *", proxy.ResponseLost)
	c := connect(t, dial)
	io.WriteString(c, pipeline)
	if succeeds(c) {
		t.Error("the response has passed")
	}
}

func TestServerThatReadsNothingBlocksItsClient(t *testing.T) {
	_, dial := relay(t, listen(t, func(c *net.TCPConn) {
		defer c.Close()
		<-t.Context().Done()
	}))
	c := connect(t, dial)
	c.SetWriteBuffer(64 << 10)
	c.SetWriteDeadline(time.Now().Add(200 * time.Millisecond))
	if accepted, _ := c.Write(make([]byte, 16<<20)); accepted > 2<<20 {
		t.Errorf("the proxy has accepted %d bytes", accepted)
	}
}
