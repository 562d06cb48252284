package proxy

import (
	"slices"
	"time"
)

const (
	maxHold           = 200 * time.Millisecond // of a request, until another one overtakes it
	maxReconnectTime  = time.Second
	maxReconnectDelay = 20 * time.Millisecond // between the first answer on the new connection and the late messages
)

// reorderer is the effect of Reorder. It holds a request until another one on the same link is answered, and only one at a time.
type reorderer struct {
	passive
	*Fault

	// Guarded by Proxy.mu:
	held        map[Link]chan struct{} // closed when a later request has overtaken the held one
	reconnected map[Link]chan struct{} // closed when a new stream works
}

func (reorderer) aimsAt(m mark, d direction) bool { return d == toServer && m.isChange() }

func (f reorderer) onRequest(c *conn, next chunk) error {
	if next.isStream {
		return f.reorderStream(c, next.data)
	}
	if f.peekChange(c, next) == nil {
		return nil
	}
	overtaken := f.overtakeOrHold(c)
	if overtaken != nil {
		f.hold(c.link, overtaken)
	}
	return nil
}

func (f reorderer) onResponse(c *conn, next chunk) error {
	f.countDropped(c, next)
	f.proxy.mu.Lock()
	defer f.proxy.mu.Unlock()
	if c.overtaken != nil {
		close(c.overtaken)
		c.overtaken = nil
	}
	if reconnected := f.reconnected[c.link]; reconnected != nil && next.isStream && next.isFirst {
		close(reconnected)
		delete(f.reconnected, c.link)
	}
	return nil
}

// overtakeOrHold returns nil if the request of the connection overtakes a held one. Otherwise, the request must be held
// until the returned channel is closed.
func (f reorderer) overtakeOrHold(c *conn) (overtaken chan struct{}) {
	f.proxy.mu.Lock()
	defer f.proxy.mu.Unlock()
	if c.overtaken = f.held[c.link]; c.overtaken != nil {
		delete(f.held, c.link)
		return nil
	}
	overtaken = make(chan struct{})
	f.held[c.link] = overtaken
	return overtaken
}

// hold returns when a later request has overtaken the held one, or after maxHold.
func (f reorderer) hold(l Link, overtaken chan struct{}) {
	isOvertaken := f.wait(maxHold, overtaken)
	f.proxy.mu.Lock()
	defer f.proxy.mu.Unlock()
	if f.held[l] == overtaken {
		delete(f.held, l)
	}
	if isOvertaken {
		f.facts[MessagesReordered]++
	} else {
		f.facts[RequestsHeldInVain]++
	}
}

// reorderStream resets the client's side of a connection. It delivers the data that it has received there after
// the client has connected again.
func (f reorderer) reorderStream(c *conn, data []byte) error {
	if f.spares(c) {
		return nil
	}
	data = slices.Concat(data, takeWaiting(c))
	f.dropAnswers(c)
	f.proxy.mu.Lock()
	reconnected := f.reconnected[c.link]
	if reconnected == nil {
		reconnected = make(chan struct{})
		f.reconnected[c.link] = reconnected
	}
	f.proxy.mu.Unlock()
	reset(c.client.TCPConn)
	isLate := f.wait(maxReconnectTime, reconnected)
	f.wait(f.randomDelay(maxReconnectDelay), nil)
	err := writeLast(c.server, data)
	<-time.After(streamAnswerTime)
	switch {
	case !isLate:
	case c.answersHaveEnded(): // a server may fence off the earlier connections of a peer, which is the defense under test
		f.count(lateMessagesRefused)
	case err == nil:
		f.count(MessagesReordered)
	}
	return c.resetNow()
}

// takeWaiting returns the data that a client has sent meanwhile, up to a request at which a stage aims.
func takeWaiting(c *conn) (data []byte) {
	for range c.requests.waiting() {
		next := c.requests.next()
		c.proxy.mu.Lock()
		chain := c.proxy.chain(c, toServer)
		hasTarget := slices.ContainsFunc(next.marks, func(m mark) bool { return isTarget(chain, m, toServer) })
		c.proxy.mu.Unlock()
		if hasTarget {
			break
		}
		data = append(data, next.data...)
	}
	return data
}
