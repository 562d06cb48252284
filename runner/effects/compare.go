package effects

import (
	"fmt"
	"slices"
	"strings"

	"chaosctl/cluster/sqlstate"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// comparison sets the changes between two samples against one attempt. The other attempts in that time must be acknowledged.
type comparison struct {
	*Knowledge

	subject attempt
	others  []attempt
	// followsError is set if the subject is the retry of an attempt that has failed.
	followsError bool
	// isDoubtful reports whether work from before the first sample may have added to a table. It may be nil.
	isDoubtful func(sqlstate.Object) bool
}

// effect returns the state of each change that the subject should have made. For one that has failed, those are the changes of its
// last step. Changes that do not matter only count if all others are in order.
func (c comparison) effect(found changes) history.Effect {
	return c.withDamage(c.withSkippedIDs(c.wholeEffect(found), found))
}

func (c comparison) withDamage(e history.Effect) history.Effect {
	if essential := c.essential(e); essential.Kind() != "" {
		essential.Damage = each.AppendNew(essential.Places(history.PartTwice), essential.Lacking()...)
		return essential
	}
	return e
}

func (c comparison) wholeEffect(found changes) history.Effect {
	e := history.Effect{Operation: c.subject.ID, Index: c.subject.Index, IsAcknowledged: c.subject.isAcknowledged()}
	b := c.Baselines[c.subject.ID]
	upserted := c.upsertedTables(b, found)
	for _, q := range sortedQuantities(b.Terms) {
		own, isKnown := c.withoutOthers(q, found[q])
		if !isKnown || q.Measure == numberCopied || c.isLeftOut(c.subject.ID, q.place()) || slices.Contains(upserted, q.Table) {
			continue
		}
		part := history.Part{Place: q.place(), State: c.state(b, q, own)}
		if part.State == history.PartTwice && q.Measure == rowsAdded && c.hasForeignRows(b, q, found) {
			part.State = history.PartDone
		}
		if part.State == history.PartTwice && q.Measure == rowsAdded && c.isReversed(b, q.Table, found) {
			part.State = history.PartMissing
		}
		if part.State == history.PartDone && isSecondRowChanged(b, c.subject, q, own, found) {
			part.State = history.PartTwice
		}
		if part.State == "" && q.Measure == amountAdded {
			part.State = c.stateOfNumber(b, q, own, found)
		}
		isDoubtful := c.isDoubtful != nil && c.isDoubtful(q.Table)
		isCertain := part.State == history.PartMissing || !isDoubtful
		if part.State != "" && isCertain && !slices.Contains(e.Parts, part) {
			e.Parts = append(e.Parts, part)
		}
	}
	return e
}

// isReversed reports whether the new rows of a table cancel each other, as a debit and its reversal in a ledger do.
func (c comparison) isReversed(b *baseline, table sqlstate.Object, found changes) bool {
	return b.hasAmountsThat(table, func(amount quantity) bool {
		own, isKnown := c.withoutOthers(amount, found[amount])
		return isKnown && isNear(own, 0)
	})
}

// stateOfNumber returns "" unless the table has exactly the usual new rows.
func (c comparison) stateOfNumber(b *baseline, q quantity, own float64, found changes) history.PartState {
	rows := quantity{Table: q.Table, Measure: rowsAdded}
	ownRows, areRowsKnown := c.withoutOthers(rows, found[rows])
	usualRows, _ := b.expected(rows, c.subject, c.begunSteps(b))
	usual, isKnown := b.expected(q, c.subject, c.begunSteps(b))
	if !isKnown || !areRowsKnown || usualRows == 0 || ownRows != usualRows {
		return ""
	}
	return numberState(q.Column, own, usual)
}

// upsertedTables returns the tables in which the subject has inserted a row in place of an update. They are not compared.
//
// Suppose that an order raises the counter of its product, and that each product had one while the baseline was learned. On another
// cluster, the first order of a product inserts that counter. No older row is raised then, but the order is complete.
func (c comparison) upsertedTables(b *baseline, found changes) (tables []sqlstate.Object) {
	for q := range b.Terms {
		if !q.Measure.isOfOlderRows() {
			continue
		}
		rows := quantity{Table: q.Table, Measure: rowsAdded}
		if c.surplus(b, q, found) < 0 && c.surplus(b, rows, found) > 0 {
			tables = append(tables, q.Table)
		}
	}
	return tables
}

// surplus returns the subject's actual change minus its expected change. It returns 0 if either is unknown.
func (c comparison) surplus(b *baseline, q quantity, found changes) float64 {
	own, isOwnKnown := c.withoutOthers(q, found[q])
	expected, isExpectedKnown := b.expected(q, c.subject, c.begunSteps(b))
	if !isOwnKnown || !isExpectedKnown || isNear(own, expected) {
		return 0
	}
	return own - expected
}

// begunSteps returns the number of steps of the baseline that the subject has begun.
func (c comparison) begunSteps(b *baseline) int {
	if c.subject.isAcknowledged() {
		return b.Steps
	}
	return c.subject.steps
}

// isSecondRowChanged reports whether an update has hit twice as many older rows, as a repeated "take the next free seat" does. In a
// table with new rows, their number says that.
func isSecondRowChanged(b *baseline, a attempt, q quantity, own float64, found changes) bool {
	newRows := quantity{Table: q.Table, Measure: rowsAdded}
	countsCells := q.Measure == cellsSet || q.Measure == cellsFilled
	if !countsCells || found[newRows] > 0 || b.Terms[newRows] != nil {
		return false
	}
	whole, _ := b.expected(q, a, b.Steps)
	return whole > 0 && isNear(own, 2*whole)
}

// hasForeignRows reports whether the surplus rows of a table are of another kind than those of the operation. Suppose that it always
// adds one row to events, whose type is "ordered". A second row with the type "retried" is then no repetition of the first.
func (c comparison) hasForeignRows(b *baseline, rows quantity, found changes) bool {
	if b.isLate(rows) { // a worker may not know the second row
		return false
	}
	expectedRows, _ := b.expected(rows, c.subject, b.Steps)
	foundRows, _ := c.withoutOthers(rows, found[rows])
	expectedCells := map[string]float64{}
	foundCells := map[string]float64{}
	for q := range b.Terms {
		n, isKnown := c.withoutOthers(q, found[q])
		if q.Table == rows.Table && q.Measure == cellsSet && isKnown {
			expected, _ := b.expected(q, c.subject, b.Steps)
			expectedCells[q.Column] += expected
			foundCells[q.Column] += n
		}
	}
	for column, n := range expectedCells {
		if n == expectedRows && foundCells[column] == n && foundRows > n {
			return true
		}
	}
	return false
}

// withoutOthers subtracts the changes of the other attempts. That is impossible if two attempts may have met in the same rows.
func (c comparison) withoutOthers(q quantity, found float64) (own float64, isKnown bool) {
	for _, other := range c.others {
		b := c.Baselines[other.ID]
		n, isKnown := b.expected(q, other, b.Steps)
		if !isKnown || c.isLeftOut(other.ID, q.place()) || !addsUp(q, c.Baselines[c.subject.ID], b) {
			return 0, false
		}
		found -= n
	}
	return found, true
}

// addsUp reports whether the changes of two operations show as their sum. A cancellation hides the order before it, for example.
func addsUp(q quantity, subject, other *baseline) bool {
	has := func(b *baseline, column string, m measure) bool {
		return b.Terms[quantity{Table: q.Table, Column: column, Measure: m}] != nil
	}
	either := func(column string, m measure) bool { return has(subject, column, m) || has(other, column, m) }
	switch {
	case either("", rowsAdded) && either("", rowsRemoved):
		return false
	case q.Measure.isOfRows():
		return true
	case q.Measure == amountRaised, q.Measure == amountLowered:
		isOpposed := either(q.Column, amountRaised) && either(q.Column, amountLowered)
		isOtherKnown := other.Terms[q] != nil || !has(other, q.Column, columnChanged)
		return !isOpposed && !either("", rowsAdded) && isOtherKnown
	case q.Measure == columnChanged:
		return other.Terms[q] == nil && !either("", rowsAdded)
	}
	isAlike := other.Terms[q] != nil || !has(other, "", rowsAdded)
	return isAlike && !either(q.Column, columnChanged)
}

// state returns "" if a quantity says nothing about the attempt.
func (c comparison) state(b *baseline, q quantity, found float64) history.PartState {
	steps := c.begunSteps(b)
	start := steps - 1
	if c.subject.isAcknowledged() {
		start = 0
	}
	before, isStartKnown := b.expected(q, c.subject, start)
	whole, isKnown := b.expected(q, c.subject, steps)
	peak := 0.0 // a later step may remove a row that an earlier one has added
	for step := range steps {
		n, _ := b.expected(q, c.subject, step+1)
		peak = max(peak, n)
	}
	switch {
	case !isKnown, !isStartKnown:
		return ""
	case q.Measure == amountAdded: // the rows show the rest. A sum of 1 is mostly a count of attempts or a version.
		if whole > 1 && isNear(found, 2*whole) && !statusColumn.MatchString(sqlstate.SnakeCase(q.Column)) {
			return history.PartTwice
		}
		return ""
	case isNear(found, whole) && isNear(before, whole) && !c.subject.isAcknowledged():
		return ""
	case isNear(found, whole):
		return history.PartDone
	case isNear(found, before):
		return history.PartMissing
	case found > peak:
		return surplusState(q.Measure, found, peak, whole)
	}
	return history.PartBegun
}

// surplusState ignores more than twice the change, because one fault cannot explain that.
func surplusState(m measure, found, peak, whole float64) history.PartState {
	switch {
	case whole == 0 && peak == 0:
		return ""
	case !m.isOfRows() && !m.isAmount():
		return history.PartDone
	case found < 2*peak || isNear(found, 2*peak):
		return history.PartTwice
	}
	return ""
}

// waitingRows returns the tables with new rows of which an undisturbed operation leaves none, such as a table of jobs.
func (c comparison) waitingRows(found changes) (tables []string) {
	for _, q := range sortedQuantities(found) {
		isExpected := func(a attempt) bool { return c.Baselines[a.ID].Terms[q] != nil || c.isLeftOut(a.ID, q.place()) }
		if q.Measure == rowsAdded && !isExpected(c.subject) && !slices.ContainsFunc(c.others, isExpected) {
			tables = append(tables, q.Table.Table)
		}
	}
	return tables
}

// describe names a difference, so that the same one is recognized after another fault.
func describe(e history.Effect) string {
	var text strings.Builder
	fmt.Fprint(&text, e.Operation, e.IsAcknowledged, e.Retry)
	for _, p := range e.Parts {
		fmt.Fprint(&text, " ", p.Place, " ", p.State)
	}
	return text.String()
}

// comparisons returns one for each attempt that may have met the fault: the one that has failed, or else all of them. It returns none
// if the changes cannot be told apart.
func (k *Knowledge) comparisons(attempts []attempt) (all []comparison) {
	failed := 0
	for _, a := range attempts {
		if k.Baselines[a.ID] == nil || a.isRetry {
			return nil
		}
		if !a.isAcknowledged() {
			failed++
		}
	}
	for i, a := range attempts {
		isOnlyFailure := failed == 1 && !a.isAcknowledged()
		if failed == 0 || isOnlyFailure {
			all = append(all, comparison{Knowledge: k, subject: a, others: slices.Delete(slices.Clone(attempts), i, i+1)})
		}
	}
	return all
}

// firstDifference returns the first comparison with damage, or else the first one whose effect differs, or else the first one.
func firstDifference(all []comparison, found changes) (comparison, history.Effect) {
	i := slices.IndexFunc(all, func(c comparison) bool { return len(c.effect(found).Damage) > 0 })
	if i < 0 {
		i = max(0, slices.IndexFunc(all, func(c comparison) bool { return c.effect(found).Kind() != "" }))
	}
	return all[i], all[i].effect(found)
}

// effectBeside returns the effect of a retry, which is the subject, if the attempt that had failed was finished after all.
func (c comparison) effectBeside(failed comparison, found changes) history.Effect {
	b := c.Baselines[c.subject.ID]
	rest := changes{}
	for q := range b.Terms {
		before, isStartKnown := b.expected(q, failed.subject, failed.subject.steps-1)
		whole, isEndKnown := b.expected(q, failed.subject, failed.subject.steps)
		switch {
		case q.Measure == columnChanged, q.Measure == numberCopied:
			rest[q] = found[q]
		case isStartKnown && isEndKnown:
			rest[q] = found[q] - (whole - before)
		default:
			rest[q], _ = b.expected(q, c.subject, b.Steps)
		}
	}
	return c.effect(rest)
}

// showsWork reports whether the work of the subject shows in a quantity that the other attempts do not hide.
func (c comparison) showsWork() bool {
	b := c.Baselines[c.subject.ID]
	for q := range b.Terms {
		_, isKnown := c.withoutOthers(q, 0)
		if b.isLate(q) && !isKnown {
			return false
		}
	}
	return true
}
