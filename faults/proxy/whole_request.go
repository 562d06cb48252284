package proxy

import (
	"bytes"
	"slices"

	"chaosctl/internal/network/protocol"
)

// maxRequestSize limits the data that is received before a request is delivered. Larger requests are delivered unchanged.
const maxRequestSize = 4 << 20

// isChange reports whether a request of HTTP/1 can change data. Only those are worth repeating or reordering.
func (q *request) isChange() bool {
	return q.isHTTP1() && !q.IsRead && !q.IsHandshake && !q.isPipelined
}

// peekChange returns a copy of the whole request at the head of a chunk, if that is a change. Otherwise it returns nil, as it does if the
// client waits for the server, or the stage is removed.
func (s *stage) peekChange(c *conn, next chunk) (whole []byte) {
	q := next.head()
	if q == nil || !q.isChange() {
		return nil
	}
	if !bytes.HasPrefix(next.data, []byte(q.Line.Method+" ")) { // the server already has a part of its first line
		return nil
	}
	var later []chunk
	defer func() { c.requests.putBack(later...) }()
	for next.end == nil && !next.isStream && len(whole) < maxRequestSize {
		if i := indexOfSignal(next, protocol.Ended); i >= 0 {
			return append(whole, next.data[:next.signals[i].End-next.start]...)
		}
		if indexOfSignal(next, protocol.ExpectsContinue) >= 0 {
			return nil
		}
		whole = append(whole, next.data...)
		var ok bool
		next, ok = c.requests.nextUnless(s.removed)
		if !ok {
			return nil
		}
		later = append(later, next)
	}
	return nil
}

func indexOfSignal(c chunk, kind protocol.SignalKind) int {
	return slices.IndexFunc(c.signals, func(s protocol.Signal) bool { return s.Kind == kind })
}
