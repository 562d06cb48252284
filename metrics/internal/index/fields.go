package index

import (
	"cmp"
	"maps"
	"slices"

	"chaosctl/metrics/history"
)

// FieldNames returns the names of the fields of rows. There are none if rows have only a value.
func FieldNames(h *history.History) []string {
	names := map[string]bool{}
	for i := range h.Operations {
		for name := range history.FieldHashes(h.Operations[i].Hash) {
			names[name] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// ByField is New with a key of its own for each field of a row. A write of a whole row writes all of them, an update one, and a
// delete removes all.
func ByField(h *history.History, names []string) *Index {
	contended := map[int]bool{}
	if !h.Expectations.Guarantees.MergesFields {
		contended = contendedWrites(h)
	}
	s := splitter{names: names, fields: map[history.Row][]history.Row{}, lists: map[rowList][]history.Row{}}
	split := *h
	split.Operations, split.Observations = s.operations(h.Operations), s.observations(h.Observations)
	n := New(&split)
	n.contended = contended
	return n
}

// contendedWrites returns the indexes of the writes that overlapped another change of the same row.
func contendedWrites(h *history.History) map[int]bool {
	byKey := map[string][]*history.Operation{}
	for i := range h.Operations {
		if op := &h.Operations[i]; op.Kind != history.Read && op.Outcome != history.Refused {
			byKey[op.Key] = append(byKey[op.Key], op)
		}
	}
	contended := map[int]bool{}
	for _, changes := range byKey {
		slices.SortFunc(changes, func(a, b *history.Operation) int { return cmp.Compare(a.Invoked, b.Invoked) })
		var last *history.Operation // of the earlier ones, the one that may have taken effect last
		for _, op := range changes {
			if last != nil && last.EffectUntil() >= op.Invoked {
				contended[last.Index], contended[op.Index] = true, true
			}
			if last == nil || op.EffectUntil() > last.EffectUntil() {
				last = op
			}
		}
	}
	return contended
}

// splitter splits rows into their fields. It splits each distinct row and each distinct list of rows once.
type splitter struct {
	names  []string // of all fields
	fields map[history.Row][]history.Row
	lists  map[rowList][]history.Row
}

func (s *splitter) row(r history.Row) []history.Row {
	fields, known := s.fields[r]
	if !known {
		for name, hash := range history.FieldHashes(r.Hash) {
			fields = append(fields, history.Row{Key: r.Key + "." + name, ID: r.ID, Hash: hash})
		}
		if len(fields) == 0 { // a deleted or absent row
			for _, name := range s.names {
				fields = append(fields, history.Row{Key: r.Key + "." + name})
			}
		}
		s.fields[r] = fields
	}
	return fields
}

func (s *splitter) operations(all []history.Operation) []history.Operation {
	split := make([]history.Operation, 0, 2*len(all))
	for _, op := range all {
		for _, field := range s.row(history.Row{Key: op.Key, Hash: op.Hash}) {
			op.Key, op.Hash = field.Key, field.Hash
			split = append(split, op)
		}
	}
	return split
}

func (s *splitter) observations(all []history.Observation) []history.Observation {
	split := slices.Clone(all)
	for i := range split {
		o := &split[i]
		if len(o.Rows) == 0 {
			continue
		}
		rows, known := s.lists[listOf(*o)]
		if !known {
			rows = make([]history.Row, 0, len(o.Rows)*len(s.names))
			for _, r := range o.Rows {
				rows = append(rows, s.row(r)...)
			}
			s.lists[listOf(*o)] = rows
		}
		o.Rows = rows
	}
	return split
}
