package model

import (
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// HasFullCopies reports whether each node with data holds every key. With sharded data, a node may pass a request on, and a key may
// move. So a key that one node lacks proves nothing: only the number of its copies and their values do.
func (m *Model) HasFullCopies() bool { return !m.Expectations.Sharded }

// AwaitsCopies reports whether sharded nodes still have work to do although the holders agree: a key lacks copies, or a node shows
// one that was deleted. It takes the readings of a settling in progress.
func AwaitsCopies(h *history.History, readings []history.Observation) bool {
	if !h.Expectations.Sharded || len(readings) == 0 {
		return false
	}
	m, now := whileSettling(h, readings)
	return slices.ContainsFunc(m.Fields(), func(r *Rows) bool {
		current := r.Observations[:len(readings)/len(m.Fields())]
		floors, _ := r.Floors(now.At, func(*history.Operation) bool { return true })
		lags := func(o history.Observation) bool { return slices.Contains(r.Compare(o, floors), Older) }
		return m.MustShow(now) && slices.ContainsFunc(current, lags) ||
			m.promised.Durable && len(r.Short(m.OfCopies(now, current), m.IsComplete(now) && m.MustCatchUp(now))) > 0
	})
}

// ofOnePlacement returns the most readings between which no key can have moved: the first ones of nodes that were down together.
func (m *Model) ofOnePlacement(readings []history.Observation) (most []history.Observation) {
	if m.HasFullCopies() {
		return readings
	}
	for _, first := range readings {
		together := slices.DeleteFunc(slices.Clone(readings), func(o history.Observation) bool {
			return o.Stage != history.AtFirst || m.find(down, func(c *condition) bool {
				return c.node == o.Node && c.possible.has(first.Began) && c.possible.has(o.Began)
			}) == nil
		})
		if len(together) >= len(most) {
			most = together
		}
	}
	return most
}

// concerns returns a test of whether a node had to get a change. Of sharded rows, those are the keys that it lists at the end.
func (m *Model) concerns(node int) func(*history.Operation) bool {
	if m.HasFullCopies() || !m.HasRows() {
		return func(*history.Operation) bool { return true }
	}
	isListed := map[string]bool{}
	for _, o := range m.ObservationsAt(history.AtFinal) {
		for _, row := range o.Rows {
			isListed[row.Key] = isListed[row.Key] || o.Node == node
		}
	}
	return func(op *history.Operation) bool { return isListed[op.Key] }
}

// acksPerHolder is the number of acknowledgements in a row, for each node with data, that stands for all shards.
const acksPerHolder = 3

// slowestShard returns how long clients waited during an interval until every shard accepted changes. Most shards may never notice a
// fault, so the wait ends with the first acknowledgement after the last failure.
func (m *Model) slowestShard(during Interval) Wait {
	var acks []*history.Operation
	wait, lastFailure := Wait{Interval: Interval{From: during.From}}, history.Never
	for i := range m.Operations {
		switch op := &m.Operations[i]; {
		case !m.isJudged(op) || !during.covers(op):
		case op.Outcome == history.OK:
			acks = append(acks, op)
		case !slices.Contains(m.possibly(down, op.Returned), op.Node):
			lastFailure, wait.Until = max(lastFailure, op.Invoked), max(wait.Until, op.Returned)
		}
	}
	streak, first, slowest := 0, history.Unbounded, time.Duration(0)
	for _, op := range acks {
		if slowest = max(slowest, op.Latency()); op.Invoked > lastFailure {
			streak, first = streak+1, min(first, op.Returned)
		}
	}
	if wait.IsOver = streak > 0 && streak >= acksPerHolder*len(m.Holding()); wait.IsOver {
		wait.Until = max(first, during.From+slowest) // a driver may retry until the shard is back
	}
	return wait
}

// slowestShardAfter is slowestShard from a time on. Another fault may begin before all shards are back, and then prolongs the wait.
func (m *Model) slowestShardAfter(from time.Duration) (wait Wait) {
	end := history.Unbounded
	for _, s := range m.Stages {
		if s.Name == history.LoadStage && s.Began <= from {
			end = s.Ended
		}
	}
	for _, p := range m.periods {
		if p.Until > from && p.From < end && !wait.IsOver {
			wait = m.slowestShard(Interval{from, min(p.Until, end)})
		}
	}
	return wait
}

// servesAllKeys reports whether the service accepted changes of any key during an interval.
func (m *Model) servesAllKeys(during Interval) bool {
	if m.HasFullCopies() {
		return m.hasAck(during.covers)
	}
	return slices.ContainsFunc(m.periods, func(p period) bool {
		part := p.within(during)
		return part.Length() > 0 && m.slowestShard(part).IsOver
	})
}
