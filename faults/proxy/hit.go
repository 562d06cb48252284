package proxy

import (
	"cmp"
	"slices"
	"time"

	"chaosctl/internal/network/protocol"
	"chaosctl/internal/stdlib/each"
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
	Unfinished int    // hits with Hit.Unfinished
	Refusals   int    // that it has let pass
	Sent       int    // matching requests before the first hit
	NotHTTP    int    // those of them that an HTTP error cannot hit
	OneWay     int    // those of them that have no response

	Unsuited    int      // those of them that could not get a ServerError
	WhyUnsuited []string // the different reasons
}

func (r *Result) addLink(l Link) {
	r.Links = each.AppendNew(r.Links, l)
}

// Hit is a request that got the outcome of a rule.
type Hit struct {
	Link
	Caller  int // the process that has sent or probably caused it: see Proxy.IdentifyCallers
	Request string
	Outcome Outcome
	At      time.Time
	Held    time.Duration // how long the caller was kept waiting
	GaveUp  bool          // the caller then closed the connection, canceled the request, or sent another one
	Next    []string      // the next requests of the caller's node, apart from handshakes

	// As in history.RequestHit:
	Response, Unfinished string
}

// hit is a Hit in progress. Proxy.mu guards its evidence.
type hit struct {
	rule    *ActiveRule
	conn    *conn
	request *request
	raises  protocol.ServerError

	evidence Hit // without the names
	next     []sentRequest
}

type sentRequest struct {
	link Link
	name string
}

// beginHit needs the lock of the proxy.
func beginHit(r *ActiveRule, c *conn, q *request) *hit {
	h := &hit{rule: r, conn: c, request: q, evidence: Hit{Link: c.link, Caller: c.origin(), Outcome: r.rule.Outcome, At: time.Now()}}
	h.logOutcome(r.rule.Outcome)
	c.openHits.Add(1)
	r.open++
	r.proxy.openHits++
	r.result.Count++
	r.result.addLink(c.link)
	if len(r.hits) < maxHits {
		r.hits = append(r.hits, h)
	}
	return h
}

// complete lets the server finish the request, and reports whether it has. Only then may a fault hit the caller.
func (h *hit) complete(first chunk, keep func(chunk) bool) (isFinished bool) {
	r := h.rule
	limit := min(max(cmp.Or(r.rule.Wait, longestCompletion), shortestCompletion), longestCompletion)
	response, unfinished := r.complete(h.conn, first, limit, keep)
	r.proxy.mu.Lock()
	defer r.proxy.mu.Unlock()
	h.evidence.Response = response
	h.evidence.Unfinished = unfinished
	if unfinished != "" {
		r.result.Unfinished++
	}
	r.announceHit()
	return unfinished == ""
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
	r.proxy.openHits--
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
	case <-h.conn.tracker.abandonment(h.request):
		hasGivenUp = true
	case <-h.conn.clientClosed:
		hasGivenUp = h.conn.hasClosedLate(h.request)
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
