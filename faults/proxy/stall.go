package proxy

import "time"

// ackDropper is the effect of DropAcks.
type ackDropper struct {
	passive
	*Fault
}

func (f ackDropper) onResponse(c *conn, next chunk) error {
	f.proxy.mu.Lock()
	defer f.proxy.mu.Unlock()
	if c.droppedBy == nil {
		c.droppedBy = f.Fault
	}
	f.facts[AnswersDropped] += int64(len(next.data))
	return nil
}

func (f ackDropper) onClientEnd(c *conn, _ time.Time) {
	if c.droppedBy == f.Fault {
		f.callerGaveUp()
	}
}

// delayer is the effect of DelayRequests.
type delayer struct {
	passive
	*Fault
}

func (f delayer) onRequest(c *conn, next chunk) error {
	stop := c.requests.readAhead()
	defer stop()
	f.wait(time.Until(next.arrived.Add(f.Delay)), nil)
	if time.Since(next.arrived) >= time.Millisecond { // otherwise the heal has released it at once
		f.count(MessagesDelayed)
	}
	return nil
}

func (f delayer) onClientEnd(_ *conn, lastSent time.Time) {
	if lastSent.After(f.began) && time.Since(lastSent) < f.Delay {
		f.callerGaveUp()
	}
}
