package sqlstate

import (
	"slices"
	"strconv"
)

// Sample is the data of some servers at one moment. Where two databases have a table with one name, its Object.Table begins with the
// database, as in "archive.accounts". Where those have one name too, it begins with the role.
type Sample struct {
	Tables map[Object]*SampledTable
	Large  []Object // the tables that are too large to read, and whose changes cannot be followed
}

// SampledTable also has the numbers themselves, so that an amount can be followed in its row. They must not leave the process.
// Use Since to get its changes: the rows of a large table are those from before its change log began.
type SampledTable struct {
	Table

	Numbers [][]float64 // by column and row; empty for a column of another type

	logged *logBatch // the newest batch at the time of the sample
}

// logBatch has the rows that one reading has found in a change log. An update removes one row and adds another.
// A batch points only to the next one, so it is freed once no earlier sample is in use.
type logBatch struct {
	removed, added *SampledTable
	next           *logBatch
}

func (t *Table) withoutRows() *SampledTable {
	columns := slices.Clone(t.Columns)
	for i := range columns {
		columns[i].Cells = nil
		columns[i].Sum = 0
	}
	return &SampledTable{Table: Table{Columns: columns}, Numbers: make([][]float64, len(columns))}
}

// AddRow adds the values of a row as text. A NULL is nil.
func (t *SampledTable) AddRow(values [][]byte) {
	t.addRow(values)
	if t.Numbers == nil {
		t.Numbers = make([][]float64, len(t.Columns))
	}
	for i, value := range values {
		if t.Columns[i].IsNumber {
			number, _ := strconv.ParseFloat(string(value), 64) // NULL counts as 0
			t.Numbers[i] = append(t.Numbers[i], number)
		}
	}
}

// Since returns the rows that only an earlier sample of the table has, and those that only this one has. A row that was updated is in
// both. It returns nil if nothing has changed, or if the columns differ.
func (t *SampledTable) Since(earlier *SampledTable) (removed, added *SampledTable) {
	if t == earlier || !t.hasColumnsOf(&earlier.Table) {
		return nil, nil
	}
	var older, newer []*SampledTable
	isUnchanged := t.Rows == earlier.Rows && slices.EqualFunc(t.Columns, earlier.Columns, func(a, b Column) bool { return slices.Equal(a.Cells, b.Cells) })
	if !isUnchanged {
		older = append(older, earlier)
		newer = append(newer, t)
	}
	for b := earlier.logged; b != t.logged && b.next != nil; b = b.next {
		older = append(older, b.next.removed)
		newer = append(newer, b.next.added)
	}
	if len(older) == 0 {
		return nil, nil
	}
	surplus := map[Cell]int{}
	for i := range older {
		older[i].countRows(surplus, -1)
		newer[i].countRows(surplus, 1)
	}
	removed = t.withoutRows()
	added = t.withoutRows()
	for i := range older {
		removed.takeRows(older[i], surplus, -1)
		added.takeRows(newer[i], surplus, 1)
	}
	return removed, added
}

func (t *Table) hasColumnsOf(other *Table) bool {
	return slices.EqualFunc(t.Columns, other.Columns, func(a, b Column) bool { return a.Name == b.Name })
}

// KeyOf returns a hash of the primary key of a row.
func (t *SampledTable) KeyOf(row int) Cell { return t.hashCells(row, true) }

func (t *SampledTable) hashOf(row int) Cell { return t.hashCells(row, false) }

func (t *SampledTable) hashCells(row int, onlyKey bool) (hash Cell) {
	const oddFactor = 0x9e3779b97f4a7c15
	for i := range t.Columns {
		if c := &t.Columns[i]; c.IsKey || !onlyKey {
			hash = hash*oddFactor + c.Cells[row]
		}
	}
	return hash
}

func (t *SampledTable) countRows(surplus map[Cell]int, sign int) {
	for row := range t.Rows {
		surplus[t.hashOf(row)] += sign
	}
}

// takeRows copies the rows whose surplus has a sign, and deducts them from it.
func (t *SampledTable) takeRows(from *SampledTable, surplus map[Cell]int, sign int) {
	for row := range from.Rows {
		hash := from.hashOf(row)
		if surplus[hash]*sign <= 0 {
			continue
		}
		surplus[hash] -= sign
		t.Rows++
		for i := range t.Columns {
			c := &t.Columns[i]
			c.Cells = append(c.Cells, from.Columns[i].Cells[row])
			if c.IsNumber {
				t.Numbers[i] = append(t.Numbers[i], from.Numbers[i][row])
				c.Sum += from.Numbers[i][row]
			}
		}
	}
}

// CellOf returns the cell of a value.
func CellOf(text string) Cell { return cellOf(append([]byte{}, text...)) }
