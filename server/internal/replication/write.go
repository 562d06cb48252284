package replication

import (
	"math/bits"
	"slices"
	"time"

	"chaosctl/server/internal/merge"
)

// write is a client's request that waits for its copies.
type write struct {
	id         uint64
	began      time.Duration
	deadline   time.Duration
	stage      stage
	try        int // counts how often the transaction ran
	edits      []*edit
	last       int64    // number of its last change
	isLocal    bool     // its changes mean nothing to other nodes: see merge.Item.IsLocal
	sent       []uint64 // by peer: number of the Changes that has the last of its changes; 0 if there is none
	copies     uint64   // set of the peers that have it
	denied     uint64   // set of the peers that cannot store it
	judged     uint64   // set of the peers whose Ack for it was seen
	incomplete uint64   // set of the peers whose Ack had IsIncomplete
	ends       []end    // see there
	isFinal    bool     // see Node.acknowledge
	holds      int      // how many calls of Node.restoreEnds it waits for
	updates    []edit   // of all tries, if they may follow a rename
	answered   bool     // another node may have merged some of it, even if that does not count
	// isIrrevocable is set if the write cannot be withdrawn. It has made a deletion final, or a failed commit has discarded its edits.
	isIrrevocable bool
	isCanceled    bool
	isDependent   bool // on a refused write: it is withdrawn, too, and then runs again
	isLost        bool // another change has removed some of its effect
}

type stage int

const (
	running   stage = iota // the client's transaction
	waiting                // for copies
	refused                // waits to be withdrawn
	withdrawn              // waits until that is stored
)

// edit is what a write made of one item.
type edit struct {
	write         *write
	try           int // of the write
	before, after merge.Item
	current       merge.Item // the latest state of the item
	former        merge.Item // as before, with what other nodes changed since: the item returns to it if the write is refused
	times         []int64    // of the changes that it made, also in earlier tries
	overwriter    *edit      // a later write of this node that changed the same fields
	gone          bool       // another node's change or the withdrawal of a write has removed the effect
}

// Begin returns the number of a client's write. The transaction of the write must pass it to Prepared.
func (n *Node) Begin(now Time) uint64 {
	n.nextWrite++
	n.writes = append(n.writes, &write{
		id: n.nextWrite, began: now.Elapsed, deadline: now.Elapsed + n.options.Timeout, sent: make([]uint64, len(n.peers)),
	})
	n.dialIfNeeded()
	return n.nextWrite
}

// dialIfNeeded has the driver try all peers again if there are too few connections for a write.
func (n *Node) dialIfNeeded() {
	connected := 0
	for _, p := range n.members() {
		if p.sender != nil {
			connected++
		}
	}
	if connected+1 >= n.options.Writes {
		return
	}
	for i := range n.members() {
		if n.peers[i].sender == nil {
			n.output.Dial = append(n.output.Dial, i)
		}
	}
}

// Cancel ends a write that changed nothing, or whose transaction failed. No Decision follows.
func (n *Node) Cancel(id uint64) {
	w := n.write(id)
	switch {
	case w == nil:
	case len(w.edits) == 0:
		n.drop(w)
	default: // an earlier try may have left something
		w.isCanceled = true
		n.refuse(w)
	}
}

func (n *Node) write(id uint64) *write {
	i, found := slices.BinarySearchFunc(n.writes, id, func(w *write, id uint64) int { return int(w.id) - int(id) })
	if !found {
		return nil
	}
	return n.writes[i]
}

func (n *Node) end(w *write, s Status) {
	if n.write(w.id) == nil {
		return // the commit failed meanwhile
	}
	n.output.Decisions = append(n.output.Decisions, Decision{
		Write: w.id, Status: s, Copies: n.countCopies(w),
		Reachable: w.answered || w.copies|w.denied != 0, Holders: w.copies, Deniers: w.denied,
	})
	n.drop(w)
}

func (n *Node) drop(w *write) {
	n.writes = slices.DeleteFunc(n.writes, func(other *write) bool { return other == w })
	n.removeEdits(w)
}

func (n *Node) removeEdits(w *write) {
	for _, e := range w.edits {
		others := slices.DeleteFunc(n.edits[e.after.Key], func(other *edit) bool { return other == e })
		if len(others) == 0 {
			delete(n.edits, e.after.Key)
		} else {
			n.edits[e.after.Key] = others
		}
	}
	w.edits = nil
}

// retry has the client's transaction run again: another write came first.
func (n *Node) retry(now Time, w *write) {
	if now.Elapsed >= w.deadline {
		n.refuse(w)
		return
	}
	w.stage = running
	n.output.Decisions = append(n.output.Decisions, Decision{Write: w.id, Status: Retry})
}

// Prepared implements Observer.
func (n *Node) Prepared(now Time, changes []Change) {
	before := n.last
	var own []merge.Item
	var made, lost []*write
	for _, c := range changes {
		n.last = c.Seq
		w := n.write(c.Write)
		if w == nil {
			lost = n.changed(c, lost)
			made = n.finalized(c, made)
		} else {
			if !slices.Contains(made, w) {
				w.begin()
				made = append(made, w)
			}
			n.edit(w, c)
		}
		for _, e := range n.edits[c.Key] {
			e.current = c.Item
		}
		if c.Origin == (merge.Origin{Epoch: n.epoch(), Seq: c.Seq}) && !c.IsLocal() {
			own = append(own, c.Item)
		}
	}
	n.remember(changes)
	n.chooseSpares()
	for _, p := range n.peers {
		if p.sender != nil && len(own) > 0 {
			p.sender.prepared(before, own)
		}
	}
	for _, w := range lost {
		w.isLost = true
		n.decide(now, w)
	}
}

// begin starts the wait for a try of the write.
func (w *write) begin() {
	w.stage, w.copies, w.denied, w.judged, w.incomplete, w.isLocal = waiting, 0, 0, 0, 0, true
	w.ends, w.isFinal, w.isLost = nil, false, false
	w.try++
	clear(w.sent)
}

func (n *Node) edit(w *write, c Change) {
	w.last, w.isLocal = c.Seq, w.isLocal && c.IsLocal()
	made := &edit{write: w, try: w.try, before: c.Before, after: c.Item, former: c.Before, times: merge.Times(c.Before, c.Item)}
	n.noteUpdate(made)
	isOld := func(e *edit) bool { return e.write == w && e.after.Key == c.Key }
	if i := slices.IndexFunc(w.edits, isOld); i >= 0 { // from an earlier try
		made.times = append(made.times, w.edits[i].times...)
		made.former = merge.Join(made.former, n.withdraw(w.edits[i]))
	}
	w.edits = append(slices.DeleteFunc(w.edits, isOld), made)
	edits := slices.DeleteFunc(n.edits[c.Key], isOld)
	for _, e := range edits {
		if !e.gone && e.overwriter == nil && !merge.Keeps(e.before, e.after, c.Item) {
			e.overwriter = made
		}
	}
	n.edits[c.Key] = append(edits, made)
}

// isCurrent reports whether the edit is one of the last try that changed anything. The others must not make the write run again, because
// it may never return to their keys: a memory can get another key between two tries.
func (e *edit) isCurrent() bool { return e.try == e.write.edits[len(e.write.edits)-1].try }

// isLost reports whether a state does not show what the write made of the item, apart from what later writes of this node
// changed.
func (e *edit) isLost(state merge.Item) bool {
	last := e
	for last.overwriter != nil {
		last = last.overwriter
	}
	return last.gone || !merge.Keeps(e.before, last.after, state) || last != e && merge.Voids(e.before, e.after, state)
}

// changed looks at the waiting writes of an item that another node or the withdrawal of a write has changed. It adds those
// whose effect is gone to lost.
func (n *Node) changed(c Change, lost []*write) []*write {
	edits := n.edits[c.Key]
	for _, e := range slices.Backward(edits) {
		if e.gone && merge.Keeps(e.before, e.after, c.Item) {
			e.gone = false // the withdrawal of a later write has brought it back
		}
		if !e.isLost(c.Item) {
			continue
		}
		e.gone = !merge.KeepsSome(e.before, e.after, c.Item)
		for _, other := range edits {
			if other.overwriter == e {
				other.overwriter = nil
			}
		}
		if e.write.stage == waiting && e.isCurrent() && !slices.Contains(lost, e.write) {
			lost = append(lost, e.write)
		}
	}
	return lost
}

// learned adds received items to the states to which refused writes return.
func (n *Node) learned(items []merge.Item) {
	if len(n.edits) == 0 {
		return
	}
	for _, i := range items {
		for _, e := range n.edits[i.Key] {
			e.former = merge.Join(e.former, i)
		}
	}
}

// Committed implements Observer.
func (n *Node) Committed(now Time, last int64) {
	n.committed, n.trimmer.isEmpty = max(n.committed, last), false
	n.decideAll(now)
}

func (n *Node) decideAll(now Time) {
	for _, w := range slices.Clone(n.writes) {
		n.decide(now, w)
	}
}

// decide ends the wait of a write if there is nothing more to expect.
func (n *Node) decide(now Time, w *write) {
	switch {
	case w.stage != waiting || w.holds > 0:
		return
	case w.isLost:
		n.retry(now, w)
		return
	case w.last > n.committed:
		return
	}
	if n.countCopies(w) >= n.options.Writes || w.isLocal {
		if w.isDependent = !w.isIrrevocable && slices.ContainsFunc(w.edits, n.dependsOnRefused); w.isDependent {
			n.refuse(w)
		} else {
			n.acknowledge(w)
		}
		return
	}
	isOpen := now.Elapsed < w.deadline && n.mayBeAcknowledged(w)
	switch {
	case n.knowsEnd(w) || len(w.ends) > 0 && !isOpen:
		n.restoreEnds(w)
	case isOpen:
	default:
		if 1+bits.OnesCount64(w.copies) >= n.options.Writes {
			n.uncounted++
		}
		n.refuse(w)
	}
}

// mayBeAcknowledged reports whether a peer may still answer. Even if there are too few peers, the client learns how many have
// the write.
func (n *Node) mayBeAcknowledged(w *write) bool {
	for i, p := range n.members() {
		if !p.ignored && (p.sender != nil || p.refused <= w.began) && (w.copies|w.denied)&(1<<i) == 0 {
			return true
		}
	}
	return false
}
