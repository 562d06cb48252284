package proxy

import (
	"maps"
	"sync"
	"time"

	"chaosctl/internal/network/protocol"
	"chaosctl/internal/stdlib/wait"
)

// request is a request that a client has sent.
type request struct {
	protocol.Request
	arrived     time.Time
	isPipelined bool            // an earlier one had no response then
	abandoned   <-chan struct{} // see requestTracker
	standIn     []byte          // replaces the data of its chunk; only for the goroutine that relays requests

	// Guarded by Proxy.mu:
	isHit    [2]bool // by a rule, in each direction
	failedBy *Fault  // replaces the response; nil for none
	logged   *Logged // nil unless it is in the log
}

func (q *request) isHTTP1() bool { return q.Line.Method != "" }

// shortestPatience is the least time after which a further request means that the caller has given up the last one.
const shortestPatience = 100 * time.Millisecond

// requestTracker decodes the data of a connection, and pairs its requests with their responses. It is safe for concurrent use.
//
// It also sees the timeout of a caller that keeps its connection. A client of HTTP/2 says so, and one of a database may. Otherwise, suppose
// that GET a gets no response, and GET b follows after 500 ms. Then the caller has abandoned GET a, and may take its response for that of
// GET b. If GET b follows after 5 ms instead, several callers share the connection, and its pauses mean nothing. They also mean nothing if
// the protocol or the client's library is made for sharing: see protocol.Conversation.MayReplace.
type requestTracker struct {
	mu           sync.Mutex
	conversation protocol.Conversation
	exchanges    *requestTracker // nil unless protocol.KeepsExchanges
	unanswered   map[int]*request
	substituted  map[int]*hit
	last         *request
	lastLine     protocol.RequestLine
	lastData     time.Time // of either side
	hasAnswered  bool

	abandoned chan struct{}            // of the requests since the last timeout
	canceled  map[uint32]chan struct{} // of the streams that are canceled or hit
	awaited   protocol.Request         // the first one since a timeout, or since the client had all its responses
	isShared  bool
}

func newRequestTracker(conversation protocol.Conversation) *requestTracker {
	return &requestTracker{
		conversation: conversation, substituted: map[int]*hit{},
		unanswered: map[int]*request{}, last: &request{}, abandoned: make(chan struct{}), canceled: map[uint32]chan struct{}{},
	}
}

// fromClient decodes some data. With isHeld, the client still waits for a response that the server may have sent.
func (t *requestTracker) fromClient(data []byte, isHeld bool) chunk {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lastData = time.Now()
	next := chunk{data: data, arrived: t.lastData}
	for i, decoded := range t.conversation.FromClient(data) {
		_, isPipelined := t.unanswered[t.last.ID]
		switch {
		case i > 0, decoded.IsOneWay:
		case isPipelined, isHeld:
			t.judgePause(decoded, next.arrived.Sub(t.last.arrived))
		default:
			t.awaited = decoded
		}
		t.last = &request{Request: decoded, arrived: next.arrived, isPipelined: isPipelined, abandoned: t.abandoned}
		if t.last.isHTTP1() {
			t.lastLine = decoded.Line
		}
		if !decoded.IsOneWay {
			t.unanswered[decoded.ID] = t.last
		}
		delete(t.unanswered, decoded.ID-protocol.MaxPending)
		next.marks = append(next.marks, mark{request: t.last, position: decoded.Offset})
	}
	next.isStream = !t.conversation.IsHTTP1()
	next.exchanges = t.exchangesFromClient(next, isHeld)
	next.signals = t.conversation.Signals()
	for _, s := range next.signals {
		if s.Kind == protocol.Canceled && !wait.IsClosed(t.cancellation(s.Stream)) {
			close(t.canceled[s.Stream])
		}
	}
	return next
}

func (t *requestTracker) fromServer(data []byte) chunk {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lastData = time.Now()
	data, parts, settled := t.conversation.ToClient(data)
	next := chunk{data: data, arrived: t.lastData, isFirst: !t.hasAnswered, parts: parts, settled: settled}
	next.exchanges = t.exchangesFromServer(data)
	t.hasAnswered = true
	next.isStream = !t.conversation.IsHTTP1()
	for _, part := range next.parts {
		if q, isFirst := t.unanswered[part.ID]; isFirst {
			delete(t.unanswered, part.ID)
			others := t.takeUnanswered(part.OtherIDs)
			next.marks = append(next.marks, mark{request: q, others: others, position: part.Start, isRefusal: part.Status == protocol.Refused})
		}
	}
	return next
}

// judgePause takes the time from a request without a response to the next one; mu is held.
func (t *requestTracker) judgePause(next protocol.Request, pause time.Duration) {
	t.isShared = t.isShared || pause < shortestPatience
	if !t.isShared && t.conversation.MayReplace(next, t.awaited) {
		t.abandon()
		t.awaited = next
	}
}

// abandon needs mu.
func (t *requestTracker) abandon() {
	close(t.abandoned)
	t.abandoned = make(chan struct{})
}

// cancelSession abandons the requests so far, if the connection has that session.
func (t *requestTracker) cancelSession(session string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.conversation.Session() == session {
		t.abandon()
	}
}

// cancellation needs mu. A client may cancel a stream before a rule hits it, so the channel comes from whichever is first.
func (t *requestTracker) cancellation(stream uint32) chan struct{} {
	if t.canceled[stream] != nil {
		return t.canceled[stream]
	}
	if len(t.canceled) >= protocol.MaxPending {
		maps.DeleteFunc(t.canceled, func(_ uint32, c chan struct{}) bool { return wait.IsClosed(c) })
	}
	t.canceled[stream] = make(chan struct{})
	return t.canceled[stream]
}

// abandonment is closed when the caller gives up a request, and keeps its connection.
func (t *requestTracker) abandonment(q *request) <-chan struct{} {
	if q.Stream == 0 {
		return q.abandoned
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.cancellation(q.Stream)
}

// upgrade returns the request that has turned HTTP/1 into a stream, or the zero value.
func (t *requestTracker) upgrade() protocol.RequestLine {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.conversation.IsHTTP1() {
		return protocol.RequestLine{}
	}
	return t.lastLine
}

func (t *requestTracker) statusInHTTP2(q *request, status int) []byte {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.conversation.StatusInHTTP2(q.Request, status)
}

// stall returns why the end of a response may never show, or nothing, and how long both sides have been silent.
func (t *requestTracker) stall(q *request) (reason string, silence time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case t.conversation.IsOpaque(), q.Protocol == protocol.Unknown:
		reason = endIsHidden
	case t.conversation.AwaitsClient(q.Request):
		reason = serverAwaitsClient
	}
	return reason, time.Since(t.lastData)
}
