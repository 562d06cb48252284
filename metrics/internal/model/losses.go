package model

import (
	"cmp"
	"slices"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// Loss sorts the acknowledged writes that had to survive by whether they did. It describes a failure, and decides none.
type Loss struct {
	Lost, Kept []*history.Operation // in the order of their responses
	Seen       time.Duration        // when the loss was noticed
	// Survived is the time of a restart after which a node had shown one of the lost writes, or 0.
	Survived time.Duration
}

// LossOfRows returns the writes that no node had in the end, or else after a round, or else that a restarted node lacked.
func LossOfRows(m *Model) Loss {
	for _, c := range append([]Checkpoint{m.Last(history.AtFinal)}, m.Earlier()...) {
		if !m.IsComplete(c) || m.MayHide(c) || len(c.unread) > 0 {
			continue
		}
		loss := lossIn(m, c.At, func(r *Rows) []history.Observation { return c.Readings(r.History) }, func(*history.Operation) bool { return true })
		if len(loss.Lost) > 0 {
			return loss
		}
	}
	for _, crash := range m.Crashes() {
		if loss := lossOfNode(m, crash); len(loss.Lost) > 0 {
			return loss
		}
	}
	return Loss{}
}

func lossOfNode(m *Model, crash Crash) Loss {
	firstReading := func(r *Rows) []history.Observation {
		for _, o := range r.ObservationsAt(history.AtFirst) {
			if o.Node == crash.Node && o.Began >= crash.At && o.Readable() && m.ShowsDisk(o) {
				return []history.Observation{o}
			}
		}
		return nil
	}
	since := m.IntactSince(crash.Node, crash.At)
	isOwn := func(op *history.Operation) bool { return op.Node == crash.Node && !op.Routed && op.Invoked > since }
	first := firstReading(m.Fields()[0])
	if first == nil {
		return Loss{}
	}
	return lossIn(m, first[0].Began, firstReading, isOwn)
}

// lossIn compares the last write of each key with some readings.
func lossIn(m *Model, at time.Duration, readingsOf func(*Rows) []history.Observation, counts func(*history.Operation) bool) Loss {
	loss := Loss{Seen: at}
	for _, r := range m.Fields() {
		readings := readingsOf(r)
		if len(readings) == 0 {
			continue
		}
		floors, _ := r.Floors(at, counts)
		best := r.Best(readings, floors)
		lostValues := map[int32]time.Duration{}
		for _, c := range r.acked {
			switch {
			case c.Kind != history.Write || c.Invoked != floors[c.key]:
			case best[c.key] == Fresh:
				loss.Kept = append(loss.Kept, c.Operation)
			default:
				loss.Lost = append(loss.Lost, c.Operation)
				lostValues[r.ValueNumber(c.Key, c.Hash)] = c.Returned
			}
		}
		loss.Survived = max(loss.Survived, survivedRestart(r, lostValues, at))
	}
	return loss.sorted()
}

// survivedRestart takes the times at which some values were acknowledged. A node with peers may have got a value back from them, so
// only its first reading counts.
func survivedRestart(r *Rows, ackedAt map[int32]time.Duration, until time.Duration) time.Duration {
	hasPeers := len(r.Holding()) > 1
	for _, o := range r.Observations {
		if len(ackedAt) == 0 || o.Ended > until || hasPeers && o.Stage != history.AtFirst {
			continue
		}
		restart := lastDataRestart(r.Model, o.Began, func(node int) bool { return !hasPeers || node == o.Node })
		if restart > 0 && slices.ContainsFunc(r.Rows(o), func(value int32) bool { return ackedAt[value] > 0 && ackedAt[value] < restart }) {
			return restart
		}
	}
	return 0
}

// lastDataRestart returns when one of some nodes with data was last started again before a time, or 0.
func lastDataRestart(m *Model, before time.Duration, counts func(node int) bool) (last time.Duration) {
	for _, r := range m.Restarts {
		if r.Started <= before && m.Roles.Of(r.Node).HoldsData && counts(r.Node) {
			last = max(last, r.Started)
		}
	}
	return last
}

// LossOfOperations returns the operations that an invariant has not read back. It is empty unless the invariant names their keys.
func LossOfOperations(m *Model, v history.Invariant) Loss {
	broken, held := v.Violation()
	if broken == nil || broken.Missing == nil {
		return Loss{}
	}
	loss := Loss{Seen: broken.Ended}
	isMissing := each.Set(broken.Missing.Keys)
	namesAll := len(broken.Missing.Keys) == broken.Missing.Count
	for i := range m.Operations {
		switch op := &m.Operations[i]; {
		case op.Outcome != history.OK || op.Returned > broken.Began || op.Invoked <= broken.Excused:
		case op.ID != v.Each && !m.HasRows():
		case isMissing[op.Key]:
			loss.Lost = append(loss.Lost, op)
		case namesAll:
			loss.Kept = append(loss.Kept, op)
		}
	}
	loss = loss.sorted()
	if held != nil && len(loss.Lost) > 0 && len(m.Holding()) == 1 {
		if restart := lastDataRestart(m, held.Began, func(int) bool { return true }); loss.Lost[0].Returned < restart {
			loss.Survived = restart
		}
	}
	return loss
}

// sorted also joins the fields of a write.
func (l Loss) sorted() Loss {
	for _, writes := range []*[]*history.Operation{&l.Lost, &l.Kept} {
		slices.SortFunc(*writes, func(a, b *history.Operation) int { return cmp.Or(cmp.Compare(a.Returned, b.Returned), a.Index-b.Index) })
		*writes = slices.CompactFunc(*writes, func(a, b *history.Operation) bool { return a.Index == b.Index })
	}
	return l
}

// WasDown reports whether a node may have been down during a part of an interval.
func WasDown(m *Model, node int, i Interval) bool {
	return m.find(down, func(c *condition) bool { return c.node == node && c.possible.meets(i.From, i.Until) }) != nil
}
