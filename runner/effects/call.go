package effects

import (
	"maps"
	"slices"

	"chaosctl/cluster/sqlstate"
	"chaosctl/internal/stdlib/each"
)

// Changes is what a call of a test suite has changed. It travels as JSON, and must not be stored, because it has
// amounts and the hashes of values.
type Changes changes

// ChangesBetween returns nil if a sample is missing.
func ChangesBetween(before, after *sqlstate.Sample) Changes {
	if before == nil || after == nil {
		return nil
	}
	return Changes(changesBetween(before, after))
}

// Tables returns the tables that have changed, in order.
func (c Changes) Tables() []sqlstate.Object {
	return slices.Compact(each.Map(sortedQuantities(c), func(q quantity) sqlstate.Object { return q.Table }))
}

// Without leaves out some tables.
func (c Changes) Without(tables []sqlstate.Object) Changes {
	rest := maps.Clone(c)
	maps.DeleteFunc(rest, func(q quantity, _ float64) bool { return slices.Contains(tables, q.Table) })
	return rest
}

// IsAlike reports whether two calls have added and removed as many rows, and changed the same tables. Their values may differ.
func (c Changes) IsAlike(other Changes) bool {
	return slices.Equal(c.Tables(), other.Tables()) && maps.Equal(c.rows(), other.rows())
}

func (c Changes) rows() Changes {
	rows := maps.Clone(c)
	maps.DeleteFunc(rows, func(q quantity, _ float64) bool { return !q.Measure.isOfRows() })
	return rows
}

// Usual has the changes that some calls have in common.
type Usual struct {
	route   string
	changes Changes
	weights map[quantity]weight // It is empty if each difference fails.
}

// NewUsual takes the changes of the calls in some recordings, and the tables that the application has read.
//
// Every recording begins with the same data, so its first order always has the id 1, and the invoice "INV-1". A fault that rolls an
// insert back uses that number up. So ids never count, and other values of new rows only if two calls of one run agree on them.
// A single recording cannot even tell a constant from a random key.
func NewUsual(route string, calls []Changes, recordings int, sources []string, isGuaranteed bool) Usual {
	mayBeNumbered := func(q quantity, _ float64) bool {
		column := sqlstate.SnakeCase(q.Column)
		isValue := q.Measure == cellsSet || q.Measure == amountAdded
		return q.Measure.isAmount() && idColumn.MatchString(column) || isValue && len(calls) <= recordings && !statusColumn.MatchString(column)
	}
	calls = each.Map(calls, maps.Clone[Changes])
	for _, c := range calls {
		maps.DeleteFunc(c, mayBeNumbered)
	}
	if recordings == 1 {
		calls = append(calls, calls[0].rows())
	}
	u := Usual{route: route, changes: calls[0], weights: map[quantity]weight{}}
	for _, other := range calls[1:] {
		maps.DeleteFunc(u.changes, func(q quantity, n float64) bool { return !isNear(other[q], n) })
	}
	for q := range u.changes {
		if !isGuaranteed {
			u.weights[q] = u.weigh(q, sources)
		}
	}
	return u
}
