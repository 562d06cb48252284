// Package httpclient sends every request once, and finds out whether the server may have seen it.
package httpclient

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/url"
	"strings"
	"time"

	"chaosctl/internal/input/bounded"
	"chaosctl/internal/network/throttle"
)

// connectTimeout bounds one attempt to connect, which takes microseconds on a working host.
const connectTimeout = 2 * time.Second

// Client sends requests to http and https URLs over connections of its own. Unlike net/http, it never repeats a change, and the goroutine
// that sends one also reads the answer. It follows no redirects and is safe for concurrent use.
type Client struct {
	idle  pool
	large chan struct{} // has an element for each large answer that is being read
}

// Only a few answers of more than largeAnswer bytes are read at a time, or each node of a cluster might take the memory of a whole
// limit. It is more than one, so that a node that stalls does not hold up the others.
const (
	largeAnswer  = bounded.MaxAnswer + 1
	largeAnswers = 2
)

// New returns a client.
func New() *Client { return &Client{large: make(chan struct{}, largeAnswers)} }

// CloseIdle closes the connections that are not in use.
func (c *Client) CloseIdle() { c.idle.closeAll() }

// Request is an HTTP request.
type Request struct {
	Method, URL string
	Header      map[string]string
	Body        []byte
	Sent        func() // called at most once, when the last byte was sent; may be nil
	MaxAnswer   int64  // the number of bytes of the answer that are read
	// IsRead has the request sent again if the server closes an idle connection just then. Otherwise it is sent once.
	IsRead bool
	// TLS returns the settings of a new connection to an https URL. Without it, such URLs are refused.
	TLS func() (*tls.Config, error)
	// Stream, unless it is nil, reads the body of a response with a status of 2xx while it arrives. Do returns its error.
	Stream func(code int, header http.Header, body io.Reader) error
}

// Answer is the answer to a request. Without one, it says whether the server may have seen the request.
type Answer struct {
	Code   int    // 0 if there was no answer
	Body   []byte // at most Request.MaxAnswer bytes
	Unseen bool   // the server has not seen the request and never will

	Header http.Header // nil if there was no answer
}

// Do sends a request. An error with a Code means that only a part of the answer arrived.
func (c *Client) Do(ctx context.Context, r Request) (Answer, error) {
	request, err := http.NewRequestWithContext(ctx, r.Method, r.URL, bytes.NewReader(r.Body))
	if err != nil {
		return Answer{Unseen: true}, err
	}
	if request.URL.Scheme != "http" && (request.URL.Scheme != "https" || r.TLS == nil) {
		return Answer{Unseen: true}, fmt.Errorf("%s: the scheme must be http", r.URL)
	}
	for name, value := range r.Header {
		request.Header.Set(name, value)
	}
	if host := strings.TrimSpace(request.Header.Get("Host")); host != "" { // net/http ignores it among the headers
		if parsed, err := url.Parse("//" + host); err != nil || parsed.Host != host {
			return Answer{Unseen: true}, fmt.Errorf("the header Host is %.100q: it must be a host name, with or without a port", host)
		}
		request.Host = host
	}
	var text bytes.Buffer
	if err := request.Write(&text); err != nil {
		return Answer{Unseen: true}, err
	}
	conn, sent, err := c.send(ctx, request.URL, r.TLS, text.Bytes())
	if sent == 0 {
		return Answer{Unseen: true}, withCause(ctx, err)
	}
	if err == nil && r.Sent != nil {
		r.Sent()
	}
	// A server may answer before it has read everything.
	answer, isDone, readErr := conn.read(request, func(response *http.Response) ([]byte, error) {
		if r.Stream != nil && response.StatusCode < http.StatusMultipleChoices {
			return nil, r.Stream(response.StatusCode, response.Header, response.Body)
		}
		return c.readBody(ctx, response.Body, r.MaxAnswer)
	})
	if conn.release() && isDone && err == nil {
		c.idle.put(request.URL.Host, conn)
	} else {
		conn.Close()
	}
	if answer.Code == 0 {
		if r.IsRead && conn.wasIdle && ctx.Err() == nil {
			r.Sent = nil
			return c.Do(ctx, r)
		}
		readErr = errors.Join(err, readErr)
	}
	return answer, withCause(ctx, readErr)
}

// send writes a request to a connection that ctx interrupts. It uses another one only if the kernel took no byte, because the
// server had just closed an idle connection.
func (c *Client) send(ctx context.Context, to *url.URL, config func() (*tls.Config, error), request []byte) (conn *conn, sent int, err error) {
	for {
		if conn, err = c.idle.get(ctx, to, config); err != nil {
			return nil, 0, err
		}
		conn.interruptWith(ctx)
		if sent, err = conn.Write(request); sent > 0 {
			return conn, sent, err
		}
		conn.release()
		conn.Close()
		if !conn.wasIdle || ctx.Err() != nil {
			return nil, 0, err
		}
	}
}

// withCause adds the reason why ctx ended to the error that this caused.
func withCause(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); err != nil && cause != nil && !errors.Is(err, cause) {
		return fmt.Errorf("%w: %w", cause, err)
	}
	return err
}

// read reads the answer to a request. It reports whether the connection is ready for another one.
func (c *conn) read(request *http.Request, readBody func(*http.Response) ([]byte, error)) (answer Answer, isDone bool, err error) {
	response, err := c.readHeader(request)
	if err != nil {
		return Answer{}, false, err
	}
	defer response.Body.Close()
	throttle.Observe(request.Context(), response.StatusCode, response.Header)
	defer func() {
		if !isDone {
			c.Close() // first, because closing the body would read an endless answer to its end
		}
	}()
	body, err := readBody(response)
	if err == nil && !response.Close {
		_, end := response.Body.Read(make([]byte, 1))
		isDone = errors.Is(end, io.EOF)
	}
	return Answer{Code: response.StatusCode, Body: body, Header: response.Header}, isDone, err
}

func (c *Client) readBody(ctx context.Context, body io.Reader, limit int64) ([]byte, error) {
	first, err := io.ReadAll(io.LimitReader(body, min(limit, largeAnswer)))
	if err != nil || len(first) < largeAnswer || limit == largeAnswer {
		return first, err
	}
	if c.large != nil { // it is nil in the zero Client
		select {
		case c.large <- struct{}{}:
			defer func() { <-c.large }()
		case <-ctx.Done():
			return first, ctx.Err()
		}
	}
	return io.ReadAll(io.MultiReader(bytes.NewReader(first), io.LimitReader(body, limit-largeAnswer)))
}

// maxHeader bounds the bytes before the body of an answer.
const maxHeader = 1 << 20

// readHeader skips interim answers, such as 100 Continue.
func (c *conn) readHeader(request *http.Request) (*http.Response, error) {
	c.limited.N = maxHeader
	defer func() { c.limited.N = math.MaxInt64 }()
	for {
		response, err := http.ReadResponse(c.reader, request)
		if err != nil && c.limited.N == 0 {
			return nil, &bounded.LimitError{What: "the header of the response", Limit: maxHeader}
		}
		if err != nil || response.StatusCode >= http.StatusOK {
			return response, err
		}
	}
}
