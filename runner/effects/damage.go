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
	statusColumn      = anyWord(`status|state|stage|phase`)
)

func anyWord(words string) *regexp.Regexp {
	return regexp.MustCompile(`(^|[_.])(` + words + `)s?($|[_.])`)
}

// readers has the tables that the statements of a service have read, without their schemas and in lower case.
type readers struct {
	OfReads []string // in the operations that change nothing
	OfAll   []string
}

// weight says which differences at a place are damage. Its zero value is for new rows that matter: any difference, apart from the
// leftover of a failed attempt.
type weight int

const (
	// counting places must not keep a leftover either.
	counting weight = iota + 1
	// unread places only matter if the application has reported an error in place of their rows.
	unread
	// incidental places never matter.
	incidental
)

// weigh decides what each change of an operation is worth.
//
// That a table is not read proves little, because a workload is only a part of an application. Suppose that a deposit raises a balance,
// and adds a row to ledger and one to breadcrumbs. If an operation reads the balance back and ignores both tables, breadcrumbs is
// unread. The ledger still matters, because it has the amount. Without such an operation, only its name can show a log.
func (b *baseline) weigh(q quantity, r readers) weight {
	name := sqlstate.SnakeCase(q.Table.Table)
	column := sqlstate.SnakeCase(q.Column)
	hasStock := b.has(func(other quantity, _ term) bool { return other.Table == q.Table && other.Measure == amountLowered })
	isBookkeeping := bookkeepingTable.MatchString(name) && !hasStock && !b.hasAmount(q.Table, amountRaised)
	isRead := slices.Contains(r.OfAll, q.Table.SourceName())
	mayBeLog := b.mayBeLog(q.Table, r)
	isReadBack := func(other sqlstate.Object) bool {
		return slices.Contains(r.OfReads, other.SourceName()) && !bookkeepingTable.MatchString(sqlstate.SnakeCase(other.Table))
	}
	isCursor := idColumn.MatchString(column) && b.followsIDs(q.Table, q.Column) // it catches up with the next row
	switch {
	case isBookkeeping, isCursor, bookkeepingColumn.MatchString(column), versionColumn.MatchString(column), mayBeLog && logTable.MatchString(name):
		return incidental
	case mayBeLog && b.changesOther(q.Table, isReadBack) && !b.hasAmount(q.Table, amountAdded):
		return unread
	case q.Measure.isOfOlderRows(), b.Terms[quantity{Table: q.Table, Measure: rowsAdded}] == nil, isRead && b.addsRequestedAmount(q.Table):
		return counting
	}
	return 0
}

// mayBeLog reports whether an operation only appends to a table, beside its other work, and nothing is seen to read that.
func (b *baseline) mayBeLog(table sqlstate.Object, r readers) bool {
	isRead := slices.Contains(r.OfAll, table.SourceName())
	return !isRead && !table.SuggestsLedger() && b.onlyAppendsTo(table) && b.changesOther(table, func(sqlstate.Object) bool { return true })
}

func (b *baseline) has(matches func(q quantity, last term) bool) bool {
	for q, terms := range b.Terms {
		if matches(q, terms[len(terms)-1]) {
			return true
		}
	}
	return false
}

func (b *baseline) onlyAppendsTo(table sqlstate.Object) bool {
	return !b.has(func(q quantity, _ term) bool {
		return q.Table == table && (q.Measure.isOfOlderRows() || q.Measure == rowsRemoved)
	})
}

func (b *baseline) changesOther(table sqlstate.Object, matches func(sqlstate.Object) bool) bool {
	return b.has(func(q quantity, _ term) bool { return q.Table != table && matches(q.Table) })
}

func (b *baseline) addsRequestedAmount(table sqlstate.Object) bool {
	return b.has(func(q quantity, t term) bool { return q.Table == table && q.Measure == amountAdded && t.Number != "" })
}

// hasAmountsThat reports whether an operation adds amounts of its request to a table, and a function accepts each of them.
func (b *baseline) hasAmountsThat(table sqlstate.Object, accepts func(quantity) bool) bool {
	return b.addsRequestedAmount(table) && !b.has(func(q quantity, t term) bool {
		return q.Table == table && q.Measure == amountAdded && t.Number != "" && !accepts(q)
	})
}

// hasAmount reports whether an operation changes a number in a table by more than a count of one.
func (b *baseline) hasAmount(table sqlstate.Object, m measure) bool {
	return b.has(func(q quantity, t term) bool {
		isAmount := t.Number != "" || t.Factor > 1 || t.Factor < 0
		return q.Table == table && q.Measure == m && isAmount
	})
}

// weightAt returns the weight of a place. A column of older rows and of new ones has that of the older rows.
func (b *baseline) weightAt(p history.Place) (w weight) {
	for q, other := range b.Weights {
		if q.place() == p {
			w = max(w, other)
		}
	}
	return w
}

// essential returns an effect without the parts that do not matter.
func (c comparison) essential(e history.Effect) history.Effect {
	hadError := c.followsError || !c.subject.isAcknowledged()
	e.Parts = slices.DeleteFunc(slices.Clone(e.Parts), func(p history.Part) bool {
		w := c.Baselines[e.Operation].weightAt(p.Place)
		return w == incidental || w == unread && (!hadError || p.State == history.PartTwice)
	})
	return e
}

// damageAfter takes the effect of a failed attempt, and that of both attempts after the retry, which is the subject.
func (c comparison) damageAfter(first, both history.Effect) []history.Place {
	if len(c.essential(first).Lacking()) == 0 { // the work was done, so a retry may repeat it
		return nil
	}
	both = c.essential(both)
	lacking := both.Lacking()
	both.Parts = slices.DeleteFunc(both.Parts, func(p history.Part) bool { return c.Baselines[first.Operation].weightAt(p.Place) != counting })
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
