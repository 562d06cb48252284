package suite

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"regexp"
	"strings"
	"time"

	"chaosctl/internal/network/relay"
	"chaosctl/metrics/history"
)

// maxMessage is the size up to which the gate keeps a request or a response.
const maxMessage = 32 << 20

// capture keeps the bytes that a parser has read, so that a message goes on exactly as it has come.
type capture struct {
	conn   *net.TCPConn
	raw    bytes.Buffer
	reader *bufio.Reader
}

var errTooLarge = errors.New("the message is too large")

func newCapture(conn *net.TCPConn) *capture {
	c := &capture{conn: conn}
	c.reader = bufio.NewReader(c)
	return c
}

func (c *capture) Read(p []byte) (int, error) {
	if c.raw.Len() > maxMessage {
		return 0, errTooLarge
	}
	n, err := c.conn.Read(p)
	c.raw.Write(p[:n])
	return n, err
}

// take returns the bytes that the parser has used since the last call.
func (c *capture) take() []byte { return bytes.Clone(c.raw.Next(c.raw.Len() - c.reader.Buffered())) }

// serve hands over the calls on a connection, and passes their responses back. Other protocols pass unseen.
func (g *Gate) serve(r *testRun, conn *net.TCPConn, dial dialFunc) {
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(r.ctx, func() { _ = conn.Close() })()
	client := newCapture(conn)
	server, err := dial(r.ctx)
	if err != nil {
		relay.Reset(conn)
		return
	}
	if !speaksHTTP(client, server) {
		if client.raw.Len() > 0 {
			g.noteUnseen(fmt.Sprintf("the connections to port %d without plain HTTP/1, as with TLS or HTTP/2", server.RemoteAddr().(*net.TCPAddr).Port))
		}
		passOn(client, server)
		return
	}
	_ = server.Close()
	for {
		x := &exchange{gate: g, run: r, dial: dial, responses: make(chan Response, 1)}
		if err := x.read(client); err != nil {
			if errors.Is(err, errTooLarge) {
				g.noteUnseen(fmt.Sprintf("a call of over %d MiB, and the later ones on its connection", maxMessage>>20))
			}
			if client.raw.Len() > 0 { // The application gets to refuse it.
				passOnNew(r.ctx, client, dial)
			}
			return
		}
		if !g.deliver(client, x, g.hand(x)) || x.request.Close {
			return
		}
	}
}

// deliver reports whether the connection can take a further call.
func (g *Gate) deliver(client *capture, x *exchange, got Response) bool {
	if got.Status == history.NoResponse {
		relay.Reset(client.conn)
		return false
	}
	_, err := client.conn.Write(x.withMissedCookies(got))
	if got.Status == http.StatusSwitchingProtocols {
		g.noteUnseen("the messages after " + x.route + ", as of a WebSocket")
		passOn(client, got.server)
		return false
	}
	defer got.discard()
	for piece := range got.rest {
		if _, err = client.conn.Write(piece.raw); err != nil || piece.err != nil {
			return false
		}
	}
	return err == nil && !got.closes
}

var requestStart = regexp.MustCompile(`^[A-Z]{3,12} (/|https?://)`)

// speaksHTTP waits for the side that speaks first. The server of MySQL or SMTP does, and a client of TLS or Redis sends no request line.
func speaksHTTP(client *capture, server *net.TCPConn) bool {
	hasGreeted := make(chan struct{})
	go func() {
		defer close(hasGreeted)
		greeting := make([]byte, 1)
		if n, err := server.Read(greeting); n > 0 {
			_, _ = client.conn.Write(greeting) // the next write fails too
		} else if errors.Is(err, os.ErrDeadlineExceeded) {
			return
		}
		_ = client.conn.SetReadDeadline(time.Now())
	}()
	_, _ = client.reader.Peek(1) // without data, it is no HTTP
	_ = server.SetReadDeadline(time.Now())
	<-hasGreeted
	_ = errors.Join(server.SetReadDeadline(time.Time{}), client.conn.SetReadDeadline(time.Time{}))
	return requestStart.Match(client.raw.Bytes())
}

func (x *exchange) read(client *capture) (err error) {
	if x.request, err = http.ReadRequest(client.reader); err != nil {
		return err
	}
	if strings.EqualFold(x.request.Header.Get("Expect"), "100-continue") {
		_, _ = io.WriteString(client.conn, "HTTP/1.1 100 Continue\r\n\r\n") // Reading the body fails too.
	}
	if x.body, err = io.ReadAll(x.request.Body); err == nil {
		x.raw = client.take()
	}
	return err
}

// passOn joins two connections, beginning with the bytes that the gate has read and not sent.
func passOn(client *capture, server *net.TCPConn) {
	_, _ = server.Write(client.raw.Bytes()) // Join meets the same error
	relay.Join(client.conn, server)
}

func passOnNew(ctx context.Context, client *capture, dial dialFunc) {
	if server, err := dial(ctx); err == nil {
		passOn(client, server)
	}
}
