package proxy

import (
	"slices"
	"time"
)

// Limits of the evidence of a rule.
const (
	maxHits = 3
	maxNext = 3
)

// Result holds the effects of a rule.
type Result struct {
	Count      int    // of hits
	Hits       []Hit  // the first ones
	Links      []Link // on which it has changed anything
	GaveUp     int    // callers that have stopped waiting
	Reconnects int    // see Rule.Reconnects
}

func (r *Result) addLink(l Link) {
	if !slices.Contains(r.Links, l) {
		r.Links = append(r.Links, l)
	}
}

// Hit is a request that got the outcome of a rule.
type Hit struct {
	Link
	Request string
	Outcome Outcome
	At      time.Time
	Held    time.Duration // how long the caller was kept waiting
	GaveUp  bool          // the caller then closed the connection, or used it for another request
	Next    []string      // the next requests of the caller's node, apart from handshakes
}

// hit is a Hit in progress. Proxy.mu guards its evidence.
type hit struct {
	rule    *ActiveRule
	conn    *conn
	request request

	evidence Hit // without the names
	next     []sentRequest
}

type sentRequest struct {
	link Link
	name string
}

// claim returns nil unless a rule hits a request. The caller must end the hit.
func (p *Proxy) claim(c *conn, q request, isAtResponse bool) *hit {
	p.mu.Lock()
	defer p.mu.Unlock()
	if c.isReset || c.isDetached {
		return nil
	}
	for _, r := range p.rules {
		if r.selects(c, q, isAtResponse) {
			return beginHit(r, c, q)
		}
	}
	return nil
}

// beginHit needs the lock of the proxy.
func beginHit(r *ActiveRule, c *conn, q request) *hit {
	h := &hit{rule: r, conn: c, request: q, evidence: Hit{Link: c.link, Outcome: r.rule.Outcome, At: time.Now()}}
	c.openHits.Add(1)
	r.open++
	r.holds.Add(1)
	r.result.Count++
	r.result.addLink(c.link)
	if len(r.hits) < maxHits {
		r.hits = append(r.hits, h)
	}
	if r.result.Count == 1 {
		close(r.hasHit)
	}
	return h
}

// follow begins to record the next requests of the caller. It must precede the moment at which the caller learns the outcome.
func (h *hit) follow() {
	p := h.rule.proxy
	p.mu.Lock()
	defer p.mu.Unlock()
	if slices.Contains(h.rule.hits, h) {
		p.followed = append(p.followed, h)
	}
}

func (h *hit) end() {
	r := h.rule
	r.proxy.mu.Lock()
	defer r.proxy.mu.Unlock()
	r.proxy.lastHit = time.Now()
	h.conn.openHits.Add(-1)
	r.open--
	r.holds.Done()
	if r.open == 0 && r.isUsedUp() {
		r.finish()
	}
}

// hold waits until the rule is removed, the limit is over, or the caller has given up, which it reports. The limit may be nil.
func (h *hit) hold(limit <-chan time.Time) (hasGivenUp bool) {
	select {
	case <-limit:
	case <-h.rule.removed:
	case <-h.conn.ended:
	case <-h.request.abandoned:
		hasGivenUp = true
	case <-h.conn.clientClosed:
		hasGivenUp = h.conn.closedAt.Sub(h.request.arrived) >= shortestTimeout
		if !hasGivenUp {
			h.sleep(limit)
		}
	}
	h.follow()
	h.rule.proxy.mu.Lock()
	defer h.rule.proxy.mu.Unlock()
	h.evidence.Held = time.Since(h.evidence.At)
	h.evidence.GaveUp = hasGivenUp
	if hasGivenUp {
		h.rule.result.GaveUp++
	}
	return hasGivenUp
}

// sleep is hold without regard to the caller.
func (h *hit) sleep(limit <-chan time.Time) {
	select {
	case <-limit:
	case <-h.rule.removed:
	case <-h.conn.ended:
	}
}

// describe needs the lock of the proxy.
func (h *hit) describe() Hit {
	catalogs := h.rule.proxy.catalogs
	described := h.evidence
	described.Request = catalogs[h.conn.link].Name(h.request.Name)
	for _, sent := range h.next {
		described.Next = append(described.Next, catalogs[sent.link].Name(sent.name))
	}
	return described
}
