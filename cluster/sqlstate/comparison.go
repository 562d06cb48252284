package sqlstate

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
)

// precision says how much of a column counts.
type precision int

const (
	exact precision = iota
	// novelty tells NULL and the values of the start apart, and takes all new values for one.
	novelty
	leftOut
)

// newValue stands for all values that a column lacked at the start.
const newValue Cell = 1

// Comparison compares the results of a program that began with the same state, and leaves out what differs between its undisturbed runs.
//
// Suppose that a job raises each balance, and sets paid_at to the time. Two undisturbed runs differ in paid_at. Learn then adds the columns
// one by one, each with the highest precision at which both runs still have the same rows. The balance stays exact. Of paid_at, only its
// novelty counts. So a row that was paid twice differs, and so does one whose paid_at has stayed NULL.
type Comparison struct {
	start     *State
	isIgnored func(Object) bool
	precision map[Object]precision // of the tables and columns whose data varies
	unstable  map[Object]bool      // the parts of the schema that vary, without the numbers in their names
	oldValues map[Object]map[Cell]bool
}

// NewComparison takes a function that selects further tables and columns to leave out.
func NewComparison(start *State, isIgnored func(Object) bool) *Comparison {
	return &Comparison{
		start: start, isIgnored: isIgnored, precision: map[Object]precision{}, unstable: map[Object]bool{}, oldValues: map[Object]map[Cell]bool{},
	}
}

// Learn takes the results of two undisturbed runs, and reports whether it has found a further difference to leave out.
func (c *Comparison) Learn(a, b *State) bool {
	before := maps.Clone(c.precision)
	unstable := sorted(c.schemaDifferences(a, b))
	for _, d := range unstable {
		if c.comparesDefinition(d.Object) { // a table comes before its parts
			c.unstable[withoutNumbers(d.Object)] = true
		}
	}
	for name, one := range a.Tables {
		other := b.Tables[name]
		switch {
		case other == nil, !c.comparesRows(name):
		case one.Rows != other.Rows:
			c.precision[name] = leftOut
		default:
			c.learnColumns(name, one, other)
		}
	}
	return len(unstable) > 0 || !maps.Equal(before, c.precision)
}

// learnColumns begins with keys and text. If two columns are paired at random, the later one is left out, which is mostly a number.
func (c *Comparison) learnColumns(table Object, one, other *Table) {
	rank := func(p columnPair) int {
		switch {
		case p.want.IsKey:
			return 0
		case !p.want.IsNumber && !p.want.IsTime:
			return 1
		}
		return 2
	}
	pairs := pairColumns(table, one, other)
	slices.SortStableFunc(pairs, func(a, b columnPair) int { return cmp.Compare(rank(a), rank(b)) })
	rows := make(rowHashes, one.Rows)
	otherRows := make(rowHashes, other.Rows)
	for _, pair := range pairs {
		for c.precisionOf(pair) != leftOut {
			wider := rows.with(c.cells(pair, pair.want))
			otherWider := otherRows.with(c.cells(pair, pair.got))
			if wider.sum() == otherWider.sum() {
				rows = wider
				otherRows = otherWider
				break
			}
			c.precision[pair.name] = c.precisionOf(pair) + 1
		}
	}
}

// Varying returns the objects that Learn has left out in part or in full, and the generated columns in which a result has new values.
func (c *Comparison) Varying(result *State) []Object {
	all := slices.AppendSeq(slices.Collect(maps.Keys(c.precision)), maps.Keys(c.unstable))
	for name, table := range result.Tables {
		for _, pair := range pairColumns(name, table, table) {
			if pair.want.IsGenerated && c.precisionOf(pair) == novelty && slices.Contains(c.cells(pair, pair.want), newValue) {
				all = append(all, pair.name)
			}
		}
	}
	slices.SortFunc(all, Object.Compare)
	return slices.Compact(all)
}

var numberInName = regexp.MustCompile(`[0-9a-f]*[0-9][0-9a-f]*`)

// withoutNumbers lets one entry stand for all names with a time or a random part, such as backup_20270104.
func withoutNumbers(o Object) Object {
	if o.Name == "" {
		o.Table = numberInName.ReplaceAllString(o.Table, "*")
	}
	o.Name = numberInName.ReplaceAllString(o.Name, "*")
	return o
}

// comparesDefinition is false also for the parts of a table that varies.
func (c *Comparison) comparesDefinition(o Object) bool {
	return !c.isIgnored(o) && !c.unstable[withoutNumbers(o)] && !c.unstable[withoutNumbers(o.table())]
}

func (c *Comparison) comparesRows(table Object) bool {
	return c.comparesDefinition(table) && c.precision[table] != leftOut
}

func (o Object) table() Object {
	return Object{Node: o.Node, Database: o.Database, Kind: KindTable, Table: o.Table}
}

// columnPair is one column in two states.
type columnPair struct {
	name      Object
	want, got *Column
}

// pairColumns returns the columns that both tables have.
func pairColumns(table Object, want, got *Table) (pairs []columnPair) {
	for i, column := range want.Columns {
		if other := got.column(column.Name); other != nil {
			pairs = append(pairs, columnPair{name: table.column(column.Name), want: &want.Columns[i], got: other})
		}
	}
	return pairs
}

// column returns nil if the table is nil, or lacks the column.
func (t *Table) column(name string) *Column {
	if t == nil {
		return nil
	}
	if i := slices.IndexFunc(t.Columns, func(c Column) bool { return c.Name == name }); i >= 0 {
		return &t.Columns[i]
	}
	return nil
}

func (c *Comparison) precisionOf(pair columnPair) precision {
	switch {
	case c.isIgnored(pair.name):
		return leftOut
	case pair.want.IsGenerated:
		return max(c.precision[pair.name], novelty)
	}
	return c.precision[pair.name]
}

// cells returns those of one side of a pair, with its precision.
func (c *Comparison) cells(pair columnPair, side *Column) []Cell {
	if c.precisionOf(pair) == exact {
		return side.Cells
	}
	old := c.oldValuesOf(pair.name)
	masked := make([]Cell, len(side.Cells))
	for i, cell := range side.Cells {
		masked[i] = newValue
		if cell == Null || old[cell] {
			masked[i] = cell
		}
	}
	return masked
}

func (c *Comparison) oldValuesOf(column Object) map[Cell]bool {
	if c.oldValues[column] != nil {
		return c.oldValues[column]
	}
	values := map[Cell]bool{}
	if old := c.start.Tables[column.table()].column(column.Name); old != nil {
		for _, cell := range old.Cells {
			values[cell] = true
		}
	}
	c.oldValues[column] = values
	return values
}

// rowHashes has one hash for each row, of some of its columns.
type rowHashes []uint64

// with adds a column. It mixes as SplitMix64 does.
func (rows rowHashes) with(cells []Cell) rowHashes {
	wider := make(rowHashes, len(cells))
	for i, cell := range cells {
		h := rows[i] + uint64(cell) + 0x9e3779b97f4a7c15
		h = (h ^ h>>30) * 0xbf58476d1ce4e5b9
		h = (h ^ h>>27) * 0x94d049bb133111eb
		wider[i] = h ^ h>>31
	}
	return wider
}

// sum does not depend on the order of the rows.
func (rows rowHashes) sum() (sum uint64) {
	for _, h := range rows {
		sum += h
	}
	return sum
}
