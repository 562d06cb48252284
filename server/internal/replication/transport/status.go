package transport

import (
	"sync/atomic"
	"time"

	"chaosctl/server/internal/replication"
)

// writeCounts counts client writes by result.
type writeCounts struct{ met, timeout, unreachable atomic.Int64 }

func (c *writeCounts) add(d replication.Decision) {
	switch {
	case d.Status == replication.Acknowledged:
		c.met.Add(1)
	case d.Reachable:
		c.timeout.Add(1)
	default:
		c.unreachable.Add(1)
	}
}

// lag measures how long a peer has been behind. It waits until the peer has reached the end of the log as it was at some
// time, and then takes the next end.
type lag struct {
	goal    int64         // number of a change
	goalAt  time.Duration // when it was the last one
	current time.Duration // when the last reached goal was the last change

	// Kept while there is no connection:
	merged   int64         // number of the last change that the peer has
	compared time.Duration // when all items were last compared
}

func (l *lag) update(now time.Duration, last int64, p replication.PeerStatus) {
	if p.Connected {
		l.merged, l.compared = p.Merged, max(l.compared, p.Compared)
	}
	if l.merged >= l.goal {
		l.current, l.goal, l.goalAt = l.goalAt, last, now
	}
}

// PeerStatus describes a peer for operators.
type PeerStatus struct {
	URL         string
	Connected   bool
	Problem     string        // why there is no connection; empty if there is one
	IsLegacy    bool          // it is an ai-memory 0.6.0
	Behind      int64         // changes that the peer may not have
	BehindSince time.Duration // how long it has lacked some of them
	RoundTrip   time.Duration // the longest of late
	ClockAhead  time.Duration // of this node's clock
	Compared    time.Time     // when all items were compared with the peer's; zero if they were not

	Pushed, Pulled int64 // items since the start; Pulled only for a guest
}

// Status describes the replication of a node for operators.
type Status struct {
	Peers                     []PeerStatus
	Waiting                   int           // client writes that wait for their copies
	Met, Timeout, Unreachable int64         // client writes since the start, by result
	Undone                    int64         // refused writes that were undone
	Repaired                  int64         // items that a comparison found missing on a peer
	Rejected                  int64         // connections of strangers
	ClockOffset               time.Duration // of the cluster's clock
	IsClockReliable           bool          // see Driver.Now
	IsJoining                 bool          // see replication.Start.HasJoined
	Needed                    int           // copies of an acknowledged write
}

// Status returns a snapshot.
func (d *Driver) Status() Status {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := d.now()
	node, clock := d.node.Status(now), d.clock.Load()
	s := Status{
		Waiting: node.Waiting, Undone: node.Undone, Repaired: node.Repaired, Rejected: d.rejected.Load(),
		Met: d.counts.met.Load(), Timeout: d.counts.timeout.Load(), Unreachable: d.counts.unreachable.Load(),
		ClockOffset: time.Duration(clock.start-now.Wall) + now.Elapsed, IsClockReliable: clock.isReliable, Needed: d.Needed(),
		IsJoining: node.IsJoining,
	}
	for i, p := range d.peers {
		p.lag.update(now.Elapsed, node.Last, node.Peers[i])
		status := PeerStatus{
			URL: p.url, Connected: node.Peers[i].Connected, Behind: max(0, node.Last-p.lag.merged),
			RoundTrip: node.Peers[i].RoundTrip, ClockAhead: node.Peers[i].ClockAhead,
			Pushed: p.pushed.Load(), Pulled: p.pulled.Load(), IsLegacy: p.isLegacy.Load(),
		}
		if status.Behind > 0 {
			status.BehindSince = now.Elapsed - p.lag.current
		}
		if p.lag.compared > 0 {
			status.Compared = d.started.Add(p.lag.compared)
		}
		if problem := p.problem.Load(); problem != nil {
			status.Problem = *problem
		}
		s.Peers = append(s.Peers, status)
	}
	return s
}

// updateLags must be called with the lock.
func (d *Driver) updateLags(now replication.Time, status replication.NodeStatus) {
	for i, p := range d.peers {
		p.lag.update(now.Elapsed, status.Last, status.Peers[i])
	}
}
