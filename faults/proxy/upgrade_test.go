package proxy_test

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"testing"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"chaosctl/faults/proxy"
)

func TestHTTPErrorFollowsAnUpgrade(t *testing.T) {
	const switching = "HTTP/1.1 101 Switching Protocols\r\n\r\n"
	p, dial := relay(t, listen(t, func(c *net.TCPConn) {
		http.ReadRequest(bufio.NewReader(c))
		io.WriteString(c, switching)
		frames := http2.NewFramer(c, c)
		frames.WriteSettings()
		frames.WriteHeaders(http2.HeadersFrameParam{StreamID: 1, BlockFragment: []byte{0x88}, EndStream: true, EndHeaders: true})
		io.Copy(io.Discard, c)
	}))
	p.Apply(proxy.Rule{Links: map[proxy.Link]bool{link: true}, Request: "POST /charges", Outcome: proxy.ResponseFailed, Status: 503})
	c := connect(t, dial)
	io.WriteString(c, "POST /charges HTTP/1.1\r\nHost: a\r\nUpgrade: h2c\r\n\r\n")
	received := bufio.NewReader(c)
	if head, err := received.Peek(len(switching)); string(head) != switching {
		t.Fatalf("got %q, %v", head, err)
	}
	received.Discard(len(switching))
	frames := http2.NewFramer(c, received)
	frames.ReadMetaHeaders = hpack.NewDecoder(4096, nil)
	frames.ReadFrame() // the settings
	frame, err := frames.ReadFrame()
	if headers, ok := frame.(*http2.MetaHeadersFrame); !ok || headers.PseudoValue("status") != "503" || !headers.StreamEnded() {
		t.Errorf("got %v, %v", frame, err)
	}
}
