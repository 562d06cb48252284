package proxy

import "time"

// resetter is the effect of ResetConnections.
type resetter struct {
	passive
	*Fault
	isDue map[Link]bool // the next message resets the connections of the link; guarded by Proxy.mu
}

// start resets the open connections, and starts the intervals; the lock of the proxy is held.
func (f resetter) start() {
	for l := range f.Links {
		f.isDue[l] = f.resetLink(l, nil) == 0
	}
	f.tasks.Go(func() {
		ticks := time.Tick(f.Interval)
		for {
			select {
			case <-ticks:
				f.nextInterval()
			case <-f.removed:
				return
			}
		}
	})
}

// nextInterval lets the next message on each link cause a reset, because a reset between messages loses nothing. Links on which
// there was none during the last interval are reset now.
func (f resetter) nextInterval() {
	f.proxy.mu.Lock()
	defer f.proxy.mu.Unlock()
	for l := range f.Links {
		if f.isDue[l] {
			f.resetLink(l, nil)
		}
		f.isDue[l] = true
	}
}

// resetLink resets the connections of a link, except one, and returns their number; the lock of the proxy is held.
func (f resetter) resetLink(l Link, except *conn) (count int) {
	for c := range f.proxy.conns {
		if c.link == l && c.leadsTo(f.Ports) && c != except && c.server != nil && !c.isReset && !c.isDetached {
			c.reset()
			count++
		}
	}
	f.facts[ConnectionsReset] += int64(count)
	return count
}

// onRequest resets the connections of a link in the middle of a message. Either the message is lost or its answer, and the client
// cannot tell which.
func (f resetter) onRequest(c *conn, next chunk) error {
	f.proxy.mu.Lock()
	if !f.isDue[c.link] || c.isReset {
		f.proxy.mu.Unlock()
		return nil
	}
	f.isDue[c.link] = false
	c.droppedBy = f.Fault
	f.resetLink(c.link, c)
	f.facts[ConnectionsReset]++
	isDelivered := f.Rand.IntN(2) == 0
	f.proxy.mu.Unlock()
	if isDelivered && writeLast(c.server, next.data) == nil {
		f.wait(streamAnswerTime, nil)
	}
	return c.resetNow()
}
