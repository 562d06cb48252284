package replication

import (
	"errors"
	"slices"

	"chaosctl/server/internal/merge"
)

// purgesPerTerm is how often traces are purged in Tuning.KeepDeleted.
const purgesPerTerm = 30

// purgeIfDue removes the traces of items that were deleted long ago. Connected peers must have merged them before. Other
// peers notice what they missed: see receiver.hello. Without a connection to a majority, a node keeps the traces that it made
// itself. Otherwise two nodes could miss traces of each other, and each would remove what the other one has.
func (n *Node) purgeIfDue(now Time) {
	keep := n.options.Tuning.KeepDeleted
	time, reliable := n.ClusterTime(now)
	if !reliable || now.Elapsed-n.purgedAt < keep/purgesPerTerm {
		return
	}
	merged, connected := n.committed, 0
	for _, s := range n.outgoing {
		if !s.isReady() { // it has sent Hello, which says what is purged
			return
		}
		merged = min(merged, s.merged())
		if s.peer < n.options.Peers {
			connected++
		}
	}
	this, hasMajority := remote{epochs: n.epochs}, connected >= (n.options.Peers+1)/2
	mustKeep := func(c Change) bool { return c.Seq > merged || !hasMajority && this.made(c.Origin) }
	n.purgedAt, n.purging = now.Elapsed, true
	n.purges++
	n.run(func(store Store) func(Time) {
		purged, _ := purge(store, time-int64(keep), mustKeep) // the next purge tries again
		return func(now Time) {
			n.purging = false
			for _, c := range purged {
				n.setPurged(c)
			}
			for _, s := range slices.Clone(n.outgoing) {
				if len(purged) > 0 && (!s.isReady() || s.merged() < n.purged) { // its Hello was sent before
					n.closeConn(now, s.conn)
				}
				s.advance()
			}
		}
	})
}

// purge removes the traces of items that were deleted before a time, and returns them.
func purge(store Store, before int64, mustKeep func(Change) bool) (purged []Change, err error) {
	for {
		changes, err := store.Deleted(before, pageOfPurge)
		isFull := len(changes) == pageOfPurge
		changes = slices.DeleteFunc(changes, mustKeep)
		if err != nil || len(changes) == 0 {
			return purged, err
		}
		var removed []Change
		err = store.Update(func(tx Tx) error {
			removed, err = removeTraces(tx, changes)
			return err
		})
		if err != nil {
			return purged, err
		}
		if purged = append(purged, removed...); !isFull {
			return purged, nil
		}
	}
}

// removeTraces removes the traces of deletions and returns them. It leaves out items that have changed since they were read.
func removeTraces(tx Tx, traces []Change) (removed []Change, err error) {
	for _, c := range traces {
		current, err := tx.Get(c.Key)
		if err != nil {
			return nil, err
		}
		if current.Origin != c.Origin {
			continue
		}
		if err := errors.Join(tx.SetPurged(c), tx.Put(merge.Item{Key: c.Key})); err != nil {
			return nil, err
		}
		removed = append(removed, c)
	}
	return removed, nil
}

const pageOfPurge = 1000 // items in a transaction

// hello answers a node that opened a connection. If it has purged traces of deletions that this node never got, this node
// cannot know which of its items were deleted. It then removes all that the other node had, and gets them again.
func (r *receiver) hello(now Time, m *Hello) {
	n := r.node
	if m.Protocol < Protocol || m.Cluster != n.options.Cluster || len(m.Epochs) == 0 {
		n.send(r.conn, &Welcome{Protocol: Protocol, Cluster: n.options.Cluster})
		n.closeConn(now, r.conn)
		return
	}
	if !n.missedDeletion(m) {
		r.welcome(now, m, false)
		return
	}
	peer := remote{epochs: m.Epochs, cursors: slices.Clone(m.Cursors)}
	n.run(func(store Store) func(Time) {
		err := removeKnown(store, &peer)
		return func(now Time) {
			switch {
			case r.closed:
			case err != nil:
				n.closeConn(now, r.conn)
			default:
				r.welcome(now, m, true)
			}
		}
	})
}

// missedDeletion reports whether a node has purged the trace of a deletion that this one may not know.
func (n *Node) missedDeletion(m *Hello) bool {
	own := remote{epochs: n.epochs, cursors: n.cursors}
	return own.position(m.Epochs).All < m.Purged && slices.ContainsFunc(m.Cursors, func(c Cursor) bool {
		return c.Purged > 0 && !own.has(merge.Origin{Epoch: c.Epoch, Seq: c.Purged})
	})
}

func (r *receiver) welcome(now Time, m *Hello, isEmpty bool) {
	n := r.node
	r.epochs = m.Epochs
	if m.IsJoining {
		n.owed = n.last
		n.metJoining(r.epoch())
	}
	n.send(r.conn, &Welcome{
		Protocol: Protocol, Cluster: n.options.Cluster, Epochs: n.epochs, Cursors: n.cursorList(), Wall: now.Wall,
		Last: n.last, IsEmpty: isEmpty, IsJoining: n.isJoining,
	})
}

// removeKnown removes the items whose states another node has or had.
func removeKnown(store Store, peer *remote) error {
	for after, more := (merge.Key{}), true; more; {
		changes, err := store.Items(after, pageOfPurge)
		if err != nil {
			return err
		}
		err = store.Update(func(tx Tx) error {
			for _, c := range changes {
				current, err := tx.Get(c.Key)
				if err == nil && peer.has(current.Origin) {
					err = tx.Put(merge.Item{Key: c.Key})
				}
				if err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
		if more = len(changes) == pageOfPurge; more {
			after = changes[len(changes)-1].Key
		}
	}
	return nil
}

// hasGreeted reports whether another node has an open connection to this one that works. Only then is it known that this
// node has no items that the other one deleted and forgot.
func (n *Node) hasGreeted(now Time, epoch uint64) bool {
	return slices.ContainsFunc(n.incoming, func(r *receiver) bool {
		return r.epoch() == epoch && now.Elapsed-r.heard < 2*n.options.Tuning.Silence
	})
}
