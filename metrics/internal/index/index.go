// Package index numbers the keys and values of a history. Checkers and records compare these small
// numbers, so that a history of a million rows is hashed once.
package index

import (
	"slices"
	"strings"

	"chaosctl/metrics/history"
)

// Index numbers the part of a history that belongs to one namespace. A key's number is its position in
// Keys, a value's number its position in Values. If rows have several fields, all rows of a key count as one value: merged updates
// leave combinations of fields that no client wrote. ByField tells them apart.
type Index struct {
	*history.History
	Keys   []Key
	Values []Value

	HasOverwrites bool // a key was written more than once

	hasFields   bool         // rows have several fields
	contended   map[int]bool // see IsContended
	keyNumbers  map[string]int32
	laterValues map[history.KeyValue]int32 // numbers of all values but the first of each key
	rows        map[rowList][]int32        // values of each distinct list of rows
}

// Key describes a key that was written or read.
type Key struct {
	Name       string
	Writes     int  // writes that were begun
	Possible   bool // a write of it may have taken effect
	Acked      bool // a write of it was acknowledged
	Preexisted bool // a node showed it before the first write

	firstValue int32
}

// Value describes a value under a key.
type Value struct {
	Key      int32
	Hash     string
	Possible bool // a write of it may have taken effect
	Refused  bool // a write of it definitely failed
	NotFound bool // an update to it found no row
}

// rowList identifies a list of rows. Observations that show the same rows share one list.
type rowList struct {
	first *history.Row
	n     int
}

func listOf(o history.Observation) rowList { return rowList{&o.Rows[0], len(o.Rows)} }

// New indexes the history of one namespace.
func New(h *history.History) *Index {
	n := &Index{
		History:     h,
		Keys:        make([]Key, 0, len(h.Operations)),
		Values:      make([]Value, 0, len(h.Operations)),
		keyNumbers:  make(map[string]int32, len(h.Operations)),
		laterValues: map[history.KeyValue]int32{},
		rows:        map[rowList][]int32{},
		hasFields:   slices.ContainsFunc(h.Operations, hasFields),
	}
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Kind != history.Write {
			continue
		}
		value := &n.Values[n.ValueNumber(op.Key, op.Hash)]
		key := &n.Keys[value.Key]
		key.Writes++
		n.HasOverwrites = n.HasOverwrites || key.Writes > 1
		if op.Outcome == history.Refused {
			value.Refused, value.NotFound = true, value.NotFound || op.NotFound
			continue
		}
		value.Possible, key.Possible = true, true
		key.Acked = key.Acked || op.Outcome == history.OK
	}
	for _, o := range h.ObservationsAt(history.AtStart) {
		for _, value := range n.Rows(o) {
			n.Keys[n.Values[value].Key].Preexisted = true
		}
	}
	return n
}

func hasFields(op history.Operation) bool { return strings.Contains(op.Hash, "=") }

// IsContended reports whether a concurrent change of another field may undo a write, because the system does not merge fields.
func (n *Index) IsContended(write *history.Operation) bool { return n.contended[write.Index] }

// KeyOf returns the key of a write.
func (n *Index) KeyOf(write *history.Operation) *Key { return &n.Keys[n.keyNumbers[write.Key]] }

// KeyNumber returns the number of a key that was written or shown.
func (n *Index) KeyNumber(key string) int32 { return n.keyNumbers[key] }

// ValueNumber returns the number of a value. It numbers values that it sees for the first time.
func (n *Index) ValueNumber(key, hash string) int32 {
	if n.hasFields {
		hash = ""
	}
	next := int32(len(n.Values))
	number, known := n.keyNumbers[key]
	if !known {
		number = int32(len(n.Keys))
		n.keyNumbers[key] = number
		n.Keys = append(n.Keys, Key{Name: key, firstValue: next})
		n.Values = append(n.Values, Value{Key: number, Hash: hash})
		return next
	}
	if first := n.Keys[number].firstValue; n.Values[first].Hash == hash {
		return first
	}
	later, known := n.laterValues[history.KeyValue{Key: key, Hash: hash}]
	if !known {
		later = next
		n.laterValues[history.KeyValue{Key: key, Hash: hash}] = later
		n.Values = append(n.Values, Value{Key: number, Hash: hash})
	}
	return later
}

// Rows returns the values that an observation shows. It may add keys and values.
func (n *Index) Rows(o history.Observation) []int32 {
	if len(o.Rows) == 0 {
		return nil
	}
	values, known := n.rows[listOf(o)]
	if !known {
		values = make([]int32, len(o.Rows))
		for i, r := range o.Rows {
			values[i] = n.ValueNumber(r.Key, r.Hash)
		}
		n.rows[listOf(o)] = values
	}
	return values
}

// Held returns the keys that an observation shows with a value that was written.
func (n *Index) Held(o history.Observation) Set {
	values := n.Rows(o)
	held := NewSet(len(n.Keys))
	for _, value := range values {
		if v := &n.Values[value]; v.Possible {
			held.Add(v.Key)
		}
	}
	return held
}

// HeldByAny returns the keys that at least one observation holds.
func (n *Index) HeldByAny(observations []history.Observation) Set {
	held := NewSet(len(n.Keys))
	for _, o := range observations {
		for i, word := range n.Held(o)[:len(held)] {
			held[i] |= word
		}
	}
	return held
}

// ProbeKeys returns the keys that only probes wrote.
func (n *Index) ProbeKeys() map[string]bool {
	keys := map[string]bool{}
	for _, op := range slices.Backward(n.Operations) { // probes come last
		if op.Kind == history.Write && (op.Probe || keys[op.Key]) {
			keys[op.Key] = op.Probe
		}
	}
	return keys
}

// Missing returns the keys of the writes that are not held, each once, in the order of the writes.
func (n *Index) Missing(writes []*history.Operation, held Set) []string {
	var missing []string
	listed := NewSet(len(n.Keys))
	for _, op := range writes {
		if key := n.keyNumbers[op.Key]; !held.Has(key) && !listed.Has(key) {
			listed.Add(key)
			missing = append(missing, op.Key)
		}
	}
	return missing
}

// Distinct returns one observation for each distinct list of rows. Empty observations are left out.
func Distinct(observations []history.Observation) []history.Observation {
	seen := map[rowList]bool{}
	return slices.DeleteFunc(slices.Clone(observations), func(o history.Observation) bool {
		if len(o.Rows) == 0 || seen[listOf(o)] {
			return true
		}
		seen[listOf(o)] = true
		return false
	})
}
