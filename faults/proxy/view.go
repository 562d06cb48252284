package proxy

import (
	"slices"

	"chaosctl/internal/network/protocol"
)

// view returns a chunk with the marks that concern the rule. The same bytes can stand for several requests in two cases.
//
// A rule that names "exchange 3" sees the exchanges of a broker's connection in place of its requests. They do not line up: one exchange
// may hold ten acknowledgements, and get a delivery as its response. So a second tracker follows them.
//
// One confirm of AMQP may respond to a publish to "orders" and one to "invoices". A rule for either sees it as the response to its own.
func (r *ActiveRule) view(next chunk) chunk {
	if next.exchanges != nil && protocol.AimsAtExchanges(r.rule.Request) {
		return next.asExchange()
	}
	head := next.head()
	if head == nil || len(head.others) == 0 {
		return next
	}
	next.marks = []mark{head.preferring(r.rule.Request)}
	next.parts = slices.Clone(next.parts)
	next.parts[0].ID = next.marks[0].ID
	return next
}

// asExchange relies on the fact that an exchange, or its response, begins with the data that arrived.
func (c chunk) asExchange() chunk {
	c.marks, c.parts = nil, nil
	if c.start > 0 {
		return c
	}
	c.marks = c.exchanges.marks
	for _, part := range c.exchanges.parts {
		part.End = len(c.data) // another rule may have cut the chunk
		c.parts = append(c.parts, part)
	}
	return c
}

// preferring returns the mark of a shared response for the first of its requests that matches, if any does.
func (m mark) preferring(pattern string) mark {
	i := slices.IndexFunc(m.others, func(q *request) bool { return q.Matches(pattern) })
	if i >= 0 && !m.Matches(pattern) {
		m.request = m.others[i]
	}
	return m
}

// takeUnanswered needs mu.
func (t *requestTracker) takeUnanswered(ids []int) (all []*request) {
	for _, id := range ids {
		if q := t.unanswered[id]; q != nil {
			delete(t.unanswered, id)
			all = append(all, q)
		}
	}
	return all
}

// exchangesFromClient returns nil unless the connection has exchanges beside its requests; mu is held.
func (t *requestTracker) exchangesFromClient(next chunk, isHeld bool) *chunk {
	isFirst := t.exchanges == nil && len(next.marks) > 0 && protocol.KeepsExchanges(next.marks[0].Protocol)
	if isFirst {
		t.exchanges = newRequestTracker(protocol.NewExchanges())
	}
	if t.exchanges == nil {
		return nil
	}
	exchanges := t.exchanges.fromClient(next.data, isHeld)
	if isFirst && next.marks[0].ID > 1 { // the first bytes came in pieces, and have counted as this exchange
		exchanges.marks = nil
	}
	return &exchanges
}

// exchangesFromServer is exchangesFromClient for the other direction.
func (t *requestTracker) exchangesFromServer(data []byte) *chunk {
	if t.exchanges == nil {
		return nil
	}
	return new(t.exchanges.fromServer(data))
}
