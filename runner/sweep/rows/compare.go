package rows

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// How says in which way a place differs.
type How string

// The ways to differ.
const (
	Lacks How = "lacks"
	Extra How = "extra"
	Wrong How = "wrong"
	// Repeated is a wrong value that another new row has too, such as a slug.
	Repeated How = "repeated"
)

// Difference is a place at which a try differs from the baseline. Without a column, it is about whole rows.
type Difference struct {
	history.Place
	How    How
	Action Action
	// Surplus is how much further than usual a number of an older row has moved.
	Surplus float64
	// Excuse says why it is no damage, or is empty.
	Excuse string

	lacksTime bool
}

// IsLike reports whether two tries differ at the same place in the same way.
func (d Difference) IsLike(other Difference) bool {
	return d.Place == other.Place && d.How == other.How
}

// Compare returns all differences of some changes, without excuses.
func (b *Baseline) Compare(changes []Change) []Difference {
	found := b.factsOf(net(changes))
	var all []Difference
	for at, isNeeded := range b.needsRow {
		if isNeeded && !hasSite(found, at) {
			all = append(all, fact{site: at}.difference(Lacks))
		}
	}
	for _, d := range b.differences(b.facts, found) {
		// A row that is left although no more than usual were added has missed its deletion.
		if d.How == Extra && d.Action == Insert && countInserts(changes, d.Table) <= b.inserts[d.Table] && b.deletes(d.Table) {
			d.How, d.Action = Lacks, Delete
		}
		all = append(all, d)
	}
	return sorted(all)
}

// deletes reports whether the runs remove some of their own new rows from a table.
func (b *Baseline) deletes(table string) bool {
	return each.Count(b.facts, func(f fact) bool { return f.site == site{column{table: table}, Insert} }) < b.inserts[table]
}

func (b *Baseline) differences(usual, found []fact) (all []Difference) {
	isVarying := func(f fact) bool { return b.isVarying[f.site] }
	lacking, extra := subtract(slices.DeleteFunc(slices.Clone(usual), isVarying), slices.DeleteFunc(slices.Clone(found), isVarying))
	for _, f := range lacking {
		i := f.nearest(extra)
		if i < 0 {
			all = append(all, f.difference(Lacks))
			continue
		}
		all = append(all, b.contrast(f, extra[i], found)...)
		extra = slices.Delete(extra, i, i+1)
	}
	for _, f := range extra {
		all = append(all, f.difference(Extra))
	}
	return all
}

func (f fact) difference(how How) Difference {
	d := Difference{Place: history.Place{Table: f.table, Column: f.name}, How: how, Action: f.action, Surplus: f.amount}
	if how == Lacks {
		d.Surplus = -f.amount
		d.lacksTime = strings.HasPrefix(f.value, timeMark)
	}
	return d
}

// nearest returns the position of the fact that is most likely a wrong form of this one, or -1.
func (f fact) nearest(others []fact) (position int) {
	position = -1
	least := math.Inf(1)
	for i, other := range others {
		distance := float64(len(differingCells(f.cells, other.cells))) + math.Abs(f.amount-other.amount)
		if other.site == f.site && distance < least {
			position = i
			least = distance
		}
	}
	return position
}

func differingCells(a, b map[string]string) (names []string) {
	both := map[string]string{}
	maps.Copy(both, a)
	maps.Copy(both, b)
	for name := range both {
		if a[name] != b[name] {
			names = append(names, name)
		}
	}
	return names
}

// contrast returns the differences between a usual fact and the one in its place.
func (b *Baseline) contrast(usual, got fact, found []fact) (all []Difference) {
	if usual.action == Update {
		d := usual.difference(b.howOf(usual.column, usual.value, got.value))
		if usual.amount != 0 && got.amount != 0 {
			d.How = Lacks
			if got.amount/usual.amount > 1 {
				d.How = Extra
			}
		}
		d.Surplus = got.amount - usual.amount
		return []Difference{d}
	}
	for _, name := range differingCells(usual.cells, got.cells) {
		cell := fact{site: site{column{usual.table, name}, Insert}, value: usual.cells[name]}
		how := b.howOf(cell.column, cell.value, got.cells[name])
		if countCell(found, cell.column, got.cells[name]) > max(1, countCell(b.facts, cell.column, got.cells[name])) && strings.Contains(cell.value, keyMark) {
			how = Repeated
		}
		all = append(all, cell.difference(how))
	}
	return all
}

func countCell(facts []fact, at column, value string) (count int) {
	for _, f := range facts {
		if value != emptyMark && f.table == at.table && f.cells[at.name] == value {
			count++
		}
	}
	return count
}

// howOf takes a value for lacking if it is empty, lower, or one through which undisturbed runs pass, such as the status "queued".
func (b *Baseline) howOf(at column, usual, got string) How {
	usualNumber, usualErr := strconv.ParseFloat(usual, 64)
	gotNumber, gotErr := strconv.ParseFloat(got, 64)
	isLower := usualErr == nil && gotErr == nil && gotNumber < usualNumber
	if got == emptyMark || isLower || b.isUpdated[at] && b.values[at][got] {
		return Lacks
	}
	return Wrong
}

// sorted also merges the differences that are alike.
func sorted(all []Difference) (merged []Difference) {
	slices.SortStableFunc(all, func(a, b Difference) int {
		return cmp.Or(cmp.Compare(a.Table, b.Table), cmp.Compare(a.Column, b.Column), cmp.Compare(a.How, b.How), cmp.Compare(a.Action, b.Action))
	})
	for _, d := range all {
		if last := len(merged) - 1; last >= 0 && merged[last].IsLike(d) && merged[last].Action == d.Action {
			merged[last].Surplus += d.Surplus
			continue
		}
		merged = append(merged, d)
	}
	return merged
}

// Movements returns how some changes have moved the numbers of older rows.
func Movements(changes []Change) (all []Difference) {
	for _, c := range net(changes) {
		for _, name := range c.updated() {
			if delta := c.delta(name); delta != 0 {
				all = append(all, fact{site: site{column{c.Table, name}, Update}, amount: delta}.difference(Extra))
			}
		}
	}
	return all
}

// Tables returns the tables in which some changes have left anything.
func Tables(changes []Change) (tables []string) {
	for _, c := range net(changes) {
		tables = append(tables, c.Table)
	}
	slices.Sort(tables)
	return slices.Compact(tables)
}

// WorkIn returns the tables in which some changes have left a part of the usual work. A row in a log, or in a table that undisturbed
// runs never use, is only the trace of an attempt.
func (b *Baseline) WorkIn(changes []Change) (tables []string) {
	for _, f := range b.factsOf(net(changes)) {
		isUsual := b.tables[f.table] && (f.action != Insert || b.inserts[f.table] > 0)
		if isUsual && !b.isLog(f.table) && (!b.isVarying[f.site] || b.needsRow[f.site]) && !slices.Contains(tables, f.table) {
			tables = append(tables, f.table)
		}
	}
	slices.Sort(tables)
	return tables
}
