package history

import "slices"

// Comparable returns readings of one moment that are equal if the nodes agree. With sharded data, each gets the keys that it does
// not list from their first holder. Other readings are returned as they are.
func (h *History) Comparable(readings []Observation) []Observation {
	if !h.Expectations.Sharded {
		return readings
	}
	type key struct{ namespace, name string }
	positions, union := map[key]int{}, map[string][]Row{}
	for _, o := range readings {
		for _, row := range o.Rows {
			if _, isKnown := positions[key{o.Namespace, row.Key}]; !isKnown && o.Readable() {
				positions[key{o.Namespace, row.Key}] = len(union[o.Namespace])
				union[o.Namespace] = append(union[o.Namespace], row)
			}
		}
	}
	completed := slices.Clone(readings)
	for i, o := range readings {
		if !o.Readable() {
			continue
		}
		rows, isShared := union[o.Namespace], true // an index numbers a shared list once
		for _, row := range o.Rows {
			if at := positions[key{o.Namespace, row.Key}]; rows[at] != row {
				if isShared {
					rows, isShared = slices.Clone(rows), false
				}
				rows[at] = row
			}
		}
		completed[i].Rows = rows
	}
	return completed
}

// mayLackShard reports whether the nodes that are down may be more than one shard can spare. The members of a shard are unknown, so
// any two may belong to the same one.
func (h *History) mayLackShard(down []int) bool {
	return h.Expectations.Sharded && len(h.Holding())-len(h.Holding(down...)) > 1
}
