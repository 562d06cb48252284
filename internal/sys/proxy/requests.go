package proxy

import (
	"slices"
	"sync"
	"time"

	"chaosctl/internal/sys/protocol"
)

// Limits for one connection.
const (
	maxUnanswered = 1024 // no rule hits the response to an older request
	maxHandshake  = 64   // different names
)

// request is a request that a client has sent.
type request struct {
	protocol.Request
	arrived     time.Time
	isPipelined bool            // an earlier one had no response then
	abandoned   <-chan struct{} // see requestTracker
}

// response is the first part of the response to a request.
type response struct {
	protocol.Response
	request request
}

// shortestPatience is the least time after which a further request means that the caller has given up the last one.
const shortestPatience = 100 * time.Millisecond

// requestTracker pairs the requests of a connection with their responses. It is safe for concurrent use, and its zero value is ready.
//
// It also sees the timeout of a caller that keeps its connection. Suppose that GET a gets no response, and GET b follows after 500 ms.
// Then the caller has abandoned GET a, and may take its response for that of GET b. If GET b follows after 5 ms instead, several callers
// share the connection, and its pauses mean nothing.
type requestTracker struct {
	mu           sync.Mutex
	conversation protocol.Conversation
	unanswered   map[int]request
	last         request
	abandoned    chan struct{} // of the requests since the last timeout
	isShared     bool
}

// fromClient returns the requests in some data. With isHeld, the client still waits for a response that the server may have sent.
func (t *requestTracker) fromClient(data []byte, arrived time.Time, isHeld bool) (all []request) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.unanswered == nil {
		t.unanswered = map[int]request{}
		t.abandoned = make(chan struct{})
	}
	for i, decoded := range t.conversation.FromClient(data) {
		_, isPipelined := t.unanswered[t.last.ID]
		if i == 0 && (isPipelined || isHeld) {
			t.judgePause(arrived.Sub(t.last.arrived))
		}
		t.last = request{Request: decoded, arrived: arrived, isPipelined: isPipelined, abandoned: t.abandoned}
		t.unanswered[decoded.ID] = t.last
		delete(t.unanswered, decoded.ID-maxUnanswered)
		all = append(all, t.last)
	}
	return all
}

// judgePause takes the time from a request without a response to the next one; mu is held.
func (t *requestTracker) judgePause(pause time.Duration) {
	t.isShared = t.isShared || pause < shortestPatience
	if !t.isShared {
		close(t.abandoned)
		t.abandoned = make(chan struct{})
	}
}

// fromServer returns the responses that begin in some data.
func (t *requestTracker) fromServer(data []byte) (all []response) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, part := range t.conversation.FromServer(data) {
		if q, isFirst := t.unanswered[part.ID]; isFirst {
			delete(t.unanswered, part.ID)
			all = append(all, response{part, q})
		}
	}
	return all
}

// record adds requests to the catalog of their link, and to the hits that wait for the next ones of their node.
func (p *Proxy) record(c *conn, requests []request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, q := range requests {
		p.catalogs[c.link].Add(q.Request)
		if !q.IsHandshake {
			p.addToFollowed(sentRequest{c.link, q.Name})
		} else if len(c.handshake) < maxHandshake && !slices.Contains(c.handshake, q.Name) {
			c.handshake = append(c.handshake, q.Name)
		}
	}
}

// addToFollowed needs mu.
func (p *Proxy) addToFollowed(sent sentRequest) {
	for _, h := range p.followed {
		if h.conn.link.From == sent.link.From {
			h.next = append(h.next, sent)
		}
	}
	p.followed = slices.DeleteFunc(p.followed, func(h *hit) bool { return len(h.next) == maxNext })
}

// Requests returns the different requests that each link has carried.
func (p *Proxy) Requests() map[Link][]protocol.Entry {
	p.mu.Lock()
	defer p.mu.Unlock()
	all := map[Link][]protocol.Entry{}
	for link, catalog := range p.catalogs {
		all[link] = catalog.Entries()
	}
	return all
}
