package proxy

import (
	"slices"

	"chaosctl/internal/network/protocol"
	"chaosctl/internal/stdlib/each"
)

func (c *conn) mayGetError() bool {
	return c.hasRule(func(r *ActiveRule) bool { return r.rule.Outcome == ServerError })
}

func (r *ActiveRule) suitsError(m mark) bool {
	return r.rule.Outcome != ServerError || m.CanGet(r.rule.Error)
}

// noteUnsuited explains a miss; the lock of the proxy is held.
func (r *ActiveRule) noteUnsuited(reason string) {
	r.result.Unsuited++
	r.result.WhyUnsuited = each.AppendNew(r.result.WhyUnsuited, reason)
}

// substitute replaces the request at the head of a chunk. The hit stays open until the server responds, also beyond its rule.
func (h *hit) substitute(next chunk) {
	t := h.conn.tracker
	t.mu.Lock()
	s, ok := t.conversation.Substitute(h.request.Request, h.rule.rule.Error, next.data)
	if ok {
		h.conn.hasStandIns = true
		h.request.standIn = slices.Concat(next.data[:s.Start-next.start], s.StandIn, next.data[s.End-next.start:])
		h.raises = s.Error
		t.substituted[h.request.ID] = h
	}
	t.mu.Unlock()
	if !ok {
		h.settle(false)
	}
}

// withStandIn returns a chunk of the client as a rule has changed it.
func (c chunk) withStandIn() chunk {
	if head := c.head(); head != nil && head.standIn != nil {
		c.data = head.standIn
		head.standIn = nil
	}
	return c
}

// outgoing returns the bytes for the receiver of a chunk.
func (c *conn) outgoing(d direction, next chunk) []byte {
	if d == toClient || !c.hasStandIns {
		return next.data
	}
	c.tracker.mu.Lock()
	defer c.tracker.mu.Unlock()
	return c.tracker.conversation.ToServer(next.data)
}

// settleHits must run without mu, which ranks below the lock of the proxy.
func (t *requestTracker) settleHits(settled []protocol.Settlement) {
	for _, s := range settled {
		t.mu.Lock()
		h := t.substituted[s.ID]
		delete(t.substituted, s.ID)
		t.mu.Unlock()
		h.settle(s.IsRaised)
	}
}

// retractHits runs after both directions of the connection have ended.
func (t *requestTracker) retractHits() {
	for _, h := range t.substituted {
		h.settle(false)
	}
}

// settle ends a hit. One whose error never came does not use up its rule.
func (h *hit) settle(isRaised bool) {
	defer h.end()
	defer h.follow()
	r := h.rule
	r.proxy.mu.Lock()
	defer r.proxy.mu.Unlock()
	if isRaised {
		h.evidence.Outcome = ServerError + Outcome(" "+h.raises)
		h.logOutcome(h.evidence.Outcome)
		r.announceHit()
		return
	}
	h.logOutcome("")
	r.noteUnsuited("an earlier error or the end of its connection came first")
	r.hits = slices.DeleteFunc(r.hits, func(other *hit) bool { return other == h })
	r.result.Count--
	if r.result.Count+r.result.Reconnects == 0 {
		r.result.Links = nil
	}
	if r.rule.IsPerName {
		name := r.proxy.catalogs[h.conn.link].Name(h.request.Name)
		r.perName[name] = min(r.perName[name], r.rule.Count) - 1
	}
}
