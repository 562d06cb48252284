package proxy

import (
	"context"
	"slices"
	"sync"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/network/protocol"
)

// Outcome is the effect of a Rule on a request. Histories store it.
type Outcome string

// The outcomes. The server gets no request that is lost or failed.
const (
	RequestLost    Outcome = "request lost"
	RequestHeld    Outcome = "request held"
	RequestRaced   Outcome = "race" // it is held while another operation runs
	RequestFailed  Outcome = "HTTP error without delivery"
	ResponseLost   Outcome = "response lost"
	ResponseHalved Outcome = "response cut in half"
	ResponseHeld   Outcome = "response held"
	ResponseSilent Outcome = "response never sent"
	ResponseFailed Outcome = "HTTP error after delivery"
	ServerError    Outcome = "server error" // a Hit adds the name of the error
)

func (o Outcome) direction() direction {
	if o == RequestLost || o == RequestHeld || o == RequestRaced || o == RequestFailed || o == ServerError {
		return toServer
	}
	return toClient
}

// Rule gives the requests with one name an outcome. All other requests pass, unless they share a connection with one of those.
type Rule struct {
	Links     map[Link]bool
	Ports     fault.PortSet // see SplitPorts
	Request   string        // a pattern for protocol.Request.Matches
	Outcome   Outcome
	Nth       int  // it hits every nth matching request; 0 counts as 1
	Count     int  // of hits; 0 for no limit
	IsPerName bool // Count applies to each different request that matches

	// Wait is the time without a hit after which the rule is done; 0 for no limit. The hits of other rules count too, because they keep
	// a caller from its later requests. It also bounds the wait for the end of a response.
	Wait time.Duration
	// Reconnects resets the connections whose handshake had the request, which would otherwise not come again.
	Reconnects bool

	Closes        bool          // a connection ends with a FIN, and not with a reset
	Delay         time.Duration // of RequestHeld
	EndsAtTimeout bool          // a held request is delivered soon after its caller has given up
	Status        int           // of an HTTP error

	Error protocol.ServerError // of ServerError

	// Selects narrows Request down, as to one request that an Observer has seen. It may be nil, and runs with the lock of the proxy.
	Selects func(*protocol.Request) bool
	// BeforeDisconnect runs before the caller can learn that a request or a response is lost. It may be nil.
	BeforeDisconnect func()
}

// ActiveRule is a rule that a proxy applies.
type ActiveRule struct {
	passive
	*stage
	rule        Rule
	earlier     map[Link]protocol.Traffic // the totals at its start
	hasHit      chan struct{}
	announceHit func() // closes hasHit
	done        chan struct{}
	finish      func() // closes done

	// Guarded by Proxy.mu:
	idle    *time.Timer // nil without Rule.Wait
	matches int
	perName map[string]int // hits, with Rule.IsPerName
	open    int
	result  Result // without its hits
	hits    []*hit // the first ones
}

// Apply starts a rule. A request gets the outcome of the oldest rule that selects it.
func (p *Proxy) Apply(rule Rule) *ActiveRule {
	p.mu.Lock()
	defer p.mu.Unlock()
	r := &ActiveRule{
		rule: rule, earlier: p.requestsSince(nil, rule.Links), hasHit: make(chan struct{}), done: make(chan struct{}),
		perName: map[string]int{},
	}
	r.finish = sync.OnceFunc(func() { close(r.done) })
	r.announceHit = sync.OnceFunc(func() { close(r.hasHit) })
	r.stage = p.addStage(rule.Links, rule.Ports, r)
	if rule.Wait > 0 {
		r.idle = time.AfterFunc(rule.Wait, r.checkIdle)
	}
	if rule.Reconnects {
		r.resetEstablished()
	}
	return r
}

// resetEstablished spares the connections that another rule has hit; the lock of the proxy is held.
func (r *ActiveRule) resetEstablished() {
	matches := func(q *request) bool { return q.Matches(r.rule.Request) }
	for c := range r.proxy.conns {
		isUndisturbed := !c.isReset && !c.isDetached && c.openHits.Load() == 0
		if r.covers(c) && isUndisturbed && slices.ContainsFunc(c.handshake, matches) {
			c.reset()
			r.result.Reconnects++
			r.result.addLink(c.link)
		}
	}
}

// hasRule reports whether a rule of some kind may still hit the connection.
func (c *conn) hasRule(isOfKind func(*ActiveRule) bool) bool {
	c.proxy.mu.Lock()
	defer c.proxy.mu.Unlock()
	return slices.ContainsFunc(c.proxy.stages, func(s *stage) bool {
		r, isRule := s.effect.(*ActiveRule)
		return isRule && isOfKind(r) && !r.isUsedUp() && s.covers(c)
	})
}

func (r *ActiveRule) checkIdle() {
	p := r.proxy
	p.mu.Lock()
	defer p.mu.Unlock()
	left := r.rule.Wait - time.Since(p.lastHit)
	if p.openHits > 0 {
		left = r.rule.Wait
	}
	if left > 0 && r.isActive() {
		r.idle.Reset(left)
		return
	}
	r.finish()
}

func (r *ActiveRule) aimsAt(m mark, d direction) bool {
	m = m.preferring(r.rule.Request)
	switch {
	case r.rule.Outcome.direction() != d, r.isUsedUp(), m.isHit[d], !r.suitsProtocol(m), !r.suitsError(m):
		return false
	case r.rule.Selects != nil && !r.rule.Selects(&m.Request):
		return false
	case r.rule.Outcome == RequestFailed && m.isPipelined: // the caller would take the error for the response to an earlier request
		return false
	}
	return m.Matches(r.rule.Request)
}

func (r *ActiveRule) suitsProtocol(m mark) bool {
	return r.rule.Status == 0 || m.Protocol == protocol.HTTP
}

func (r *ActiveRule) onRequest(c *conn, next chunk) error {
	next = r.view(next)
	r.countSent(next)
	return r.affect(c, next, toServer)
}

func (r *ActiveRule) onResponse(c *conn, next chunk) error {
	return r.affect(c, r.view(next), toClient)
}

// countSent collects the facts that explain a miss.
func (r *ActiveRule) countSent(next chunk) {
	r.proxy.mu.Lock()
	defer r.proxy.mu.Unlock()
	for _, m := range next.marks {
		if r.result.Count > 0 || !m.Matches(r.rule.Request) {
			continue
		}
		r.result.Sent++
		if m.IsOneWay {
			r.result.OneWay++
		}
		if !r.suitsError(m) {
			r.noteUnsuited(m.WhyNot(r.rule.Error))
		}
		if !r.suitsProtocol(m) {
			r.result.NotHTTP++
		}
	}
}

func (r *ActiveRule) affect(c *conn, next chunk, d direction) error {
	h := r.claim(c, next.head(), d)
	if h == nil {
		return nil
	}
	if r.rule.Outcome == ServerError {
		h.substitute(next)
		return nil
	}
	defer h.end()
	if d == toServer {
		r.announceHit()
	}
	return h.apply(next)
}

// claim returns nil unless the rule hits the head of a chunk.
func (r *ActiveRule) claim(c *conn, m *mark, d direction) *hit {
	if m == nil {
		return nil
	}
	r.proxy.mu.Lock()
	defer r.proxy.mu.Unlock()
	isLost := c.isReset || c.isDetached || d == toClient && c.droppedBy != nil
	if isLost || !r.isActive() || !r.aimsAt(*m, d) {
		return nil
	}
	if m.isRefusal {
		r.result.Refusals++
		return nil
	}
	isDue := r.countMatch(c, m.request)
	if !isDue {
		return nil
	}
	m.isHit[d] = true
	return beginHit(r, c, m.request)
}

// countMatch reports whether it is the turn of a matching request; the lock of the proxy is held.
func (r *ActiveRule) countMatch(c *conn, q *request) bool {
	rule := r.rule
	r.matches++
	isDue := r.matches%max(1, rule.Nth) == 0
	if !isDue || !rule.IsPerName {
		return isDue
	}
	name := r.proxy.catalogs[c.link].Name(q.Name)
	r.perName[name]++
	return r.perName[name] <= rule.Count
}

func (r *ActiveRule) isUsedUp() bool {
	return r.rule.Count > 0 && !r.rule.IsPerName && r.result.Count >= r.rule.Count
}

// FirstHit is closed at the first hit. A hit on a response counts once the server has finished.
func (r *ActiveRule) FirstHit() <-chan struct{} { return r.hasHit }

// Done is closed once all hits of the rule are over, or it has waited in vain.
func (r *ActiveRule) Done() <-chan struct{} { return r.done }

// Remove ends the rule, and returns once it holds nothing. A silent connection stays so. It can be called again.
func (r *ActiveRule) Remove(ctx context.Context) error {
	err := r.remove(ctx)
	r.proxy.mu.Lock()
	defer r.proxy.mu.Unlock()
	if r.idle != nil {
		r.idle.Stop()
	}
	return err
}

// Requests returns the requests on the links of the rule since its start.
func (r *ActiveRule) Requests() map[Link]protocol.Traffic {
	r.proxy.mu.Lock()
	defer r.proxy.mu.Unlock()
	return r.proxy.requestsSince(r.earlier, r.rule.Links)
}

// Result returns the effects of the rule so far. Hit.Next may grow after Remove.
func (r *ActiveRule) Result() Result {
	r.proxy.mu.Lock()
	defer r.proxy.mu.Unlock()
	result := r.result
	result.Links = slices.Clone(result.Links)
	for _, h := range r.hits {
		result.Hits = append(result.Hits, h.describe())
	}
	return result
}
