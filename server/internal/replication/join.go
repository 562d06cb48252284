package replication

import (
	"math/bits"
	"slices"
)

// joining is the state of a node with a new disk, until it has merged the logs of all peers. Its former disk may have had an
// acknowledged deletion that only absent nodes still know. An update of that memory would lose later, so the copy of a
// joining node does not count for updates.
//
// If Options.Writes nodes are joining at the same time, the cluster is new, and they are its founders. Founders had no former
// disks, so their copies always count.
type joining struct {
	isJoining bool
	isFounder bool
	isStored  bool     // Start.HasJoined is stored, or a transaction is storing it
	newcomers []uint64 // epochs of the nodes that were joining at the same time as this one
	owed      int64    // number of the last change that a joining peer waits for
	uncounted int64    // writes that were refused because the copies of joining nodes do not count
}

// isIncomplete reports whether this node may lack acknowledged changes that its former disk had.
func (j *joining) isIncomplete() bool { return j.isJoining && !j.isFounder }

// metJoining is called with the epoch of another node that says it is joining.
func (j *joining) metJoining(epoch uint64) {
	if j.isJoining && !slices.Contains(j.newcomers, epoch) {
		j.newcomers = append(j.newcomers, epoch)
	}
}

func (j *joining) isNewcomer(p peer) bool {
	return !p.ignored && len(p.epochs) > 0 && slices.Contains(j.newcomers, p.epochs[len(p.epochs)-1].ID)
}

// joinIfComplete ends joining if this node has all changes that its peers had when they answered Hello. It also notices
// that this node is a founder. In both cases, it stores Start.HasJoined.
func (n *Node) joinIfComplete() {
	if n.isJoining {
		this := remote{cursors: n.cursors}
		newcomers, lacksChanges := 1, false
		for _, p := range n.members() {
			if n.isNewcomer(p) {
				newcomers++
			}
			lacksChanges = lacksChanges || !p.ignored && (p.epochs == nil || this.position(p.epochs).All < p.last)
		}
		n.isJoining, n.isFounder = lacksChanges, n.isFounder || newcomers >= n.options.Writes
	}
	if n.isStored || n.isIncomplete() || n.options.Peers == 0 {
		return
	}
	n.isStored = true
	n.run(func(store Store) func(Time) {
		err := store.Update(Tx.SetJoined)
		return func(Time) { n.isStored = err == nil }
	})
}

// owesCursor reports whether the peer may be joining, and has yet to learn that it has the changes that it waits for.
func (s *sender) owesCursor() bool { return s.isReady() && s.told.All < s.node.owed && s.own >= s.live }

// countCopies returns the number of copies that count for a write. Those of incomplete nodes count if no node is missing.
func (n *Node) countCopies(w *write) int {
	incomplete := w.incomplete
	if incomplete != 0 && n.isFounder {
		for i, p := range n.members() {
			if n.isNewcomer(p) { // it did not know yet that it is a founder
				incomplete &^= 1 << i
			}
		}
	}
	all, complete := 1+bits.OnesCount64(w.copies), bits.OnesCount64(w.copies&^incomplete)
	if !n.isIncomplete() {
		complete++
	}
	if complete == all || all > n.options.Peers || !slices.ContainsFunc(w.edits, (*edit).isUpdate) {
		return all
	}
	return max(1, complete) // the own copy is enough if Options.Writes is 1
}

func (e *edit) isUpdate() bool { return e.after.Memory != nil && e.after.Life == e.before.Life }
