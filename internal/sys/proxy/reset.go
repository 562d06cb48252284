package proxy

import (
	"net"
	"time"
)

// startResets resets the open connections, and starts the intervals; the lock of the proxy is held.
func (f *Fault) startResets() {
	for l := range f.Links {
		f.resetDue[l] = f.resetLink(l, nil) == 0
	}
	f.deliveries.Go(func() {
		ticks := time.Tick(f.Interval)
		for {
			select {
			case <-ticks:
				f.nextInterval()
			case <-f.healed:
				return
			}
		}
	})
}

// nextInterval lets the next message on each link cause a reset, because a reset between messages loses nothing. Links on which
// there was none during the last interval are reset now.
func (f *Fault) nextInterval() {
	f.proxy.mu.Lock()
	defer f.proxy.mu.Unlock()
	for l := range f.Links {
		if f.resetDue[l] {
			f.resetLink(l, nil)
		}
		f.resetDue[l] = true
	}
}

// resetLink resets the connections of a link, except one, and returns their number; the lock of the proxy is held.
func (f *Fault) resetLink(l Link, except *conn) (count int) {
	for c := range f.proxy.conns {
		if c.link == l && c.leadsTo(f.Ports) && c != except && c.server != nil && !c.isReset && !c.isDetached {
			c.reset()
			count++
		}
	}
	f.facts[ConnectionsReset] += int64(count)
	return count
}

// resetIfDue resets the connections of a link in the middle of a message. Either the message is lost or its answer, and the client
// cannot tell which.
func (f *Fault) resetIfDue(c *conn, server *net.TCPConn, data []byte) ([]byte, error) {
	f.proxy.mu.Lock()
	if !f.resetDue[c.link] || c.isReset {
		f.proxy.mu.Unlock()
		return data, nil
	}
	f.resetDue[c.link], c.droppedBy = false, f
	f.resetLink(c.link, c)
	f.facts[ConnectionsReset]++
	isDelivered := f.Rand.IntN(2) == 0
	f.proxy.mu.Unlock()
	if isDelivered && writeLast(server, data) == nil {
		f.wait(streamAnswerTime, nil)
	}
	c.lockedReset() // before Heal would count it again
	return nil, errReset
}
