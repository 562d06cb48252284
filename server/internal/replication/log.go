package replication

import (
	"slices"

	"chaosctl/server/internal/merge"
)

// maxCursors bounds how many epochs of other nodes are remembered. A node gets changes of forgotten epochs again.
const maxCursors = 256

func (n *Node) cursorList() []Cursor { return slices.Clone(n.cursors) }

func (n *Node) setCursor(c Cursor) {
	n.cursors = slices.DeleteFunc(n.cursors, func(other Cursor) bool {
		if other.Epoch == c.Epoch {
			c.Purged = max(c.Purged, other.Purged)
			return true
		}
		return false
	})
	if len(n.cursors) == maxCursors {
		n.cursors = n.cursors[1:]
	}
	n.cursors = append(n.cursors, c)
}

func (n *Node) setPurged(change Change) {
	n.purged = max(n.purged, change.Seq)
	o := change.Origin
	for i := range n.cursors {
		if c := &n.cursors[i]; c.Epoch == o.Epoch {
			c.Purged = max(c.Purged, o.Seq)
			return
		}
	}
	n.setCursor(Cursor{Epoch: o.Epoch, Purged: o.Seq})
}

// changeOrigin tells who made a change.
type changeOrigin struct {
	seq    int64 // number of the change
	origin merge.Origin
}

// originsFactor is how many times more origins than changes are kept in memory.
const originsFactor = 8

// remember keeps the latest changes in memory, and all that are not committed.
func (n *Node) remember(changes []Change) {
	n.tail = append(n.tail, changes...)
	keep := n.options.Tuning.Tail
	if len(n.tail) < 2*keep+len(changes) {
		return
	}
	first := 0
	for ; len(n.tail)-first > keep && n.tail[first].Seq <= n.committed; first++ {
		c := &n.tail[first]
		n.origins = append(n.origins, changeOrigin{c.Seq, c.Origin})
		if n.forgotten = c.Seq; first < n.indexed && n.latest[c.Key] == c.Seq {
			delete(n.latest, c.Key)
		}
	}
	n.tail, n.indexed = slices.Delete(n.tail, 0, first), max(0, n.indexed-first)
	if surplus := len(n.origins) - originsFactor*keep; surplus > 0 {
		n.unknown = n.origins[surplus-1].seq
		n.origins = slices.Delete(n.origins, 0, surplus)
	}
}

// skip returns the number up to which a pass needs no change that is not in memory any more. So a node need not read what it has
// just merged only to find that its peers have it.
func (n *Node) skip(p logPass) int64 {
	upto := p.after
	if n.unknown > p.after {
		return upto
	}
	first, _ := slices.BinarySearchFunc(n.origins, p.after+1, func(c changeOrigin, seq int64) int { return int(c.seq - seq) })
	for _, c := range n.origins[first:] {
		if c.seq > p.upto || !p.skip(c.seq, c.origin) {
			break
		}
		upto = c.seq
	}
	return upto
}

// recent returns a page of the changes after a number from memory, and the number that it reaches.
func (n *Node) recent(after, upto int64) ([]Change, int64) {
	first, _ := slices.BinarySearchFunc(n.tail, after+1, func(c Change, seq int64) int { return int(c.Seq - seq) })
	page := n.tail[first:]
	if len(page) > n.options.Tuning.PageSize {
		page = page[:n.options.Tuning.PageSize]
		upto = min(upto, page[len(page)-1].Seq)
	}
	return page, upto
}

// isOutdated reports whether the item has changed since. Peers must not get such a state: if the traces of a deletion are
// purged, it would bring the item back.
func (n *Node) isOutdated(c Change) bool {
	for ; n.indexed < len(n.tail); n.indexed++ { // as late as possible: most changes are sent at once or never
		n.latest[n.tail[n.indexed].Key] = n.tail[n.indexed].Seq
	}
	latest, isRecent := n.latest[c.Key]
	return isRecent && latest != c.Seq || !isRecent && c.Seq > n.forgotten
}

// firstAwaited returns the number of the first change that a client waits for, or 0.
func (n *Node) firstAwaited() int64 {
	first := int64(0)
	for _, w := range n.writes {
		for _, e := range w.edits {
			if seq := e.after.Origin.Seq; first == 0 || seq < first {
				first = seq
			}
		}
	}
	return first
}

// Failed implements Observer. Peers may have merged changes that are not in the log: the new epoch shows them that. What
// became of the waiting writes is unknown.
func (n *Node) Failed(now Time, s Start) {
	n.begin(s)
	for _, w := range slices.Clone(n.writes) {
		if w.stage == running {
			w.isIrrevocable = w.isIrrevocable || len(w.edits) > 0
			n.removeEdits(w)
		} else {
			n.end(w, Unknown)
		}
	}
	for _, sender := range slices.Clone(n.outgoing) {
		n.closeConn(now, sender.conn)
	}
	for _, receiver := range slices.Clone(n.incoming) {
		n.closeConn(now, receiver.conn)
	}
}
