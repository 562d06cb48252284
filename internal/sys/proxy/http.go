package proxy

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"time"
)

// maxRequestSize limits the data that is received before a request is delivered. Larger requests are delivered unchanged.
const maxRequestSize = 4 << 20

// startsRequest reports whether data starts with an HTTP/1 request.
func startsRequest(data []byte) bool {
	line, _, isComplete := bytes.Cut(data, []byte("\r\n"))
	return isComplete && (bytes.HasSuffix(line, []byte(" HTTP/1.1")) || bytes.HasSuffix(line, []byte(" HTTP/1.0")))
}

// isUpgrade reports whether an HTTP/1 request turns its connection into a stream.
func isUpgrade(data []byte) bool {
	header, _, _ := bytes.Cut(data, []byte("\r\n\r\n"))
	return bytes.Contains(bytes.ToLower(header), []byte("\r\nupgrade:"))
}

// inspect finds out whether the connection is a stream. It gets all data in order.
func (c *conn) inspect(data []byte) {
	isRequest := startsRequest(data)
	if isRequest || !c.inspected {
		c.proxy.mu.Lock()
		c.isStream = !isRequest || isUpgrade(data)
		if c.upgrade = (requestLine{}); isRequest && c.isStream {
			c.upgrade = parseRequestLine(data)
		}
		c.proxy.mu.Unlock()
	}
	c.inspected = true
}

// parseRequest returns the request at the start of data and its size. The error is io.ErrUnexpectedEOF if data ends before
// the request does.
func parseRequest(data []byte) (request *http.Request, size int, err error) {
	unread := bytes.NewReader(data)
	buffered := bufio.NewReader(unread)
	if request, err = http.ReadRequest(buffered); err != nil {
		return nil, 0, err
	}
	_, err = io.Copy(io.Discard, request.Body)
	return request, len(data) - unread.Len() - buffered.Buffered(), err
}

// readRequest receives the rest of a request. It reports whether it has got a complete request that can change data:
// only those are worth repeating or reordering. It returns at once if the fault is healed.
func (c *conn) readRequest(f *Fault, data []byte) (received []byte, isChange bool) {
	for startsRequest(data) && len(data) < maxRequestSize {
		request, size, err := parseRequest(data)
		if err == nil {
			isRead := slices.Contains([]string{http.MethodGet, http.MethodHead, http.MethodOptions}, request.Method)
			return data, size == len(data) && !isRead
		}
		waitsForAnswer := request != nil && request.Header.Get("Expect") != ""
		if !errors.Is(err, io.ErrUnexpectedEOF) || waitsForAnswer {
			break
		}
		select {
		case next, ok := <-c.requests:
			if !ok {
				return data, false
			}
			data = append(data, next.data...)
		case <-f.healed:
			return data, false
		}
	}
	return data, false
}

// repeatRequest sends a copy of a request later.
func (f *Fault) repeatRequest(c *conn, data []byte) (request []byte) {
	request, isChange := c.readRequest(f, data)
	if isChange {
		delay := f.randomDelay(maxRepeatDelay)
		f.deliveries.Go(func() {
			f.wait(delay, nil)
			if sendRequest(c.dial, request) == nil {
				f.count(RequestsDuplicated)
			}
		})
	}
	return request
}

// sendRequest sends a request on a connection of its own and waits for the answer.
func sendRequest(dial Dial, request []byte) error {
	ctx, cancel := context.WithTimeout(context.Background(), answerTimeout)
	defer cancel()
	server, err := dial(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = server.Close() }()
	if err := server.SetDeadline(time.Now().Add(answerTimeout)); err != nil {
		return err
	}
	if _, err := server.Write(request); err != nil {
		return err
	}
	_, err = server.Read(make([]byte, 1))
	return err
}

// reorderRequest holds a request until another one on the same link is answered. One request at a time is held.
func (f *Fault) reorderRequest(c *conn, data []byte) (request []byte) {
	request, isChange := c.readRequest(f, data)
	if isChange {
		if overtaken := f.overtakeOrHold(c); overtaken != nil {
			f.hold(c.link, overtaken)
		}
	}
	return request
}

// overtakeOrHold returns nil if the request of the connection overtakes a held one. Otherwise, the request must be held
// until the returned channel is closed.
func (f *Fault) overtakeOrHold(c *conn) (overtaken chan struct{}) {
	f.proxy.mu.Lock()
	defer f.proxy.mu.Unlock()
	if c.overtaken = f.held[c.link]; c.overtaken != nil {
		delete(f.held, c.link)
		return nil
	}
	overtaken = make(chan struct{})
	f.held[c.link] = overtaken
	return overtaken
}

// hold returns when a later request has overtaken the held one, or after maxHold.
func (f *Fault) hold(l Link, overtaken chan struct{}) {
	isOvertaken := f.wait(maxHold, overtaken)
	f.proxy.mu.Lock()
	defer f.proxy.mu.Unlock()
	if f.held[l] == overtaken {
		delete(f.held, l)
	}
	if isOvertaken {
		f.facts[MessagesReordered]++
	} else {
		f.facts[RequestsHeldInVain]++
	}
}
