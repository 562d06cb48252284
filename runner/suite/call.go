package suite

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"chaosctl/internal/network/reply"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// streamPause is the silence after which a body without a length counts as a stream.
const streamPause = 200 * time.Millisecond

// Call is a request of a test.
type Call struct {
	Exchange

	// Route is its name, such as POST /orders/*/refund.
	Route  string
	IsRead bool
	// HasKey is set if it has an idempotency key, and so promises that it may be sent again.
	HasKey bool
	Fields []Field
	// Form is equal for calls that differ only in ids and random words. A repeat of the very same request has another one.
	Form string
}

// Field is a value in the path, the query or the body of a call. One in a path has the name of the segment before it.
type Field struct{ Name, Value string }

// Exchange sends a call to the application.
type Exchange interface {
	// Send makes one attempt, which has the cookies that earlier ones have got. Two may run at once.
	Send(ctx context.Context) Response
	// Pass is Send for an undisturbed call. If that keeps others waiting, it loses its turn, and the gate responds by itself.
	Pass(ctx context.Context) (_ Response, hasTurn bool)
	// Respond gives the test the response of one attempt.
	Respond(Response)
}

// Response is that to one attempt.
type Response struct {
	Status int // It may be history.NoResponse.
	Shape  reply.Shape

	raw, body []byte
	cookies   []*http.Cookie
	closes    bool
	server    *net.TCPConn
	rest      <-chan piece // It has what follows raw in a stream.
}

// piece is a part of a body, both as it was sent and without its chunks.
type piece struct {
	raw, body []byte
	err       error
}

func none() Response {
	return Response{Status: history.NoResponse, Shape: reply.Shape{Class: history.NoResponse, HasError: true}}
}

// IsServerError is also true if there was no response.
func (r Response) IsServerError() bool {
	return r.Status >= http.StatusInternalServerError || r.Status == history.NoResponse
}

func (r Response) discard() {
	if r.server != nil {
		_ = r.server.Close()
	}
	for r.rest != nil {
		if _, isOpen := <-r.rest; !isOpen {
			return
		}
	}
}

// exchange implements Exchange.
type exchange struct {
	gate      *Gate
	run       *testRun
	dial      dialFunc
	responses chan Response

	request   *http.Request
	raw, body []byte
	route     string
	isRead    bool

	mu       sync.Mutex // It guards attempts.
	attempts []Response
}

// Respond implements Exchange.
func (x *exchange) Respond(got Response) {
	x.run.naming.learn(x.raw, got.body)
	for _, other := range x.attempts {
		if other.server != got.server {
			other.discard()
		}
	}
	x.responses <- got
}

// Send implements Exchange. Each attempt has a new connection, so one that a fault has broken cannot fail the next.
func (x *exchange) Send(ctx context.Context) Response {
	conn, err := x.dial(ctx)
	if err != nil {
		return none()
	}
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	_, _ = conn.Write(x.withNewCookies()) // A server may respond before it has read all.
	got, err := x.readResponse(newCapture(conn))
	if err != nil {
		_ = conn.Close()
		return none()
	}
	context.AfterFunc(x.run.ctx, func() { _ = conn.Close() })
	x.mu.Lock()
	defer x.mu.Unlock()
	x.attempts = append(x.attempts, got)
	return got
}

func (x *exchange) readResponse(server *capture) (Response, error) {
	head, err := http.ReadResponse(server.reader, x.request) //nolint:bodyclose // Its connection is closed.
	for err == nil && head.StatusCode < http.StatusOK && head.StatusCode != http.StatusSwitchingProtocols {
		server.take()
		head, err = http.ReadResponse(server.reader, x.request) //nolint:bodyclose // Its connection is closed.
	}
	if err != nil {
		return Response{}, err
	}
	got := Response{Status: head.StatusCode, cookies: head.Cookies(), closes: head.Close, server: server.conn}
	if got.Status == http.StatusSwitchingProtocols {
		got.raw = server.raw.Bytes()
		return got, nil
	}
	got.raw = server.take()
	got.rest = readPieces(server, head.Body)
	if !strings.HasPrefix(head.Header.Get("Content-Type"), "text/event-stream") {
		err = got.awaitBody(head.ContentLength >= 0)
	}
	if unzipped, err := gzip.NewReader(bytes.NewReader(got.body)); err == nil {
		got.body, _ = io.ReadAll(io.LimitReader(unzipped, maxMessage)) // A part has no shape of its own.
	}
	got.Shape = reply.Of(got.Status, head.Header.Get("Location"), got.body)
	return got, err
}

// readPieces closes its channel at the end of the body, or after an error.
func readPieces(server *capture, body io.Reader) <-chan piece {
	pieces := make(chan piece)
	go func() {
		defer close(pieces)
		defer func() { _ = server.conn.Close() }()
		buffer := make([]byte, server.reader.Size())
		for err := error(nil); err == nil; {
			var n int
			n, err = body.Read(buffer)
			p := piece{raw: server.take(), body: bytes.Clone(buffer[:n])}
			if !errors.Is(err, io.EOF) {
				p.err = err
			}
			pieces <- p
		}
	}()
	return pieces
}

// awaitBody leaves the rest of a stream to its client.
func (r *Response) awaitBody(hasLength bool) error {
	for began := time.Now(); len(r.raw) < maxMessage && (hasLength || time.Since(began) < longestTurn/2); {
		var pause <-chan time.Time
		if !hasLength {
			pause = time.After(streamPause)
		}
		select {
		case p, isOpen := <-r.rest:
			if !isOpen || p.err != nil {
				return p.err
			}
			r.raw = append(r.raw, p.raw...)
			r.body = append(r.body, p.body...)
		case <-pause:
			return nil
		}
	}
	return nil
}

// newCookies returns the latest value of each cookie that an attempt has got.
func (x *exchange) newCookies() (all []*http.Cookie) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, attempt := range x.attempts {
		all = append(withoutCookies(all, attempt.cookies), attempt.cookies...)
	}
	return all
}

func withoutCookies(all, others []*http.Cookie) []*http.Cookie {
	return slices.DeleteFunc(all, func(c *http.Cookie) bool {
		return slices.ContainsFunc(others, func(other *http.Cookie) bool { return other.Name == c.Name })
	})
}

var cookieHeader = regexp.MustCompile(`(?im)^cookie:.*\n`)

// withNewCookies returns the request as a client with a cookie jar would send it now.
func (x *exchange) withNewCookies() []byte {
	set := x.newCookies()
	if len(set) == 0 {
		return x.raw
	}
	var pairs []string
	for pair := range strings.SplitSeq(x.request.Header.Get("Cookie"), ";") {
		name, _, isPair := strings.Cut(strings.TrimSpace(pair), "=")
		if isPair && !slices.ContainsFunc(set, func(c *http.Cookie) bool { return c.Name == name }) {
			pairs = append(pairs, strings.TrimSpace(pair))
		}
	}
	for _, c := range set {
		if isDeleted := c.MaxAge < 0 || !c.Expires.IsZero() && c.Expires.Before(time.Now()); !isDeleted {
			pair, _, _ := strings.Cut(c.Raw, ";")
			pairs = append(pairs, pair)
		}
	}
	end := bytes.Index(x.raw, []byte("\n\r\n")) + 1
	head := cookieHeader.ReplaceAll(x.raw[:end], nil)
	return withHeaders(slices.Concat(head, x.raw[end:]), "Cookie: "+strings.Join(pairs, "; "))
}

// withMissedCookies returns a response with the cookies that only the discarded ones have set.
func (x *exchange) withMissedCookies(got Response) []byte {
	missed := withoutCookies(x.newCookies(), got.cookies)
	return withHeaders(got.raw, each.Map(missed, func(c *http.Cookie) string { return "Set-Cookie: " + c.Raw })...)
}

func withHeaders(message []byte, headers ...string) []byte {
	for _, header := range headers {
		message = bytes.Replace(message, []byte("\n"), []byte("\n"+header+"\r\n"), 1)
	}
	return message
}
