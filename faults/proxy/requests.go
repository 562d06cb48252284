package proxy

import (
	"slices"

	"chaosctl/internal/network/protocol"
)

// maxHandshake limits the different requests that are kept of the handshake of a connection.
const maxHandshake = 64

// record adds the requests in a chunk to the log, to the catalog of their link, and to the hits that wait for the next ones of their node.
func (p *Proxy) record(c *conn, next chunk) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.messages[c.link]++
	if c.isIdentified {
		p.byCaller[c.caller]++
		p.lastCaller = c.caller
	}
	c.logRequests(next)
	if next.exchanges != nil && next.exchanges.head() != nil {
		c.noteHandshake(next.exchanges.head().request)
	}
	for _, q := range next.marks {
		p.catalogs[c.link].Add(q.Request)
		c.noteHandshake(q.request)
		if !q.IsHandshake {
			p.addToFollowed(sentRequest{c.link, q.Name})
		}
		if q.Cancels != "" {
			p.cancelSession(c.link, q.Cancels)
		}
	}
}

// noteHandshake keeps a request that only a new connection would send again; the lock of the proxy is held.
func (c *conn) noteHandshake(q *request) {
	isSame := func(other *request) bool { return q.HasSameName(&other.Request) }
	comesOnce := q.IsHandshake || protocol.IsNumberedExchange(q.Name)
	if comesOnce && len(c.handshake) < maxHandshake && !slices.ContainsFunc(c.handshake, isSame) {
		c.handshake = append(c.handshake, q)
	}
}

// cancelSession needs mu.
func (p *Proxy) cancelSession(link Link, session string) {
	for c := range p.conns {
		if c.link == link {
			c.tracker.cancelSession(session)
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
func (p *Proxy) Requests() map[Link]protocol.Traffic { return p.RequestsSince(nil) }

// RequestsSince returns those after an earlier result of Requests.
func (p *Proxy) RequestsSince(totals map[Link]protocol.Traffic) map[Link]protocol.Traffic {
	p.mu.Lock()
	defer p.mu.Unlock()
	all := map[Link]protocol.Traffic{}
	for link, catalog := range p.catalogs {
		all[link] = catalog.Since(totals[link])
	}
	return all
}

// requestsSince returns the requests of some links after earlier totals, which may be nil; mu is held.
func (p *Proxy) requestsSince(totals map[Link]protocol.Traffic, links map[Link]bool) map[Link]protocol.Traffic {
	all := map[Link]protocol.Traffic{}
	for link, catalog := range p.catalogs {
		if links[link] {
			all[link] = catalog.Since(totals[link])
		}
	}
	return all
}
