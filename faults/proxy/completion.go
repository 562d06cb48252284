package proxy

import (
	"cmp"
	"errors"
	"io"
	"time"

	"chaosctl/internal/network/protocol"
	"chaosctl/metrics/history"
)

// The values of Hit.Unfinished. Histories store them.
const (
	serverAwaitsClient = "the server was waiting for the client"
	serverGoesOn       = "the server was still responding"
	serverHasClosed    = "the connection ended first"
	callerHasGivenUp   = "the caller gave up first"
	endIsHidden        = "the end of the response could not be decoded"
)

const (
	// A response may never end, as that of a watch.
	longestCompletion  = 30 * time.Second
	shortestCompletion = 2 * time.Second
	// stallTime is the silence after which a client that owes data is taken to wait for the withheld response.
	stallTime = time.Second
	// opaqueStallTime is the silence that ends a large response in an unknown protocol.
	opaqueStallTime = 200 * time.Millisecond
	// fullBuffer is the least data that a server sends early because its buffer is full.
	fullBuffer = 4 << 10

	maxWithheld = 64 << 20 // bytes
)

// completion reads on from the first part of a response until the server has finished the request.
//
// The first part proves nothing. Suppose that a client sends 1,000 INSERTs and one Sync. PostgreSQL confirms the first 400 when its buffer
// is full, but commits only at the Sync, so a reset at that point would undo them all. The completion therefore takes the server's data up
// to the end of the batch, while the client's data flows on. If the client waits for a confirmation before it sends the Sync, neither side
// can go on. The completion then ends, and says why.
type completion struct {
	conn    *conn
	request *request
	removed <-chan struct{} // of the stage
	limit   time.Duration

	last   protocol.Response
	status protocol.Status
}

// complete hands the server's chunks to keep, which returns false if it has no more room. It returns Hit.Response and Hit.Unfinished.
func (s *stage) complete(c *conn, first chunk, limit time.Duration, keep func(chunk) bool) (response, unfinished string) {
	w := completion{conn: c, request: first.head().request, removed: s.removed, limit: limit}
	unfinished = w.run(first, keep)
	switch {
	case w.status != protocol.OK, w.last.Batch != nil && w.last.Batch.HasFailed:
		return history.ResponseError, unfinished
	case unfinished != "", w.request.Protocol == protocol.Unknown:
		return "", unfinished
	}
	return history.ResponseOK, ""
}

func (w *completion) run(next chunk, keep func(chunk) bool) (unfinished string) {
	began := time.Now()
	mayGoOn := w.request.Protocol == protocol.Unknown && len(next.data) >= fullBuffer
	for next.end == nil {
		w.note(next)
		hasRoom := keep(next)
		if w.isFinished() && !mayGoOn {
			return ""
		}
		if !hasRoom {
			return serverGoesOn
		}
		next, unfinished = w.receive(began.Add(w.timeLimit()))
		if unfinished != "" {
			return unfinished
		}
	}
	w.conn.responses.putBack(next)
	if w.last.EndsAtClose && errors.Is(next.end, io.EOF) {
		return ""
	}
	return serverHasClosed
}

func (w *completion) note(next chunk) {
	for _, part := range next.parts {
		if part.ID == w.request.ID {
			w.last = part
			w.status = max(w.status, part.Status)
		}
	}
}

func (w *completion) isFinished() bool {
	return w.last.IsComplete && (w.last.Batch == nil || w.last.Batch.IsOver)
}

func (w *completion) timeLimit() time.Duration {
	q := w.request
	mayBeWatch := q.IsRead && (q.isHTTP1() || q.Stream != 0) && w.last.Remaining == 0
	if mayBeWatch || q.Protocol == protocol.Unknown {
		return shortestCompletion
	}
	return w.limit
}

// receive returns the server's next chunk, or why the wait for it has ended.
func (w *completion) receive(deadline time.Time) (next chunk, unfinished string) {
	c := w.conn
	if next, ok := c.responses.pop(); ok {
		return next, ""
	}
	var canceled <-chan struct{} // the decoder no longer follows such a stream
	if w.request.Stream != 0 {
		canceled = c.tracker.abandonment(w.request)
	}
	patience := stallTime
	if w.request.Protocol == protocol.Unknown {
		patience = opaqueStallTime
	}
	for closed := c.clientClosed; time.Now().Before(deadline); {
		select {
		case raw := <-c.responses.ahead():
			return c.responses.decode(raw), ""
		case <-time.After(min(patience, time.Until(deadline))):
			if reason, silence := c.tracker.stall(w.request); reason != "" && silence >= patience {
				return chunk{}, reason
			}
		case <-w.removed:
			deadline = time.Now()
		case <-canceled:
			return chunk{}, callerHasGivenUp
		case <-closed:
			if c.hasClosedLate(w.request) {
				return chunk{}, callerHasGivenUp
			}
			closed = nil
		}
	}
	reason, _ := c.tracker.stall(w.request)
	return chunk{}, cmp.Or(reason, serverGoesOn)
}

func discard(chunk) bool { return true }
