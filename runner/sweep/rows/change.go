package rows

import (
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"chaosctl/cluster/feed"
	"chaosctl/internal/stdlib/each"
)

// Action is what a change does to its row.
type Action string

// The actions.
const (
	Insert Action = "insert"
	Update Action = "update"
	Delete Action = "delete"
)

// Change is a committed change of one row.
type Change struct {
	Table string
	// OldID and NewID identify the row before and after. They are equal unless an update has changed its primary key.
	OldID, NewID string
	// Old is nil for an insert, and New for a deletion.
	Old, New Row
	Class    feed.Class

	// Step is that of its operation, from 0. A late change has come after the response, and has none.
	Step   int
	IsLate bool
	// IsIndirect is set if only its transaction ties a late change to its run.
	IsIndirect bool

	KeyColumns []string
	// Moves counts how often each number has risen, less how often it has fallen. Only the changes of calls have it.
	Moves map[string]int
}

// Identify sets the IDs from the columns of the primary key. A table without one has only its values to tell its rows apart.
func (c *Change) Identify(key []string) {
	idOf := func(row Row) string {
		columns := key
		if len(key) == 0 {
			columns = slices.Sorted(maps.Keys(row))
		}
		return strings.Join(each.Map(columns, func(name string) string { return row[name].raw }), "\x00")
	}
	c.KeyColumns = key
	c.OldID, c.NewID = idOf(c.Old), idOf(c.New)
	switch c.Action() {
	case Insert:
		c.OldID = c.NewID
	case Delete:
		c.NewID = c.OldID
	case Update:
	}
}

// Action returns what the change does.
func (c Change) Action() Action {
	switch {
	case c.Old == nil:
		return Insert
	case c.New == nil:
		return Delete
	}
	return Update
}

// Kind is equal for the changes that one statement of a program makes.
type Kind struct {
	Table   string
	Action  Action
	Columns string
}

// Kind returns the kind of the change.
func (c Change) Kind() Kind { return Kind{c.Table, c.Action(), strings.Join(c.updated(), ",")} }

// updated returns the columns that an update has changed, in order.
func (c Change) updated() (columns []string) {
	if c.Action() != Update {
		return nil
	}
	for column, cell := range c.New {
		if cell.raw != c.Old[column].raw {
			columns = append(columns, column)
		}
	}
	for column, cell := range c.Old {
		if _, isKept := c.New[column]; !isKept && cell.raw != "" {
			columns = append(columns, column)
		}
	}
	slices.Sort(columns)
	return columns
}

// written returns the columns to which the change has given a value, in order.
func (c Change) written() []string {
	if c.Action() != Insert {
		return c.updated()
	}
	columns := make([]string, 0, len(c.New))
	for column := range c.New {
		columns = append(columns, column)
	}
	slices.Sort(columns)
	return columns
}

// delta returns by how much an update has moved a number or a date, or 0. A time that moves by less than an hour follows the clock.
func (c Change) delta(column string) float64 {
	const precision = 1e6
	before, after := c.Old[column], c.New[column]
	switch {
	case c.Action() != Update, !after.hasAmount:
		return 0
	case after.isTime && before.isTime && before.hasAmount:
		return math.Round(after.amount - before.amount)
	case after.isTime, before.isTime, !before.hasAmount && before.raw != "":
		return 0
	}
	return math.Round((after.amount-before.amount)*precision) / precision
}

// AddsUp reports whether the change leaves more if it is made twice.
func (c Change) AddsUp() bool {
	return c.Action() == Insert || slices.ContainsFunc(c.updated(), func(column string) bool { return c.delta(column) != 0 })
}

type rowID struct{ table, id string }

// net merges all changes of each row into one, and drops the rows that end as they began.
func net(changes []Change) []Change {
	var merged []Change
	positions := map[rowID]int{}
	for _, c := range changes {
		i, isKnown := positions[rowID{c.Table, c.OldID}]
		delete(positions, rowID{c.Table, c.OldID})
		if !isKnown {
			i = len(merged)
			merged = append(merged, c)
		} else {
			merged[i] = merged[i].followedBy(c)
		}
		positions[rowID{c.Table, c.NewID}] = i
	}
	return slices.DeleteFunc(merged, func(c Change) bool {
		return c.Old == nil && c.New == nil || c.Action() == Update && len(c.updated()) == 0
	})
}

// followedBy adds amounts up, because other tries may have changed the row in between.
func (c Change) followedBy(next Change) Change {
	c.NewID = next.NewID
	if c.New == nil || next.Action() != Update {
		c.New = next.New
		return c
	}
	row := Row{}
	for column, cell := range c.New {
		row[column] = cell
	}
	for _, column := range next.updated() {
		cell, own := next.New[column], row[column]
		if delta := next.delta(column); delta != 0 && own.hasAmount && own.raw != next.Old[column].raw {
			cell.amount = own.amount + delta
			cell.raw = strconv.FormatFloat(cell.amount, 'f', -1, 64)
			if cell.amount == c.Old[column].amount {
				cell = c.Old[column]
			} else if !cell.isTime {
				cell.text = cell.raw
			}
		}
		row[column] = cell
	}
	c.New = row
	if next.Moves != nil {
		moves := maps.Clone(next.Moves)
		for column, count := range c.Moves {
			moves[column] += count
		}
		c.Moves = moves
	}
	return c
}
