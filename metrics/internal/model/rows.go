package model

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/index"
)

// Rows defines the legal results of reads in one namespace.
//
// There is one rule. A read has a floor: the beginning of the newest change that it must reflect. It may show the result of any
// change that was not over before then, and a rollback removes the floor. Guarantees differ only in the changes that raise the floor.
type Rows struct {
	*index.Index
	Model    *Model
	Required []*history.Operation // the writes whose keys must exist at the end

	acked   []change
	ages    []age           // by value
	deletes map[int32]steps // by key: until when the deletes that had begun at a time may have taken effect
}

// change is an acknowledged write or delete.
type change struct {
	*history.Operation
	key int32
}

// age places a value among the changes of its key.
type age struct {
	floor        time.Duration // for reads after one that showed it: when its first write began, or Never unless all were acknowledged
	writtenUntil time.Duration // latest time at which a write of it may have taken effect, or Never
	shownUntil   time.Duration // the same with updates that found no row: nodes may show them until they learn of the delete
}

// Namespaces returns the rows of each namespace, the main one first. All rows of a key with several fields count as one value.
func (m *Model) Namespaces() []*Rows {
	if m.namespaces == nil {
		for _, part := range m.ByNamespace() {
			m.namespaces = append(m.namespaces, m.newRows(index.New(part)))
		}
	}
	return m.namespaces
}

// Fields is Namespaces with a key of its own for each field of a row, such as c1-k3.tags.
func (m *Model) Fields() []*Rows {
	if m.fields == nil {
		m.fields = slices.Clone(m.Namespaces())
		if names := index.FieldNames(m.History); len(names) > 0 {
			for i, r := range m.fields {
				m.fields[i] = m.newRows(index.ByField(r.History, names))
			}
		}
	}
	return m.fields
}

func (m *Model) newRows(n *index.Index) *Rows {
	r := &Rows{
		Index: n, Model: m, acked: make([]change, 0, len(n.Operations)), deletes: map[int32]steps{},
		ages: slices.Repeat([]age{{history.Unbounded, history.Never, history.Never}}, len(n.Values)),
	}
	for i := range n.Operations {
		// A change that found no row may have had an effect: a server may run it again after a conflict, and answers for the last time.
		op := &n.Operations[i]
		if op.Kind == history.Read || op.Outcome == history.Refused && !op.NotFound {
			continue
		}
		value, until, floor := n.ValueNumber(op.Key, op.Hash), max(op.EffectUntil(), op.Returned), history.Never
		key := n.Values[value].Key
		if op.Outcome == history.OK && !n.IsContended(op) {
			r.acked, floor = append(r.acked, change{op, key}), op.Invoked
		}
		if op.Kind == history.Delete {
			r.deletes[key] = append(r.deletes[key], step{op.Invoked, until})
			continue
		}
		a := &r.ages[value]
		*a = age{min(a.floor, floor), max(a.writtenUntil, op.EffectUntil()), max(a.shownUntil, until)}
	}
	for _, s := range r.deletes {
		s.order()
	}
	r.Required = r.RequiredAt(history.Observation{Began: history.Unbounded, Ended: history.Unbounded})
	return r
}

// RequiredAt returns the acknowledged writes whose keys must exist during a reading: neither a delete nor a rollback may have undone them.
func (r *Rows) RequiredAt(o history.Observation) []*history.Operation {
	return r.writesAfter(r.Model.rolledBack(0, o.Ended), o)
}

func (r *Rows) writesAfter(after time.Duration, o history.Observation) []*history.Operation {
	writes := make([]*history.Operation, 0, len(r.acked))
	for _, c := range r.acked {
		if c.Kind == history.Write && c.Returned <= o.Began && c.Invoked > max(after, r.deletes[c.key].at(o.Ended)) {
			writes = append(writes, c.Operation)
		}
	}
	return writes
}

// Expected returns the writes that nodes must show if they agree at a checkpoint. If the service need not have a write then, it
// counts only if a reading has it.
func (r *Rows) Expected(c Checkpoint, readings []history.Observation) []*history.Operation {
	m, required := r.Model, r.RequiredAt(history.Observation{Began: c.At, Ended: c.At})
	if !MustKeep(m, c) {
		held := r.HeldByAny(readings)
		return slices.DeleteFunc(required, func(op *history.Operation) bool { return !held.Has(r.KeyNumber(op.Key)) })
	}
	return required
}

// LacksChange reports whether the readings of a settling in progress all lack one change that they must show. Without stale
// reads, an older value on all nodes is no reason to wait.
func LacksChange(h *history.History, readings []history.Observation) bool {
	if len(readings) == 0 || slices.ContainsFunc(readings, func(o history.Observation) bool { return !o.Readable() }) {
		return false
	}
	m, now := whileSettling(h, readings)
	current := func(r *Rows) []history.Observation { return r.Observations[:len(readings)/len(m.Namespaces())] }
	lacksKey := func(r *Rows) bool {
		isShown := map[string]bool{}
		for _, o := range index.Distinct(current(r)) {
			for _, row := range o.Rows {
				isShown[row.Key] = true
			}
		}
		return slices.ContainsFunc(r.Required, func(op *history.Operation) bool { return !isShown[op.Key] })
	}
	lags := func(r *Rows) bool {
		floors, _ := r.Floors(now.At, func(*history.Operation) bool { return true })
		return slices.Contains(r.Best(current(r), floors), Older)
	}
	return MustKeep(m, now) &&
		(slices.ContainsFunc(m.Namespaces(), lacksKey) || m.promised.Durable && m.promised.StaleReads && slices.ContainsFunc(m.Fields(), lags))
}

// whileSettling returns a model whose observations begin with the current readings, and their moment.
func whileSettling(h *history.History, readings []history.Observation) (*Model, Checkpoint) {
	now := *h
	now.Observations = slices.Clone(readings)
	for _, o := range h.Observations { // earlier checkpoints have ended losses
		o.Rows = nil
		now.Observations = append(now.Observations, o)
	}
	at := slices.MinFunc(readings, func(a, b history.Observation) int { return cmp.Compare(a.Began, b.Began) }).Began
	return New(&now), Checkpoint{Began: at, At: at}
}

// Best returns for each key the freshest state that one of some readings shows.
func (r *Rows) Best(readings []history.Observation, floors Floors) []Freshness {
	best := slices.Repeat([]Freshness{Missing}, len(floors))
	for _, o := range readings {
		for key, f := range r.Compare(o, floors) {
			best[key] = min(best[key], f)
		}
	}
	return best
}

// Floors holds the floor of each key, or Never.
type Floors []time.Duration

// Keys returns the number of keys with a floor.
func (f Floors) Keys() int {
	return len(slices.DeleteFunc(slices.Clone(f), func(floor time.Duration) bool { return floor == history.Never }))
}

// Floors returns the floors that some changes set for a reading at a time, and the number of those changes.
func (r *Rows) Floors(at time.Duration, counts func(change *history.Operation) bool) (floors Floors, changes int) {
	floors = slices.Repeat(Floors{history.Never}, len(r.Keys))
	for _, c := range r.acked {
		if c.Returned <= at && r.Model.Holds(c.Operation, at) && counts(c.Operation) {
			floors[c.key] = max(floors[c.key], c.Invoked)
			changes++
		}
	}
	return floors, changes
}

// Freshness compares what a reading shows for a key with its floor.
type Freshness uint8

// The values of Freshness.
const (
	Fresh   Freshness = iota // the reading may show it
	Older                    // a value that was replaced or deleted
	Missing                  // no value that was written
)

// Compare returns the freshness of each key in a reading.
func (r *Rows) Compare(o history.Observation, floors Floors) []Freshness {
	until, hasValue := r.shownUntil(o)
	result := make([]Freshness, len(floors))
	for key, floor := range floors {
		switch {
		case until[key] >= floor:
		case hasValue.Has(int32(key)):
			result[key] = Older
		default:
			result[key] = Missing
		}
	}
	return result
}

// shownUntil returns for each key the latest time at which a change may have caused what a reading shows.
func (r *Rows) shownUntil(o history.Observation) (until []time.Duration, hasValue index.Set) {
	values := r.Rows(o)
	until, hasValue = slices.Repeat([]time.Duration{history.Never}, len(r.Keys)), index.NewSet(len(r.Keys))
	for _, value := range values {
		key, a := r.Values[value].Key, r.age(value)
		if o.Stage == history.AtFinal { // every node knows of all deletes
			a.shownUntil = a.writtenUntil
		}
		if until[key] = max(until[key], a.shownUntil); a.shownUntil != history.Never {
			hasValue.Add(key)
		}
	}
	for key, deletes := range r.deletes {
		if !hasValue.Has(key) {
			until[key] = deletes.at(o.Ended)
		}
	}
	return until, hasValue
}

// age returns Never in all fields for a value that no write may have stored.
func (r *Rows) age(value int32) age {
	if int(value) >= len(r.ages) || r.ages[value].shownUntil == history.Never {
		return age{history.Never, history.Never, history.Never}
	}
	return r.ages[value]
}

// steps is a time that only grows, as a function of time.
type steps []step

type step struct{ from, value time.Duration }

// order must be called before at.
func (s steps) order() {
	slices.SortFunc(s, func(a, b step) int { return cmp.Compare(a.from, b.from) })
	for i := 1; i < len(s); i++ {
		s[i].value = max(s[i].value, s[i-1].value)
	}
}

func (s steps) at(t time.Duration) time.Duration {
	if n := sort.Search(len(s), func(i int) bool { return s[i].from > t }); n > 0 {
		return s[n-1].value
	}
	return history.Never
}
