package replication

import (
	"slices"
	"time"

	"chaosctl/server/internal/merge"
)

// receiver merges the changes of one peer.
type receiver struct {
	node     *Node
	conn     Conn
	closed   bool
	epochs   []Epoch // of the other node, after Hello
	waiting  []*Changes
	merging  []*Changes
	barriers int           // see undoTrimmer.mark
	arrived  time.Duration // when the last Changes came
	series   int           // Changes that came with short pauses
	due      time.Duration // when to merge the waiting ones
	latest   time.Duration // upper limit of due
	liveness
}

func (r *receiver) received(now Time, m Message) {
	n := r.node
	if _, isFirst := m.(*Hello); !isFirst {
		r.replaceOthers(now)
	}
	switch m := m.(type) {
	case *Hello:
		r.hello(now, m)
	case *Ping:
		if m.Barrier {
			r.barriers++
		}
		n.send(r.conn, &Pong{Sent: m.Sent, Wall: now.Wall, Cursors: n.cursorList(), Sources: n.sources(now)})
	case *Changes:
		r.collect(now, m)
		r.merge(now)
	case *Compare:
		r.compare(m)
	}
}

// epoch returns the present epoch of the other node, or 0 before Hello.
func (r *receiver) epoch() uint64 {
	if len(r.epochs) == 0 {
		return 0
	}
	return r.epochs[len(r.epochs)-1].ID
}

// replaceOthers closes earlier connections from the same node. It has given them up, even if that news was lost.
func (r *receiver) replaceOthers(now Time) {
	isOther := func(other *receiver) bool { return other != r && hasEpoch(r.epochs, other.epoch()) }
	for i := slices.IndexFunc(r.node.incoming, isOther); i >= 0; i = slices.IndexFunc(r.node.incoming, isOther) {
		r.node.closeConn(now, r.node.incoming[i].conn)
	}
}

func hasEpoch(epochs []Epoch, id uint64) bool {
	return slices.ContainsFunc(epochs, func(e Epoch) bool { return e.ID == id })
}

// sources returns the epochs of the nodes whose connections to this one work.
func (n *Node) sources(now Time) (epochs []uint64) {
	for _, r := range n.incoming {
		if r.epoch() != 0 && now.Elapsed-r.heard < 3*n.options.Tuning.Ping {
			epochs = append(epochs, r.epoch())
		}
	}
	return epochs
}

// merge merges all received changes if they are due, unless that is under way.
func (r *receiver) merge(now Time) {
	n := r.node
	if r.merging != nil || r.closed || len(r.waiting) == 0 {
		return
	}
	if now.Elapsed < r.due {
		n.tickAt(now, r.due)
		return
	}
	batch := r.waiting
	r.waiting, r.merging = nil, batch
	var ack *Ack
	isIncomplete := n.isIncomplete()
	n.merge(func(tx Tx) error {
		ack = &Ack{Number: batch[len(batch)-1].Number, IsIncomplete: isIncomplete}
		return n.mergeBatch(tx, batch, ack)
	}, func(now Time, err error) {
		r.merging = nil
		if err == nil {
			for _, m := range batch {
				n.learned(m.Items)
			}
			n.setCursor(batch[len(batch)-1].Cursor)
			n.joinIfComplete()
		}
		switch {
		case r.closed:
		case err != nil:
			n.closeConn(now, r.conn)
		default:
			n.share(ack.Superseded)
			n.send(r.conn, ack)
			r.merge(now)
		}
	})
}

// mergeBatch merges changes and fills the acknowledgement.
func (n *Node) mergeBatch(tx Tx, batch []*Changes, ack *Ack) error {
	for _, m := range batch {
		if p, ok := tx.(Prefetcher); ok {
			if err := p.Prefetch(m.Items...); err != nil {
				return err
			}
		}
		for _, item := range m.Items {
			former, state, err := n.mergeItem(tx, item)
			if err != nil {
				return err
			}
			if state.Life == 0 {
				ack.Quarantined = append(ack.Quarantined, item.Key)
				continue
			}
			if m.Reply && former.Origin == item.Origin { // the first acknowledgement may have been lost
				if former, err = replacedBy(tx, item); err != nil {
					return err
				}
			}
			ack.addSuperseded(item, former, state, m.Reply, state.Origin != item.Origin)
		}
	}
	return tx.SetCursor(batch[len(batch)-1].Cursor)
}

// addSuperseded updates Superseded after the merge of an item into a former state. The stored state may differ from the item.
func (a *Ack) addSuperseded(item, former, stored merge.Item, isAwaited, differs bool) {
	earlier := slices.IndexFunc(a.Superseded, func(i merge.Item) bool { return i.Key == item.Key })
	if earlier >= 0 { // only the last state of an item counts
		if merge.HasEnded(a.Superseded[earlier], item) {
			return
		}
		a.Superseded = slices.Delete(a.Superseded, earlier, earlier+1)
	}
	switch {
	case isAwaited && merge.HasEnded(former, item):
		a.Superseded = append(a.Superseded, former)
	case (isAwaited || earlier >= 0) && differs:
		a.Superseded = append(a.Superseded, stored)
	}
}

// mergeItem merges a received item. It returns the former state and the stored one. An item that this node cannot store goes
// into quarantine, unless a later state is stored; the stored state is then zero.
func (n *Node) mergeItem(tx Tx, item merge.Item) (former, stored merge.Item, err error) {
	if former, err = tx.Get(item.Key); err != nil {
		return former, stored, err
	}
	if item, err = withReplacedStates(tx, former, item); err != nil {
		return former, stored, err
	}
	if reason := n.options.Validate(item); reason != nil {
		if former.Life != 0 && merge.Equal(merge.Join(former, item), former) {
			return former, former, nil
		}
		return former, stored, tx.Quarantine(Quarantined{Item: item, Reason: reason.Error()})
	}
	if stored, err = n.applyAndFollow(tx, former, item); err != nil {
		return former, stored, err
	}
	return former, stored, tx.Release(stored)
}

// retryQuarantine merges quarantined items again: this version may know more kinds than the one before.
func (n *Node) retryQuarantine(store Store) func(Time) {
	quarantined, err := store.Quarantine()
	if err == nil && len(quarantined) > 0 {
		err = store.Update(func(tx Tx) error { return n.mergeQuarantined(tx, quarantined) })
	}
	return func(now Time) {
		if err != nil {
			n.retryAt = now.Elapsed + n.options.Tuning.Silence
		}
	}
}

func (n *Node) mergeQuarantined(tx Tx, quarantined []Quarantined) error {
	for _, q := range quarantined {
		if n.options.Validate(q.Item) != nil {
			continue
		}
		if _, _, err := n.mergeItem(tx, q.Item); err != nil {
			return err
		}
		if err := tx.Release(q.Item); err != nil { // the stored state may lack what was withdrawn
			return err
		}
	}
	return nil
}
