package model

import (
	"cmp"
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// HasVersions reports whether the system gave any row a version.
func (m *Model) HasVersions() bool {
	return ListVersions(m.Observations) || slices.ContainsFunc(m.Operations, func(op history.Operation) bool { return op.Version != 0 })
}

// ListVersions reports whether some readings have a row with a version.
func ListVersions(readings []history.Observation) bool {
	return slices.ContainsFunc(readings, func(o history.Observation) bool {
		return slices.ContainsFunc(o.Rows, func(row history.Row) bool { return row.Version != 0 })
	})
}

// response holds the rows that a write, a read or a list has returned.
type response struct {
	*history.Operation
	rows   []history.Row
	values []int32 // of the rows
}

// versionFloor is the least version that a key may have from now on.
type versionFloor struct {
	version int64
	written time.Duration // when the write of its value began
}

// VersionRegressions returns the keys whose version decreased where the service may not show an older value, and the number of
// comparisons.
func (r *Rows) VersionRegressions() (keys map[int32]struct{}, compared int) {
	m, keys := r.Model, map[int32]struct{}{}
	writes, reads := r.versionedOperations()
	single, lists := slices.Concat(writes, reads), []response(nil)
	if ListVersions(r.Observations) {
		for _, node := range r.Serving() {
			lists = append(lists, r.responses(r.Snapshots(node))...)
		}
		compared += r.compareVersions(lists, lists, m.NodeSession, keys)
		compared += r.compareVersions(slices.Concat(single, lists), r.responses(r.agreedReadings()), ServiceSession, keys)
	}
	if !m.promised.StaleReads {
		compared += r.compareVersions(slices.Concat(single, lists), single, m.NodeSession, keys)
	}
	if m.promised.Linearizable {
		compared += r.compareVersions(single, single, ServiceSession, keys)
	} else if m.promised.ReadYourWrites {
		compared += r.compareVersions(writes, reads, ClientSession, keys)
	}
	return keys, compared
}

func (r *Rows) versionedOperations() (writes, reads []response) {
	for i := range r.Operations {
		op := &r.Operations[i]
		if op.Outcome != history.OK || op.Version == 0 || op.Hash == "" {
			continue
		}
		one := response{op, []history.Row{{Version: op.Version}}, []int32{r.ValueNumber(op.Key, op.Hash)}}
		if op.Kind == history.Read {
			reads = append(reads, one)
		} else {
			writes = append(writes, one)
		}
	}
	return writes, reads
}

func (r *Rows) responses(readings []history.Observation) (all []response) {
	for _, o := range readings {
		list := &history.Operation{Kind: history.Read, Node: o.Node, Routed: o.Routed, Invoked: o.Began, Returned: o.Ended}
		all = append(all, response{list, o.Rows, r.Rows(o)})
	}
	return all
}

// agreedReadings returns the readings that show the state of the whole service.
func (r *Rows) agreedReadings() (readings []history.Observation) {
	m := r.Model
	for _, c := range m.Checkpoints {
		if m.IsComplete(c) && m.MustAgree(c) && m.MustShow(c) && !m.IsStarved(Interval{c.Began, c.At}) && !m.Interrupted && m.hasAgreed(c) {
			readings = append(readings, c.Readings(r.History)...)
		}
	}
	return readings
}

// compareVersions adds the keys for which a later response has a lower version than an earlier one of its session. As with values,
// only the result of an acknowledged write sets a floor.
func (r *Rows) compareVersions(earlier, later []response, sessionOf func(*history.Operation, time.Duration) (Session, bool), keys map[int32]struct{}) (compared int) {
	earlier = slices.SortedStableFunc(slices.Values(earlier), func(a, b response) int { return cmp.Compare(a.Returned, b.Returned) })
	later = slices.SortedStableFunc(slices.Values(later), func(a, b response) int { return cmp.Compare(a.Invoked, b.Invoked) })
	floors := map[Session]map[int32]versionFloor{}
	for _, l := range later {
		for ; len(earlier) > 0 && earlier[0].Returned < l.Invoked; earlier = earlier[1:] {
			if s, ok := sessionOf(earlier[0].Operation, earlier[0].Invoked); ok {
				if floors[s] == nil {
					floors[s] = map[int32]versionFloor{}
				}
				r.raiseVersions(floors[s], earlier[0])
			}
		}
		s, ok := sessionOf(l.Operation, l.Returned)
		if !ok {
			continue
		}
		own := floors[s]
		for i, value := range l.values {
			key := r.Values[value].Key
			if floor, exists := own[key]; exists && r.stillApplies(key, floor, l.Returned) {
				if compared++; l.rows[i].Version < floor.version {
					keys[key] = struct{}{}
				}
			}
		}
	}
	return compared
}

func (r *Rows) raiseVersions(floors map[int32]versionFloor, e response) {
	for i, value := range e.values {
		key, next := r.Values[value].Key, versionFloor{e.rows[i].Version, r.age(value).floor}
		if floor := floors[key]; next.written != history.Never && (next.version > floor.version || !r.stillApplies(key, floor, e.Returned)) {
			floors[key] = next
		}
	}
}

// stillApplies reports whether neither a delete nor a rollback may have reset the version of a key up to a time.
func (r *Rows) stillApplies(key int32, floor versionFloor, at time.Duration) bool {
	return floor.written > max(r.deletes[key].at(at), r.Model.rolledBack(0, at))
}
