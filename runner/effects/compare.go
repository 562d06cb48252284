package effects

import (
	"slices"

	"chaosctl/cluster/sqlstate"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// Effect returns the state of each change that an attempt should have made. Changes that do not matter only count if all others are
// in order.
func (u Usual) Effect(found Changes, isAcknowledged bool) history.Effect {
	e := u.withSkippedIDs(u.wholeEffect(found, isAcknowledged), found)
	if essential := u.essential(e); essential.Kind() != "" {
		essential.Damage = each.AppendNew(essential.Places(history.PartTwice), essential.Lacking()...)
		return essential
	}
	return e
}

// Stored counts the changes that matter: those that an attempt has made, and those that it lacks.
func (u Usual) Stored(found Changes) (made, lacking int) {
	e := u.essential(u.wholeEffect(found, false))
	return len(e.Places(history.PartDone, history.PartBegun, history.PartTwice)), len(e.Lacking())
}

// AfterRetry takes the effect of an attempt that was half done, and the changes of all attempts.
func (u Usual) AfterRetry(first history.Effect, found Changes, isAcknowledged bool) history.Effect {
	both := u.Effect(found, isAcknowledged)
	beside := u.Effect(u.withoutOneCall(found), isAcknowledged)
	if both.Kind() == "" || beside.Kind() == "" {
		first.Parts = nil
		return first
	}
	first.Damage = u.damageAfter(first, both)
	if isAcknowledged && len(beside.Damage) == 0 {
		first.Damage = nil
	}
	first.Retry = history.RetryFailed
	if isAcknowledged {
		first.Retry = history.RetryOK
		if len(both.Lacking()) == 0 {
			first.Surplus = both.Places(history.PartTwice)
		}
	}
	return first
}

// withoutOneCall returns the changes of a retry if the attempt that had failed was finished after all.
func (u Usual) withoutOneCall(found Changes) Changes {
	rest := Changes{}
	for q, usual := range u.changes {
		rest[q] = found[q]
		if q.Measure != columnChanged && q.Measure != numberCopied {
			rest[q] -= usual
		}
	}
	return rest
}

func (u Usual) wholeEffect(found Changes, isAcknowledged bool) history.Effect {
	e := history.Effect{Operation: u.route, IsAcknowledged: isAcknowledged}
	upserted := u.upsertedTables(found)
	for _, q := range sortedQuantities(u.changes) {
		if q.Measure == numberCopied || slices.Contains(upserted, q.Table) {
			continue
		}
		part := history.Part{Place: q.place(), State: stateOf(q, found[q], u.changes[q])}
		if part.State == history.PartTwice && q.Measure == rowsAdded && u.hasForeignRows(q, found) {
			part.State = history.PartDone
		}
		if part.State == history.PartDone && u.isSecondRowChanged(q, found) {
			part.State = history.PartTwice
		}
		rows := quantity{Table: q.Table, Measure: rowsAdded}
		if part.State == "" && q.Measure == amountAdded && found[rows] > 0 && found[rows] == u.changes[rows] {
			part.State = numberState(q.Column, found[q], u.changes[q])
		}
		if part.State != "" && !slices.Contains(e.Parts, part) {
			e.Parts = append(e.Parts, part)
		}
	}
	return e
}

// upsertedTables returns the tables in which an attempt has inserted a row in place of an update. They are not compared.
//
// Suppose that an order raises the counter of its product, and that each product had one in the recording. On another cluster, the
// first order of a product inserts that counter. No older row is raised then, but the order is complete.
func (u Usual) upsertedTables(found Changes) (tables []sqlstate.Object) {
	for q, usual := range u.changes {
		rows := quantity{Table: q.Table, Measure: rowsAdded}
		if q.Measure.isOfOlderRows() && found[q] < usual && !isNear(found[q], usual) && found[rows] > u.changes[rows] {
			tables = append(tables, q.Table)
		}
	}
	return tables
}

// isSecondRowChanged reports whether an update has hit twice as many older rows, as a repeated "take the next free seat" does. In a
// table with new rows, their number says that.
func (u Usual) isSecondRowChanged(q quantity, found Changes) bool {
	rows := quantity{Table: q.Table, Measure: rowsAdded}
	countsCells := q.Measure == cellsSet || q.Measure == cellsFilled
	return countsCells && found[rows] == 0 && u.changes[rows] == 0 && isNear(found[q], 2*u.changes[q])
}

// hasForeignRows reports whether the surplus rows of a table are of another kind than those of the call. Suppose that it always
// adds one row to events, whose type is "ordered". A second row with the type "retried" is then no repetition of the first.
func (u Usual) hasForeignRows(rows quantity, found Changes) bool {
	usualCells := map[string]float64{}
	foundCells := map[string]float64{}
	for q, usual := range u.changes {
		if q.Table == rows.Table && q.Measure == cellsSet {
			usualCells[q.Column] += usual
			foundCells[q.Column] += found[q]
		}
	}
	for column, n := range usualCells {
		if n == u.changes[rows] && foundCells[column] == n && found[rows] > n {
			return true
		}
	}
	return false
}

// stateOf returns "" if a quantity says nothing about the attempt.
func stateOf(q quantity, found, usual float64) history.PartState {
	switch {
	case q.Measure == amountAdded: // The rows show the rest. A sum of 1 is mostly a count of attempts or a version.
		if usual > 1 && isNear(found, 2*usual) && !statusColumn.MatchString(sqlstate.SnakeCase(q.Column)) {
			return history.PartTwice
		}
		return ""
	case isNear(found, usual):
		return history.PartDone
	case isNear(found, 0):
		return history.PartMissing
	case found < usual:
		return history.PartBegun
	case !q.Measure.isOfRows() && !q.Measure.isAmount():
		return history.PartDone
	case found < 2*usual || isNear(found, 2*usual): // One fault cannot explain more than twice the change.
		return history.PartTwice
	}
	return ""
}
