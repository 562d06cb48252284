//go:build integration

package simulation

import (
	"slices"
	"time"

	"chaosctl/server/internal/replication"
)

// link is a connection. Messages in one direction arrive in order. While the network is cut, they wait, as with TCP.
type link struct {
	cluster *cluster
	id      replication.Conn
	ends    [2]end
}

// end is one side of a link.
type end struct {
	node    *node
	run     int // of the node when the link was opened
	closed  bool
	arrival int64                 // of the last message to this end
	held    []replication.Message // while the network is cut
}

const connectTimeout = 30 * time.Millisecond

// reaches reports whether messages get from one node to another.
func (n *node) reaches(other *node) bool {
	return !n.isolated && !other.isolated && !slices.Contains(other.deaf, n.index)
}

// peerNode returns the node behind a peer number.
func (n *node) peerNode(peer int) *node {
	if peer >= n.index {
		peer++
	}
	return n.cluster.nodes[peer]
}

// latency varies from message to message, so that one can overtake those on other connections.
func (n *node) latency() time.Duration {
	return time.Duration(50+n.cluster.random.IntN(300))*time.Microsecond + n.cluster.upTo(2*n.slow)
}

// dial opens a connection to a peer, and tries again until it succeeds.
func (n *node) dial(peer int) {
	other := n.peerNode(peer)
	began := n.time().Elapsed
	n.when(n.latency()+other.latency(), func() {
		if !n.reaches(other) || !other.reaches(n) || n.cluster.now < other.pausedUntil {
			n.when(connectTimeout, func() { n.unreachable(peer, began, false) })
			return
		}
		if other.core == nil {
			n.unreachable(peer, began, true)
			return
		}
		c := n.cluster
		l := &link{cluster: c, id: replication.Conn(len(c.links) + 1)}
		l.ends = [2]end{{node: n, run: n.run}, {node: other, run: other.run}}
		c.links = append(c.links, l)
		other.core.Accepted(other.time(), l.id)
		other.carryOut()
		n.core.Opened(n.time(), l.id, peer)
		n.carryOut()
	})
}

func (n *node) unreachable(peer int, began time.Duration, refused bool) {
	n.core.Unreachable(n.time(), peer, began, refused)
	n.carryOut()
	n.when(5*time.Millisecond, func() { n.dial(peer) })
}

func (c *cluster) link(id replication.Conn) *link { return c.links[id-1] }

func (l *link) side(n *node) int {
	if l.ends[0].node == n {
		return 0
	}
	return 1
}

func (c *cluster) send(from *node, m replication.Envelope) {
	l := c.link(m.Conn)
	side := l.side(from)
	if !l.ends[side].closed {
		l.carry(1-side, m.Message)
	}
}

// carry brings a message to one side.
func (l *link) carry(to int, m replication.Message) {
	receiver, sender := &l.ends[to], l.ends[1-to].node
	if len(receiver.held) > 0 || !sender.reaches(receiver.node) {
		receiver.held = append(receiver.held, m)
		return
	}
	receiver.arrival = max(receiver.arrival+1, l.cluster.now+int64(sender.latency()))
	l.cluster.events.push(event{at: receiver.arrival, do: func() { l.deliver(to, m) }})
}

func (l *link) deliver(to int, m replication.Message) {
	e := &l.ends[to]
	if e.closed || e.node.run != e.run {
		l.reset(1 - to)
		return
	}
	e.node.do(e.run, func() {
		if e.closed {
			return
		}
		if l.cluster.trace.messages {
			l.cluster.log("%d to %d: %T %+v", l.ends[1-to].node.index, e.node.index, m, m)
		}
		e.node.core.Received(e.node.time(), l.id, m)
		e.node.carryOut()
	})
}

// release sends the messages that waited for the network.
func (l *link) release() {
	for to := range l.ends {
		held := l.ends[to].held
		l.ends[to].held = nil
		for _, m := range held {
			l.carry(to, m)
		}
	}
}

// close ends the link at one side. What it has not sent is discarded. The other side notices it if the network is not cut.
func (l *link) close(by *node) {
	side := l.side(by)
	if l.ends[side].closed {
		return
	}
	l.ends[side].closed = true
	l.ends[1-side].held = nil
	if side == 0 && by.core != nil {
		l.redial(by)
	}
	if by.reaches(l.ends[1-side].node) {
		l.cluster.after(by.latency(), func() { l.reset(1 - side) })
	}
}

func (l *link) redial(n *node) {
	for peer := range n.cluster.Nodes - 1 {
		if n.peerNode(peer) == l.ends[1].node {
			n.when(time.Millisecond, func() { n.dial(peer) })
		}
	}
}

// reset tells one side that the other has closed the link.
func (l *link) reset(side int) {
	e := &l.ends[side]
	if e.closed || e.node.run != e.run || !l.ends[1-side].node.reaches(e.node) {
		return
	}
	e.node.do(e.run, func() {
		if e.closed {
			return
		}
		e.closed = true
		e.node.core.Closed(e.node.time(), l.id)
		e.node.carryOut()
		if side == 0 {
			l.redial(e.node)
		}
	})
}
