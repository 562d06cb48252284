package effects

import (
	"slices"

	"chaosctl/cluster/sqlstate"
	"chaosctl/metrics/history"
)

// newNumbers has the numbers that the cells of all tables have got between two samples.
type newNumbers struct {
	ofNewRows   map[sqlstate.Cell]bool
	ofOlderRows map[quantity][]sqlstate.Cell
}

func (n newNumbers) add(table sqlstate.Object, c sqlstate.Column, cell sqlstate.Cell, isOfNewRow bool) {
	switch q := (quantity{Table: table, Column: c.Name, Measure: numberCopied}); {
	case !c.IsNumber, cell == sqlstate.Null:
	case isOfNewRow:
		n.ofNewRows[cell] = true
	default:
		n.ofOlderRows[q] = append(n.ofOlderRows[q], cell)
	}
}

func (n newNumbers) addCopies(all changes) {
	for q, cells := range n.ofOlderRows {
		if slices.ContainsFunc(cells, func(cell sqlstate.Cell) bool { return n.ofNewRows[cell] }) {
			all[q] = 1
		}
	}
}

// followsIDs reports whether an operation raises a number by one, to a number of its new rows. That may be a position, such as the id
// of the last message in a room, or a counter that happens to be as high as the ids.
func (u Usual) followsIDs(table sqlstate.Object, column string) bool {
	raised := u.changes[quantity{Table: table, Column: column, Measure: amountRaised}]
	copied := u.changes[quantity{Table: table, Column: column, Measure: numberCopied}]
	return raised == 1 && copied > 0
}

// withSkippedIDs takes a position that has risen by two as done. A transaction that runs again skips an id. The position is still the
// id of the new row then, which a counter that has counted twice is not.
func (u Usual) withSkippedIDs(e history.Effect, found Changes) history.Effect {
	for q := range found {
		i := slices.Index(e.Parts, history.Part{Place: q.place(), State: history.PartTwice})
		if i >= 0 && q.Measure == numberCopied && u.followsIDs(q.Table, q.Column) {
			e.Parts[i].State = history.PartDone
		}
	}
	return e
}
