package suite

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"regexp"
	"strings"
	"time"

	"chaosctl/internal/network/protocol"
	"chaosctl/internal/network/relay"
	"chaosctl/metrics/history"
)

const (
	// maxMessage is the size up to which the gate keeps a request or a response. The rest of such a connection passes unseen.
	maxMessage = 32 << 20
	// streamTime is the time for a body, after which the response counts as a stream.
	streamTime = 2 * time.Second
)

// dialFunc connects to the application.
type dialFunc = func(context.Context) (*net.TCPConn, error)

// Interceptor is a lab that can stand between its clients and some nodes.
type Interceptor interface {
	InterceptClients(ctx context.Context, nodes []int, handle func(*net.TCPConn, dialFunc)) (stop func(context.Context) error, _ error)
}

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

// hasClosed reports whether the other side has ended the connection.
func (c *capture) hasClosed() bool {
	_ = c.conn.SetReadDeadline(time.Now().Add(time.Millisecond))
	defer func() { _ = c.conn.SetReadDeadline(time.Time{}) }()
	_, err := c.reader.Peek(1)
	return err != nil && !errors.Is(err, os.ErrDeadlineExceeded)
}

// call is a request of the suite, which can be sent several times.
type call struct {
	route   string
	isRead  bool
	request *http.Request
	raw     []byte
	dial    dialFunc
	client  *capture
	// wasTooSlow is set if the client has given up during the first attempt. The waits of the gate have then not caused that.
	wasTooSlow bool
}

// response is that to one attempt.
type response struct {
	status int // or history.NoResponse
	raw    []byte
	closes bool
	stream *net.TCPConn // the connection on which it goes on; nil if raw is complete
}

func (r response) isError() bool { return r.status >= http.StatusBadRequest || r.isServerError() }

func (r response) isServerError() bool {
	return r.status >= http.StatusInternalServerError || r.status == history.NoResponse
}

// discard ends a response that the client will not get.
func (r response) discard() {
	if r.stream != nil {
		_ = r.stream.Close()
	}
}

// send makes one attempt, on a new connection. A connection that a fault has broken can therefore not fail the next attempt.
func (c *call) send(ctx context.Context) response {
	none := response{status: history.NoResponse}
	conn, err := c.dial(ctx)
	if err != nil {
		return none
	}
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	server := newCapture(conn)
	_, _ = conn.Write(c.raw)                                 // a server may respond before it has read all
	head, err := http.ReadResponse(server.reader, c.request) //nolint:bodyclose // the connection is closed
	for err == nil && head.StatusCode < http.StatusOK && head.StatusCode != http.StatusSwitchingProtocols {
		server.take()
		head, err = http.ReadResponse(server.reader, c.request) //nolint:bodyclose // the connection is closed
	}
	isStream := err == nil && (head.StatusCode == http.StatusSwitchingProtocols || strings.HasPrefix(head.Header.Get("Content-Type"), "text/event-stream"))
	if err == nil && !isStream {
		_ = conn.SetReadDeadline(time.Now().Add(streamTime))
		_, err = io.Copy(io.Discard, head.Body)
		_ = conn.SetReadDeadline(time.Time{})
		isStream = errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, errTooLarge)
	}
	if isStream {
		return response{status: head.StatusCode, raw: server.raw.Bytes(), stream: conn}
	}
	_ = conn.Close()
	if err != nil {
		return none
	}
	return response{status: head.StatusCode, raw: server.take(), closes: head.Close}
}

// serve passes the calls on a connection to a function, and its responses back. Other protocols pass unseen.
func serve(ctx context.Context, conn *net.TCPConn, dial dialFunc, handle func(*call) response) {
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	client := newCapture(conn)
	server, err := dial(ctx)
	if err != nil {
		relay.Reset(conn)
		return
	}
	if !speaksHTTP(client, server) {
		passOn(client, server)
		return
	}
	_ = server.Close()
	for {
		c, err := readCall(client, dial)
		if err != nil {
			if client.raw.Len() > 0 { // the application gets to refuse it
				passOnNew(ctx, client, dial)
			}
			return
		}
		got := handle(c)
		if got.status == history.NoResponse {
			relay.Reset(conn)
			return
		}
		_, err = conn.Write(got.raw)
		if got.stream != nil {
			passOn(client, got.stream)
			return
		}
		if err != nil || got.closes || c.request.Close {
			return
		}
	}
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

func readCall(client *capture, dial dialFunc) (*call, error) {
	request, err := http.ReadRequest(client.reader)
	if err != nil {
		return nil, err
	}
	if strings.EqualFold(request.Header.Get("Expect"), "100-continue") {
		_, _ = io.WriteString(client.conn, "HTTP/1.1 100 Continue\r\n\r\n") // reading the body fails too
	}
	if _, err := io.Copy(io.Discard, request.Body); err != nil {
		return nil, err
	}
	route, isRead := protocol.Route(request.Method, request.RequestURI, nil)
	return &call{route: route, isRead: isRead, request: request, raw: client.take(), dial: dial, client: client}, nil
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
