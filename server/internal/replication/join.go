package replication

import (
	"math/bits"
	"slices"
)

// joining is the state of a node with a new disk, until it has merged the logs of all peers. Its former disk may have had an
// acknowledged deletion that only absent nodes still know. An update of that memory would lose later, so the copy of a
// joining node does not count for updates.
type joining struct {
	isJoining bool
	isStored  bool  // that this node has joined, or a transaction is doing that
	owed      int64 // number of the last change that a joining peer waits for
	uncounted int64 // writes that were refused because the copies of joining nodes do not count
}

// joinIfComplete ends joining if this node has all changes that its peers had when they answered Hello.
func (n *Node) joinIfComplete() {
	if n.isStored || n.options.Peers == 0 {
		return
	}
	this := remote{cursors: n.cursors}
	lacksChanges := func(p peer) bool { return !p.ignored && (p.epochs == nil || this.position(p.epochs).All < p.last) }
	if n.isJoining && slices.ContainsFunc(n.members(), lacksChanges) {
		return
	}
	n.isJoining, n.isStored = false, true
	n.run(func(store Store) func(Time) {
		err := store.Update(Tx.SetJoined)
		return func(Time) { n.isStored = err == nil }
	})
}

// owesCursor reports whether the peer may be joining, and has yet to learn that it has the changes that it waits for.
func (s *sender) owesCursor() bool { return s.isReady() && s.told.All < s.node.owed && s.own >= s.live }

// countCopies returns the number of copies that count for a write. Those of joining nodes count if no node is missing, or if
// all of them are joining, as in a new cluster of which a node has never started.
func (n *Node) countCopies(w *write) int {
	all, joined := 1+bits.OnesCount64(w.copies), bits.OnesCount64(w.copies&^w.joining)
	if !n.isJoining {
		joined++
	}
	if joined == all || joined == 0 || all > n.options.Peers || !slices.ContainsFunc(w.edits, (*edit).isUpdate) {
		return all
	}
	return joined
}

func (e *edit) isUpdate() bool { return e.after.Memory != nil && e.after.Life == e.before.Life }
