package effects

import (
	"regexp"
	"slices"

	"chaosctl/cluster/sqlstate"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// Names decide only where the evidence cannot. A table of sessions is read like any other, and the server cannot tell a log from a
// table whose reader is not in the workload.
var (
	bookkeepingTable  = anyWord(`session|token|cache|stat|statistic|metric|analytic|seq|sequence|rate_?limit|throttle`)
	bookkeepingColumn = regexp.MustCompile(`^(last_?(login|seen|used|access|activ)|(date_)?(updated|modified)|(next|last|max)_?(val|id|index|number))`)
	versionColumn     = regexp.MustCompile(`^((lock|row|object|resource)_?)?(version|generation|revision)$`)
	logTable          = anyWord(`log|audit\w*|activity|activities|action|history|histories|event|visit|attempt|revision|trail`)
	idColumn          = regexp.MustCompile(`(^|_)id$`)
	statusColumn      = anyWord(`status|state|stage|phase`)
)

func anyWord(words string) *regexp.Regexp {
	return regexp.MustCompile(`(^|[_.])(` + words + `)s?($|[_.])`)
}

// weight says which differences at a place are damage. Its zero value is for new rows that matter: any difference, apart from the
// leftover of a failed attempt.
type weight int

const (
	// counting places must not keep a leftover either.
	counting weight = iota + 1
	// incidental places never matter.
	incidental
)

// weigh decides what a change is worth. The sources are the tables that the application has read.
func (u Usual) weigh(q quantity, sources []string) weight {
	name := sqlstate.SnakeCase(q.Table.Table)
	column := sqlstate.SnakeCase(q.Column)
	var hasAmount, changesOlderRows, changesOtherTable bool
	for other, n := range u.changes {
		if other.Table != q.Table {
			changesOtherTable = true
			continue
		}
		hasAmount = hasAmount || other.Measure == amountLowered || other.Measure == amountRaised && n > 1
		changesOlderRows = changesOlderRows || other.Measure.isOfOlderRows() || other.Measure == rowsRemoved
	}
	isBookkeeping := bookkeepingTable.MatchString(name) && !hasAmount
	mayBeLog := !slices.Contains(sources, q.Table.SourceName()) && !q.Table.SuggestsLedger() && !changesOlderRows && changesOtherTable
	isCursor := idColumn.MatchString(column) && u.followsIDs(q.Table, q.Column) // It catches up with the next row.
	switch {
	case isBookkeeping, isCursor, bookkeepingColumn.MatchString(column), versionColumn.MatchString(column), mayBeLog && logTable.MatchString(name):
		return incidental
	case q.Measure.isOfOlderRows(), u.changes[quantity{Table: q.Table, Measure: rowsAdded}] == 0:
		return counting
	}
	return 0
}

// weightAt returns the weight of a place. A column of older rows and of new ones has that of the older rows.
func (u Usual) weightAt(p history.Place) (w weight) {
	for q, other := range u.weights {
		if q.place() == p {
			w = max(w, other)
		}
	}
	return w
}

// essential returns an effect without the parts that do not matter.
func (u Usual) essential(e history.Effect) history.Effect {
	e.Parts = slices.DeleteFunc(slices.Clone(e.Parts), func(p history.Part) bool { return u.weightAt(p.Place) == incidental })
	return e
}

// damageAfter takes the effect of a failed attempt, and that of both attempts after the retry.
func (u Usual) damageAfter(first, both history.Effect) []history.Place {
	if len(u.essential(first).Lacking()) == 0 { // the work was done, so a retry may repeat it
		return nil
	}
	both = u.essential(both)
	lacking := both.Lacking()
	both.Parts = slices.DeleteFunc(both.Parts, func(p history.Part) bool { return u.weightAt(p.Place) != counting })
	return each.AppendNew(both.Places(history.PartTwice), lacking...)
}

// numberState judges the sum of a column in new rows that are all there. Suppose that an order always ends with the status 2, and
// now has 1. It lacks a change then. A higher number is no such evidence, because a correct worker counts its attempts after a fault.
func numberState(column string, found, usual float64) history.PartState {
	column = sqlstate.SnakeCase(column)
	switch {
	case isNear(found, usual), sqlstate.CountsAttempts(column):
		return ""
	case statusColumn.MatchString(column):
		return history.PartMissing
	case found < usual:
		return history.PartLower
	}
	return ""
}
