package sqlstate

import (
	"fmt"
	"slices"
	"strings"
)

// Difference is one way in which a state is not the wanted one. It names no value.
type Difference struct {
	Object
	IsOfData bool
	Text     string // completes the name of the object, as in "is missing"

	// Of data:
	LacksRows bool
	Columns   []Object // that differ, if the number of rows does not
}

func (d Difference) String() string { return d.Object.String() + " " + d.Text }

// Differences returns those of the schema, and then those of the data, each in the order of their tables.
func (c *Comparison) Differences(want, got *State) []Difference {
	var ofData []Difference
	for name, table := range want.Tables {
		if got.Tables[name] == nil || !c.comparesRows(name) {
			continue
		}
		if d := c.compareRows(name, table, got.Tables[name]); d.Text != "" {
			ofData = append(ofData, d)
		}
	}
	return slices.Concat(sorted(c.schemaDifferences(want, got)), sorted(ofData))
}

func sorted(all []Difference) []Difference {
	slices.SortFunc(all, func(a, b Difference) int { return a.Compare(b.Object) })
	return all
}

func (c *Comparison) schemaDifferences(want, got *State) (all []Difference) {
	add := func(o Object, text string) {
		if c.comparesDefinition(o) {
			all = append(all, Difference{Object: o, Text: text})
		}
	}
	for o, definition := range want.Schema {
		switch other, exists := got.Schema[o]; {
		case !exists:
			add(o, "is missing")
		case other != definition:
			add(o, "has another definition")
		}
	}
	for o := range got.Schema {
		if _, isWanted := want.Schema[o]; !isWanted {
			add(o, "is left over")
		}
	}
	return all
}

// compareRows returns no text if two tables have the same rows.
func (c *Comparison) compareRows(table Object, want, got *Table) Difference {
	d := Difference{Object: table, IsOfData: true, LacksRows: got.Rows < want.Rows}
	if want.Rows != got.Rows {
		d.Text = fmt.Sprintf("has %s in place of %d", countRows(got.Rows), want.Rows)
		return d
	}
	pairs := slices.DeleteFunc(pairColumns(table, want, got), func(p columnPair) bool { return c.precisionOf(p) == leftOut })
	none := make(rowHashes, want.Rows)
	wantRows := none
	gotRows := none
	var columns []string
	for _, pair := range pairs {
		wanted := c.cells(pair, pair.want)
		found := c.cells(pair, pair.got)
		wantRows = wantRows.with(wanted)
		gotRows = gotRows.with(found)
		if none.with(wanted).sum() != none.with(found).sum() {
			columns = append(columns, pair.name.Name+c.trend(pair))
			d.Columns = append(d.Columns, pair.name)
		}
	}
	if wantRows.sum() == gotRows.sum() {
		return d
	}
	d.Text = "differs in " + countRows(countMissing(wantRows, gotRows))
	if len(columns) > 0 {
		d.Text += ": " + strings.Join(columns, ", ")
	}
	return d
}

// trend says in which direction an amount differs.
func (c *Comparison) trend(pair columnPair) string {
	switch {
	case !pair.want.IsNumber, c.precisionOf(pair) != exact:
	case pair.got.Sum > pair.want.Sum:
		return " (higher in sum)"
	case pair.got.Sum < pair.want.Sum:
		return " (lower in sum)"
	}
	return ""
}

func countMissing(want, got rowHashes) (missing int) {
	unmatched := map[uint64]int{}
	for _, h := range got {
		unmatched[h]++
	}
	for _, h := range want {
		if unmatched[h]--; unmatched[h] < 0 {
			missing++
		}
	}
	return missing
}

func countRows(count int) string {
	if count == 1 {
		return "1 row"
	}
	return fmt.Sprint(count, " rows")
}
