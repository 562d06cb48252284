package model

import (
	"cmp"
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// Session is a sequence of requests in which reads must not go back.
type Session struct {
	owner      int           // a node or a client
	since      time.Duration // when it began
	keepsShown bool          // reads raise the floor, too
}

// NodeSession returns the session of the process that served an operation at a time, or false if its copy is unknown.
func (m *Model) NodeSession(op *history.Operation, at time.Duration) (Session, bool) {
	source, isKnown := m.Source(op.Node)
	return Session{op.Node, m.runningSince(source, at), true}, isKnown && !op.Routed && m.HasFullCopies()
}

// DiskSession returns a session that outlasts the restarts of a node, as long as its disk is intact. It only applies to a node that
// is known to need no peers to show its data.
func (m *Model) DiskSession(op *history.Operation, at time.Duration) (Session, bool) {
	showsDisk := m.ShowsDisk(history.Observation{Node: op.Node, Routed: op.Routed, Ended: at})
	return Session{owner: op.Node, since: m.IntactSince(op.Node, at)}, showsDisk && slices.Contains(m.Unstated, needsPeers)
}

// ClientSession returns the session of the client of an operation.
func ClientSession(op *history.Operation, _ time.Duration) (Session, bool) {
	return Session{owner: op.Process}, true
}

// ServiceSession returns one session for all operations.
func ServiceSession(*history.Operation, time.Duration) (Session, bool) {
	return Session{owner: anyNode}, true
}

// runningSince returns from when a node must keep what it shows. A quorum is a number of copies, so a node may lose its own in a crash.
func (m *Model) runningSince(node int, at time.Duration) time.Duration {
	return m.lastAt(down, node, at)
}

// SessionReads is the result of judging the reads of single keys.
type SessionReads struct {
	Stale   []string           // their keys
	Reads   int                // in a session
	Bounded int                // of those, with a floor
	Example *history.Operation // the first stale read, if any
}

// StaleReads judges each read of one key by what its session had acknowledged or shown before.
func (r *Rows) StaleReads(sessionOf func(op *history.Operation, at time.Duration) (Session, bool)) (result SessionReads) {
	type subject struct {
		Session
		key     int32
		isOfRow bool // a read asks for an id, and may find nothing while the key exists with another one
		id      string
	}
	reads, missedDeletes := r.SingleReads(), r.missedDeletes()
	if len(reads)+len(missedDeletes) == 0 {
		return result
	}
	floors := map[subject]steps{}
	raise := func(op *history.Operation, key int32, floor time.Duration) {
		if s, ok := sessionOf(op, op.Invoked); ok && (op.Kind != history.Read || s.keepsShown) {
			from := op.Returned
			if s.owner == anyNode { // linearizability gives equal times no order
				from++
			}
			for _, of := range []subject{{s, key, false, ""}, {s, key, true, op.ID}} {
				floors[of] = append(floors[of], step{from, floor})
			}
		}
	}
	for _, c := range r.acked {
		raise(c.Operation, c.key, c.Invoked)
	}
	isRead := map[int32]bool{}
	for _, op := range reads {
		value := r.ValueNumber(op.Key, op.Hash)
		isRead[r.Values[value].Key] = true
		raise(op, r.Values[value].Key, r.age(value).floor)
	}
	// A read is at least as new as a list before. The reverse does not hold, because a node may relay reads.
	listedAt := map[subject]time.Duration{} // the key is the number of a value
	for _, o := range r.Observations {
		list := history.Operation{Kind: history.Read, Node: o.Node, Routed: o.Routed, Invoked: o.Began, Returned: o.Ended}
		if s, ok := sessionOf(&list, o.Began); ok && s.keepsShown && o.Readable() {
			for i, value := range r.Rows(o) {
				if key, of := r.Values[value].Key, (subject{s, value, true, o.Rows[i].ID}); isRead[key] && o.Ended < cmp.Or(listedAt[of], history.Unbounded) {
					list.ID, listedAt[of] = of.id, o.Ended
					raise(&list, key, r.age(value).floor)
				}
			}
		}
	}
	for _, s := range floors {
		s.order()
	}
	for _, d := range missedDeletes {
		if s, ok := sessionOf(d.Operation, d.Returned); ok && floors[subject{s, d.key, true, d.ID}].at(d.Invoked) != history.Never {
			result = SessionReads{append(result.Stale, d.Key), result.Reads + 1, result.Bounded + 1, nil}
		}
	}
	for _, op := range reads {
		s, ok := sessionOf(op, op.Returned)
		if !ok {
			continue
		}
		value := r.ValueNumber(op.Key, op.Hash)
		of, until := subject{Session: s, key: r.Values[value].Key}, r.age(value).shownUntil
		if op.Hash == "" {
			if until = r.deletes[of.key].at(op.Returned); s.keepsShown {
				of.isOfRow, of.id = true, op.ID
			}
		}
		result.Reads++
		if floor := floors[of].at(op.Invoked); floor > r.Model.rolledBack(s.since, op.Returned) {
			// A value that no client wrote has no age.
			if result.Bounded++; until < floor && (op.Hash == "" || until != history.Never) {
				result.Stale, result.Example = append(result.Stale, op.Key), cmp.Or(result.Example, op)
			}
		}
	}
	return result
}

// missedDeletes returns the deletes that found no row, although nothing ever removed it: all nodes have it at the end, with a value from
// before. Each is a read that has found nothing. Only the last change of a row counts, after all others were acknowledged: in a
// conflict, a delete may remove the row for a moment, run again, and find none.
func (r *Rows) missedDeletes() []change {
	if len(r.deletes) == 0 || len(r.Model.Rollbacks) > 0 {
		return nil
	}
	var found []change
	others := map[string]time.Duration{} // by key and by id, which the fields of a row share: when the other changes were over
	misses := map[string]int{}
	for i := range r.Operations {
		op, until := &r.Operations[i], history.Unbounded
		switch {
		case op.Kind == history.Read:
			continue
		case op.Kind == history.Delete && op.NotFound:
			found = append(found, change{op, r.KeyNumber(op.Key)})
			misses[op.Key]++
			continue
		case op.Kind == history.Write && op.Outcome == history.OK:
			until = op.Returned
		}
		others[op.Key], others[op.ID] = max(others[op.Key], until), max(others[op.ID], until)
	}
	final := r.LastObservationsAt(history.AtFinal)
	found = slices.DeleteFunc(found, func(d change) bool {
		return misses[d.Key] > 1 || max(others[d.Key], others[d.ID]) >= d.Invoked || len(final) == 0
	})
	for _, o := range final {
		until, _ := r.shownUntil(o)
		found = slices.DeleteFunc(found, func(d change) bool {
			return until[d.key] >= d.Invoked || !slices.ContainsFunc(o.Rows, func(row history.Row) bool { return row.Key == d.Key && row.ID == d.ID })
		})
	}
	return found
}

// SingleReads returns the reads of one key that were answered.
func (r *Rows) SingleReads() []*history.Operation {
	var reads []*history.Operation
	for i := range r.Operations {
		if op := &r.Operations[i]; op.Kind == history.Read && op.Outcome == history.OK {
			reads = append(reads, op)
		}
	}
	return reads
}
