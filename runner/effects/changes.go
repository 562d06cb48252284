package effects

import (
	"cmp"
	"encoding/json"
	"maps"
	"math"
	"slices"

	"chaosctl/cluster/sqlstate"
	"chaosctl/metrics/history"
)

// measure is a way to count the changes of a table or a column.
type measure string

const (
	rowsAdded   measure = "rows added"
	rowsRemoved measure = "rows removed"
	// cellsFilled counts the cells that had no value and now have one, also in new rows. Zero, false and "" are no values.
	cellsFilled measure = "cells filled"
	// cellsSet counts the cells that have got one certain text, such as "paid". A number would not do: a correct worker raises
	// its count of attempts after a fault.
	cellsSet measure = "cells set"
	// columnChanged is 1 if an older row has another value. Two changes of one cell look like one, so it counts no further.
	columnChanged measure = "column changed"
	// The amounts in older rows. They are apart, because those of a transfer add up to zero however often it is made.
	amountRaised  measure = "amount raised"
	amountLowered measure = "amount lowered"
	// amountAdded is the sum in new rows.
	amountAdded measure = "amount added"
	// numberCopied is 1 if a number in an older row has become one that a new row has.
	numberCopied measure = "number copied"
)

func (m measure) isOfRows() bool { return m == rowsAdded || m == rowsRemoved }

func (m measure) isOfOlderRows() bool {
	return m == columnChanged || m == amountRaised || m == amountLowered
}

func (m measure) isAmount() bool { return m == amountRaised || m == amountLowered || m == amountAdded }

// quantity is a measure at a place.
type quantity struct {
	Table   sqlstate.Object
	Column  string
	Measure measure
	Value   sqlstate.Cell // of cellsSet
}

func (q quantity) place() history.Place { return history.Place{Table: q.Table.Table, Column: q.Column} }

func (q quantity) compare(other quantity) int {
	return cmp.Or(q.Table.Compare(other.Table), cmp.Compare(q.Column, other.Column), cmp.Compare(q.Measure, other.Measure), cmp.Compare(q.Value, other.Value))
}

type quantityFields quantity // without its methods

// MarshalText lets a quantity be the key of a map in JSON.
func (q quantity) MarshalText() ([]byte, error) { return json.Marshal(quantityFields(q)) }

// UnmarshalText reads what MarshalText writes.
func (q *quantity) UnmarshalText(text []byte) error {
	return json.Unmarshal(text, (*quantityFields)(q))
}

// changes is the difference between two samples. It has no entry for zero.
type changes map[quantity]float64

func sortedQuantities[V any](m map[quantity]V) []quantity {
	return slices.SortedFunc(maps.Keys(m), quantity.compare)
}

// isNear allows for the rounding of amounts, which are differences of much larger numbers.
func isNear(a, b float64) bool {
	const tolerance = 1e-6
	return math.Abs(a-b) <= tolerance*max(1, math.Abs(a), math.Abs(b))
}

// changesBetween leaves out a table that only one of the samples has, or whose columns differ.
func changesBetween(before, after *sqlstate.Sample) changes {
	all := changes{}
	numbers := newNumbers{ofNewRows: map[sqlstate.Cell]bool{}, ofOlderRows: map[quantity][]sqlstate.Cell{}}
	for name, now := range after.Tables {
		if before.Tables[name] == nil {
			continue
		}
		t := tableChanges{changes: all, name: name, noValues: noValues(), numbers: numbers}
		t.then, t.now = now.Since(before.Tables[name])
		switch {
		case t.now == nil:
		case slices.ContainsFunc(now.Columns, func(c sqlstate.Column) bool { return c.IsKey }):
			t.addByKey()
		default:
			t.addTotals()
		}
	}
	numbers.addCopies(all)
	maps.DeleteFunc(all, func(_ quantity, n float64) bool { return isNear(n, 0) })
	return all
}

func noValues() []sqlstate.Cell {
	return []sqlstate.Cell{sqlstate.Null, sqlstate.CellOf(""), sqlstate.CellOf("0"), sqlstate.CellOf("f")}
}

// tableChanges adds the changes of one table.
type tableChanges struct {
	changes   changes
	name      sqlstate.Object
	then, now *sqlstate.SampledTable // without the rows that have stayed the same
	noValues  []sqlstate.Cell
	numbers   newNumbers
}

func (t tableChanges) add(column string, m measure, n float64) {
	t.changes[quantity{Table: t.name, Column: column, Measure: m}] += n
}

// addSigned adds a number to the first measure, or its absolute value to the second if it is negative.
func (t tableChanges) addSigned(column string, positive, negative measure, n float64) {
	t.add(column, positive, max(n, 0))
	t.add(column, negative, max(-n, 0))
}

// addTotals is for a table without a primary key, whose rows cannot be followed. A change of its sums belongs to the new rows
// if it has grown, and to the older rows if it has kept its size.
func (t tableChanges) addTotals() {
	t.addSigned("", rowsAdded, rowsRemoved, float64(t.now.Rows-t.then.Rows))
	for i, c := range t.now.Columns {
		switch amount := c.Sum - t.then.Columns[i].Sum; {
		case t.now.Rows == t.then.Rows:
			t.addSigned(c.Name, amountRaised, amountLowered, amount)
		case t.now.Rows > t.then.Rows:
			t.add(c.Name, amountAdded, amount)
		}
		older := map[sqlstate.Cell]int{}
		for _, cell := range t.then.Columns[i].Cells {
			older[cell]++
		}
		for _, cell := range c.Cells {
			older[cell]--
			if older[cell] < 0 {
				t.addValue(c, cell)
				t.numbers.add(t.name, c, cell, t.now.Rows > t.then.Rows)
			}
		}
	}
}

func (t tableChanges) addByKey() {
	older := make(map[sqlstate.Cell]int, t.then.Rows)
	for row := range t.then.Rows {
		older[t.then.KeyOf(row)] = row
	}
	for row := range t.now.Rows {
		key := t.now.KeyOf(row)
		if before, isOlder := older[key]; isOlder {
			t.addUpdate(before, row)
			delete(older, key)
		} else {
			t.addInsert(row)
		}
	}
	t.add("", rowsRemoved, float64(len(older)))
}

func (t tableChanges) addInsert(row int) {
	t.add("", rowsAdded, 1)
	for i, c := range t.now.Columns {
		t.numbers.add(t.name, c, c.Cells[row], true)
		if c.IsKey || slices.Contains(t.noValues, c.Cells[row]) {
			continue
		}
		t.add(c.Name, cellsFilled, 1)
		t.addValue(c, c.Cells[row])
		if c.IsNumber {
			t.add(c.Name, amountAdded, t.now.Numbers[i][row])
		}
	}
}

func (t tableChanges) addUpdate(before, row int) {
	for i := range t.now.Columns {
		c := &t.now.Columns[i]
		old := t.then.Columns[i].Cells[before]
		if old == c.Cells[row] {
			continue
		}
		if slices.Contains(t.noValues, old) && !slices.Contains(t.noValues, c.Cells[row]) {
			t.add(c.Name, cellsFilled, 1)
		}
		t.addValue(*c, c.Cells[row])
		t.numbers.add(t.name, *c, c.Cells[row], false)
		if !c.IsTime { // it may stay the same within a second
			t.changes[quantity{Table: t.name, Column: c.Name, Measure: columnChanged}] = 1
		}
		if c.IsNumber {
			t.addSigned(c.Name, amountRaised, amountLowered, t.now.Numbers[i][row]-t.then.Numbers[i][before])
		}
	}
}

func (t tableChanges) addValue(c sqlstate.Column, cell sqlstate.Cell) {
	if c.IsTime || slices.Contains(t.noValues, cell) {
		return
	}
	q := quantity{Table: t.name, Column: c.Name, Measure: cellsSet, Value: cell}
	if !c.IsNumber {
		t.changes[q]++
	}
}
