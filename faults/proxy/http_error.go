package proxy

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"chaosctl/internal/network/protocol"
)

// Failure says which requests HTTPError affects, and how.
type Failure struct {
	Status      int
	Share       float64 // of the matching requests, from 0 to 1
	Method      string  // empty for all
	Path        string  // a prefix
	IsDelivered bool    // the server gets the request, and the error replaces its answer
}

func (f Failure) matches(r protocol.RequestLine) bool {
	return r.Method != "" && (f.Method == "" || f.Method == r.Method) && strings.HasPrefix(r.Target, f.Path)
}

// httpFailer is the effect of HTTPError.
type httpFailer struct {
	passive
	*Fault
	hasChosen bool // guarded by Proxy.mu
}

// start resets the streams that began with a matching request. Nodes that keep such a stream would otherwise send no
// request during the fault. The lock of the proxy is held.
func (f *httpFailer) start() {
	for c := range f.proxy.conns {
		if f.covers(c) && f.Failure.matches(c.tracker.upgrade()) && !c.isReset {
			c.reset()
			f.facts[ConnectionsReset]++
		}
	}
}

func (f *httpFailer) aimsAt(m mark, d direction) bool {
	if d == toClient {
		return m.failedBy == f.Fault
	}
	return f.Failure.matches(m.Line) && (f.Failure.IsDelivered || !m.isPipelined)
}

func (f *httpFailer) onRequest(c *conn, next chunk) error {
	isChosen := f.choose(next.head())
	if isChosen && !f.Failure.IsDelivered {
		f.fail(c, next.head().request)
	}
	return nil
}

// choose reports whether a request fails. The first matching one always does, so that a short fault has an effect.
func (f *httpFailer) choose(m *mark) bool {
	f.proxy.mu.Lock()
	defer f.proxy.mu.Unlock()
	if m == nil || !f.aimsAt(*m, toServer) {
		return false
	}
	if f.Rand.Float64() >= f.Failure.Share && f.hasChosen {
		f.facts[requestsSpared]++
		return false
	}
	f.hasChosen = true
	m.failedBy = f.Fault
	return true
}

func (f *httpFailer) onResponse(c *conn, next chunk) error {
	m := next.head()
	f.proxy.mu.Lock()
	isChosen := m != nil && f.aimsAt(*m, toClient)
	f.proxy.mu.Unlock()
	if !isChosen {
		return nil
	}
	if !m.IsRead { // replicas keep endless downloads open, whose errors must come within a short fault
		_, unfinished := f.complete(c, next, longestCompletion, discard)
		if unfinished != "" {
			f.count(RequestsUnfinished)
		}
	}
	f.fail(c, m.request)
	return nil
}

func (f *httpFailer) fail(c *conn, q *request) {
	c.detach()
	_ = c.server.CloseWrite()
	if sendHTTPError(c, q, f.Failure.Status) == nil {
		f.count(RequestsFailed)
	}
}

// sendHTTPError ends a detached connection. It leaves the close to the client, which may still be sending its body.
func sendHTTPError(c *conn, q *request, status int) error {
	const body = "injected by chaosctl\n"
	response := fmt.Appendf(nil, "HTTP/1.1 %d %s\r\nContent-Type: text/plain\r\nContent-Length: %d\r\nConnection: close\r\n\r\n",
		status, http.StatusText(status), len(body))
	if q.Line.Method != http.MethodHead {
		response = append(response, body...)
	}
	if frames := c.tracker.statusInHTTP2(q, status); frames != nil {
		response = frames
	}
	_ = c.client.SetWriteDeadline(time.Now().Add(answerTimeout)) // a failure shows in Write
	_, err := c.client.Write(response)
	_ = c.client.CloseWrite()
	return err
}
