package model

import (
	"cmp"
	"slices"
	"time"

	"chaosctl/metrics/history"
)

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
				if (freshness == Older || freshness == Missing && r.Model.HasFullCopies()) && floors[key] > rolledBack {
					keys[int32(key)] = struct{}{}
				}
			}
		}
	}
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
