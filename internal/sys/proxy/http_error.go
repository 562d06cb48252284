package proxy

import (
	"bytes"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"
)

// Failure says which requests HTTPError affects, and how.
type Failure struct {
	Status      int
	Share       float64 // of the matching requests, from 0 to 1
	Method      string  // empty for all
	Path        string  // a prefix
	IsDelivered bool    // the server gets the request, and the error replaces its answer
}

// requestLine is the start of an HTTP/1 request.
type requestLine struct{ method, target string }

// parseRequestLine needs data for which startsRequest is true.
func parseRequestLine(data []byte) requestLine {
	line, _, _ := bytes.Cut(data, []byte("\r\n"))
	method, rest, _ := strings.Cut(string(line), " ")
	target, _, _ := strings.Cut(rest, " ")
	return requestLine{method, target}
}

func (f Failure) matches(r requestLine) bool {
	return r.method != "" && (f.Method == "" || f.Method == r.method) && strings.HasPrefix(r.target, f.Path)
}

// response ends the connection, so that the proxy need not find the end of the request or of the real answer.
func (f Failure) response(r requestLine) []byte {
	body := "injected by chaosctl\n"
	header := fmt.Sprintf("HTTP/1.1 %d %s\r\nContent-Type: text/plain\r\nContent-Length: %d\r\nConnection: close\r\n\r\n",
		f.Status, http.StatusText(f.Status), len(body))
	if r.method == http.MethodHead {
		return []byte(header)
	}
	return []byte(header + body)
}

// resetUpgraded resets the streams that began with a matching request. Nodes that keep such a stream would otherwise send no
// request during the fault. The lock of the proxy is held.
func (f *Fault) resetUpgraded() {
	for c := range f.proxy.conns {
		if f.Links[c.link] && c.leadsTo(f.Ports) && f.Failure.matches(c.upgrade) && !c.isReset {
			c.reset()
			f.facts[ConnectionsReset]++
		}
	}
}

// failRequest answers the request at the start of data with the error, if it is chosen. The first matching one always is, so that a
// short fault has an effect.
func (f *Fault) failRequest(c *conn, server *net.TCPConn, data []byte) []byte {
	if !startsRequest(data) {
		return data
	}
	request := parseRequestLine(data)
	if !f.Failure.matches(request) {
		return data
	}
	f.proxy.mu.Lock()
	switch isChosen := f.Rand.Float64() < f.Failure.Share || !f.hasChosen; {
	case !isChosen:
		f.facts[RequestsSpared]++
	case f.Failure.IsDelivered:
		f.hasChosen, c.failedBy, c.pendingError = true, f, f.Failure.response(request)
	default:
		f.hasChosen, c.hasFailed, c.discards = true, true, true
	}
	f.proxy.mu.Unlock()
	if c.discards {
		_ = server.CloseWrite()
		f.sendError(c, f.Failure.response(request))
	}
	return data
}

// replacesAnswer sends a pending error instead of data from the server. It reports whether the client must not get the data.
func (c *conn) replacesAnswer(data []byte) bool {
	c.proxy.mu.Lock()
	f, response := c.failedBy, c.pendingError
	isInterim := bytes.HasPrefix(data, []byte("HTTP/1.1 100")) // the client waits for it before it sends the body
	if response == nil || !slices.Contains(c.proxy.faults, f) || isInterim {
		defer c.proxy.mu.Unlock()
		return c.hasFailed
	}
	c.pendingError, c.hasFailed = nil, true
	f.deliveries.Add(1)
	c.proxy.mu.Unlock()
	defer f.deliveries.Done()
	f.sendError(c, response)
	return true
}

func (f *Fault) sendError(c *conn, response []byte) {
	_ = c.client.SetWriteDeadline(time.Now().Add(answerTimeout)) // a failure shows in Write
	if _, err := c.client.Write(response); err == nil {
		f.count(RequestsFailed)
	}
	_ = c.client.CloseWrite()
}
