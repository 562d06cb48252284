package effects

import (
	"maps"
	"slices"

	"chaosctl/cluster/sqlstate"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// Changes is what a call of a test suite has changed. It travels as JSON, and must not be stored, like Knowledge.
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

// Usual is the baseline of some calls that are alike. It applies the comparison of operations to them.
type Usual struct {
	knowledge *Knowledge
	route     string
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
	b, _ := newBaseline(each.Map(calls, func(c Changes) run { return run{changes: []changes{changes(c)}} }), nil)
	for q := range b.Terms {
		if !isGuaranteed {
			b.Weights[q] = b.weigh(q, readers{OfAll: sources})
		}
	}
	return Usual{knowledge: &Knowledge{Baselines: map[string]*baseline{route: b}}, route: route}
}

func (u Usual) comparison(isAcknowledged bool) comparison {
	subject := attempt{Operation: history.Operation{ID: u.route}, steps: 1}
	if isAcknowledged {
		subject.Outcome = history.OK
	}
	return comparison{Knowledge: u.knowledge, subject: subject}
}

// Effect compares the changes of one attempt.
func (u Usual) Effect(found Changes, isAcknowledged bool) history.Effect {
	return u.comparison(isAcknowledged).effect(changes(found))
}

// Stored counts the changes that matter: those that an attempt has made, and those that it lacks.
func (u Usual) Stored(found Changes) (made, lacking int) {
	c := u.comparison(false)
	e := c.essential(c.wholeEffect(changes(found)))
	return len(e.Places(history.PartDone, history.PartBegun, history.PartTwice)), len(e.Lacking())
}

// AfterRetry takes the effect of an attempt that was half done, and the changes of all attempts.
func (u Usual) AfterRetry(first history.Effect, found Changes, isAcknowledged bool) history.Effect {
	again := u.comparison(isAcknowledged)
	again.followsError = true
	return afterRetry(u.comparison(false), again, first, changes(found))
}
