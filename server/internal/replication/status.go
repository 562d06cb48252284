package replication

import "time"

// NodeStatus is a snapshot for operators and metrics.
type NodeStatus struct {
	Peers    []PeerStatus // by number
	Last     int64        // number of the last change
	Waiting  int          // client writes that wait for their copies
	Undone   int64        // refused writes that were undone
	Repaired int64        // items that a comparison found missing on a peer

	IsJoining bool  // see Start.HasJoined
	Uncounted int64 // writes that were refused because the copies of joining nodes do not count
}

// PeerStatus is what a node knows of a peer.
type PeerStatus struct {
	Connected  bool
	Ignored    bool          // the address leads to this node, to the same one as another address, or to another cluster
	Merged     int64         // number of the last change that the peer has, with all before it
	Unanswered int           // bytes that it has not acknowledged
	RoundTrip  time.Duration // the longest of late
	ClockAhead time.Duration
	Compared   time.Duration // monotonic time when the last comparison of all items ended; 0 if there was none
}

// Status returns a snapshot.
func (n *Node) Status(now Time) NodeStatus {
	status := NodeStatus{
		Last: n.last, Waiting: len(n.writes), Undone: n.undone, Repaired: n.repaired, IsJoining: n.isJoining, Uncounted: n.uncounted,
	}
	for _, p := range n.peers {
		peer := PeerStatus{Ignored: p.ignored}
		if p.clock.known {
			peer.ClockAhead = time.Duration(p.clock.start-now.Wall) + now.Elapsed
		}
		if s := p.sender; s != nil {
			peer.Connected, peer.Merged, peer.Unanswered = true, s.merged(), s.pending
			peer.RoundTrip, peer.Compared = s.longest, s.finished
		}
		status.Peers = append(status.Peers, peer)
	}
	return status
}
