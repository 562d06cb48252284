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
	since      time.Duration // the start of the process
	keepsShown bool          // reads raise the floor, too
}

// NodeSession returns the session of the process that served an operation at a time, or false if its copy is unknown.
func (m *Model) NodeSession(op *history.Operation, at time.Duration) (Session, bool) {
	source, isKnown := m.Source(op.Node)
	return Session{op.Node, m.runningSince(source, at), true}, isKnown && !op.Routed
}

// ClientSession returns the session of the client of an operation.
func ClientSession(op *history.Operation, _ time.Duration) (Session, bool) {
	return Session{owner: op.Process}, true
}

// ServiceSession returns one session for all operations.
func ServiceSession(*history.Operation, time.Duration) (Session, bool) { return Session{}, true }

// runningSince returns from when a node must keep what it shows. A quorum is a number of copies, so a node may lose its own in a crash.
func (m *Model) runningSince(node int, at time.Duration) time.Duration {
	return m.lastAt(down, node, at)
}

// settledSince is runningSince, but not before the end of a rollback: what a node shows after that has survived it.
func (m *Model) settledSince(node int, at time.Duration) time.Duration {
	since := m.runningSince(node, at)
	for _, r := range m.Rollbacks {
		if r.Until <= at {
			since = max(since, r.Until)
		}
	}
	return since
}

// SessionReads is the result of judging the reads of single keys.
type SessionReads struct {
	Stale   []string // their keys
	Reads   int      // in a session
	Bounded int      // of those, with a floor
}

// StaleReads judges each read of one key by what its session had acknowledged or shown before.
func (r *Rows) StaleReads(sessionOf func(op *history.Operation, at time.Duration) (Session, bool)) (result SessionReads) {
	type subject struct {
		Session
		key     int32
		isOfRow bool // a read asks for an id, and may find nothing while the key exists with another one
		id      string
	}
	reads := r.SingleReads()
	if len(reads) == 0 {
		return result
	}
	floors := map[subject]steps{}
	raise := func(op *history.Operation, key int32, floor time.Duration) {
		if s, ok := sessionOf(op, op.Invoked); ok && (op.Kind != history.Read || s.keepsShown) {
			for _, of := range []subject{{s, key, false, ""}, {s, key, true, op.ID}} {
				floors[of] = append(floors[of], step{op.Returned, floor})
			}
		}
	}
	for _, c := range r.acked {
		raise(c.Operation, c.key, c.Invoked)
	}
	for _, op := range reads {
		value := r.ValueNumber(op.Key, op.Hash)
		raise(op, r.Values[value].Key, r.age(value).floor)
	}
	for _, s := range floors {
		s.order()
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
			// A value that nobody wrote has no age.
			if result.Bounded++; until < floor && (op.Hash == "" || until != history.Never) {
				result.Stale = append(result.Stale, op.Key)
			}
		}
	}
	return result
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

// Snapshots returns the readings that show one state of a node, ordered by their beginning. During writes, a reading of several
// pages may miss a row that moves to an earlier page. Such a reading only counts if the node was cut off, or at the end.
func (r *Rows) Snapshots(node int) []history.Observation {
	var readings []history.Observation
	for _, o := range r.Observations {
		isAtomic := o.Pages <= 1 || o.Stage == history.AtFirst || o.Stage == history.AtFinal
		if o.Node == node && o.Stage != history.AtStart && o.Readable() && !o.Routed && isAtomic {
			readings = append(readings, o)
		}
	}
	slices.SortStableFunc(readings, func(a, b history.Observation) int { return cmp.Compare(a.Began, b.Began) })
	return readings
}

// Regressions adds the keys for which a reading of a node is older than one before, and returns the number of comparisons. With
// acrossCrashes, it demands more than the service promises: that a node keeps what it has shown as long as its disk is intact.
func (r *Rows) Regressions(node int, acrossCrashes bool, keys map[int32]struct{}) (compared int) {
	m, readings := r.Model, r.Snapshots(node)
	source, isKnown := r.Source(node)
	if !isKnown || len(readings) < 2 || len(r.acked) == 0 {
		return 0
	}
	if acrossCrashes {
		r.addRegressions(readings, source, m.IntactSince, keys)
	} else if r.addRegressions(readings, source, m.runningSince, keys); len(m.Rollbacks) > 0 {
		r.addRegressions(readings, source, m.settledSince, keys)
	}
	return len(readings) - 1
}

// addRegressions compares the readings for which sinceAt returns the same time.
func (r *Rows) addRegressions(readings []history.Observation, source int, sinceAt func(int, time.Duration) time.Duration, keys map[int32]struct{}) {
	earlier := slices.SortedStableFunc(slices.Values(readings), func(a, b history.Observation) int { return cmp.Compare(a.Ended, b.Ended) })
	bySession := map[time.Duration]Floors{}
	for _, o := range readings {
		for ; len(earlier) > 0 && earlier[0].Ended <= o.Began; earlier = earlier[1:] {
			since := sinceAt(source, earlier[0].Began)
			if bySession[since] == nil {
				bySession[since] = slices.Repeat(Floors{history.Never}, len(r.Keys))
			}
			floors := bySession[since]
			for _, value := range r.Rows(earlier[0]) {
				if key := r.Values[value].Key; int(key) < len(floors) {
					floors[key] = max(floors[key], r.age(value).floor)
				}
			}
		}
		since := sinceAt(source, o.Ended)
		if floors, rolledBack := bySession[since], r.Model.rolledBack(since, o.Ended); floors != nil {
			o.Stage = history.DuringPoll // an update that a delete overtook is no step back, even at the end
			for key, freshness := range r.Compare(o, floors) {
				if freshness != Fresh && floors[key] > rolledBack {
					keys[int32(key)] = struct{}{}
				}
			}
		}
	}
}
