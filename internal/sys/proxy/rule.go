package proxy

import (
	"context"
	"slices"
	"sync"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/sys/protocol"
)

// Outcome is the effect of a Rule on a request. Histories store it.
type Outcome string

// The outcomes. The server gets no request that is lost or failed.
const (
	RequestLost    Outcome = "request lost"
	RequestHeld    Outcome = "request held"
	RequestFailed  Outcome = "HTTP error without delivery"
	ResponseLost   Outcome = "response lost"
	ResponseHalved Outcome = "response cut in half"
	ResponseHeld   Outcome = "response held"
	ResponseSilent Outcome = "response never sent"
	ResponseFailed Outcome = "HTTP error after delivery"
)

func (o Outcome) isAtResponse() bool {
	return o != RequestLost && o != RequestHeld && o != RequestFailed
}

// Rule gives the requests with one name an outcome. All other requests pass, unless they share a connection with one of those.
type Rule struct {
	Links     map[Link]bool
	Ports     fault.PortSet // see SplitPorts
	Request   string        // a pattern for protocol.Matches
	Outcome   Outcome
	Nth       int  // it hits every nth matching request; 0 counts as 1
	Count     int  // of hits; 0 for no limit
	IsPerName bool // Count applies to each different request that matches

	// Wait is the time without a hit after which the rule is done; 0 for no limit. The hits of other rules count too, because they keep
	// a caller from its later requests.
	Wait time.Duration
	// Reconnects resets the connections whose handshake had the request, which would otherwise not come again.
	Reconnects bool

	Closes        bool          // a connection ends with a FIN, and not with a reset
	Delay         time.Duration // of RequestHeld
	EndsAtTimeout bool          // a held request is delivered soon after its caller has given up
	Status        int           // of an HTTP error
}

// ActiveRule is a rule that a proxy applies.
type ActiveRule struct {
	rule    Rule
	proxy   *Proxy
	hasHit  chan struct{}
	done    chan struct{}
	finish  func() // closes done
	removed chan struct{}
	holds   sync.WaitGroup // the open hits; added with the proxy's lock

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
		rule: rule, proxy: p, hasHit: make(chan struct{}), done: make(chan struct{}), removed: make(chan struct{}),
		perName: map[string]int{},
	}
	r.finish = sync.OnceFunc(func() { close(r.done) })
	p.rules = append(p.rules, r)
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
	matches := func(name string) bool { return protocol.Matches(r.rule.Request, name) }
	for c := range r.proxy.conns {
		isUndisturbed := !c.isReset && !c.isDetached && c.openHits.Load() == 0
		if r.rule.Links[c.link] && c.leadsTo(r.rule.Ports) && isUndisturbed && slices.ContainsFunc(c.handshake, matches) {
			c.reset()
			r.result.Reconnects++
			r.result.addLink(c.link)
		}
	}
}

func (r *ActiveRule) checkIdle() {
	p := r.proxy
	p.mu.Lock()
	defer p.mu.Unlock()
	left := r.rule.Wait - time.Since(p.lastHit)
	if slices.ContainsFunc(p.rules, func(other *ActiveRule) bool { return other.open > 0 }) {
		left = r.rule.Wait
	}
	if left > 0 && slices.Contains(p.rules, r) {
		r.idle.Reset(left)
		return
	}
	r.finish()
}

// selects counts a request, and reports whether the rule hits it; the lock of the proxy is held.
func (r *ActiveRule) selects(c *conn, q request, isAtResponse bool) bool {
	rule := r.rule
	switch {
	case !rule.Links[c.link], !c.leadsTo(rule.Ports), rule.Outcome.isAtResponse() != isAtResponse, r.isUsedUp():
		return false
	case rule.Status != 0 && (q.Protocol != protocol.HTTP || c.isStream && c.upgrade.method == ""): // HTTP/2 is a stream
		return false
	case rule.Outcome == RequestFailed && q.isPipelined: // the caller would take the error for the response to an earlier request
		return false
	case !protocol.Matches(rule.Request, q.Name):
		return false
	}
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

// FirstHit is closed at the first hit.
func (r *ActiveRule) FirstHit() <-chan struct{} { return r.hasHit }

// Done is closed once all hits of the rule are over, or it has waited in vain.
func (r *ActiveRule) Done() <-chan struct{} { return r.done }

// Remove ends the rule, and returns once it holds nothing. A silent connection stays so. It can be called again.
func (r *ActiveRule) Remove(ctx context.Context) error {
	p := r.proxy
	p.mu.Lock()
	if i := slices.Index(p.rules, r); i >= 0 {
		p.rules = slices.Delete(p.rules, i, i+1)
		close(r.removed)
	}
	if r.idle != nil {
		r.idle.Stop()
	}
	p.mu.Unlock()
	return awaitGroup(ctx, &r.holds)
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
