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
	isPipelined bool // an earlier one had no response then
}

// response is the first part of the response to a request.
type response struct {
	protocol.Response
	request request
}

// requestTracker pairs the requests of a connection with their responses. It is safe for concurrent use, and its zero value is ready.
type requestTracker struct {
	mu           sync.Mutex
	conversation protocol.Conversation
	unanswered   map[int]request
}

func (t *requestTracker) fromClient(data []byte, arrived time.Time) (all []request) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.unanswered == nil {
		t.unanswered = map[int]request{}
	}
	for _, decoded := range t.conversation.FromClient(data) {
		q := request{Request: decoded, arrived: arrived, isPipelined: len(t.unanswered) > 0}
		t.unanswered[q.ID] = q
		delete(t.unanswered, q.ID-maxUnanswered)
		all = append(all, q)
	}
	return all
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
