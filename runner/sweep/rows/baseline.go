package rows

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"chaosctl/cluster/feed"
	"chaosctl/internal/stdlib/each"
)

// The texts that replace the value of a masked column.
const (
	emptyMark = ""
	setMark   = "<set>"
)

var digits = regexp.MustCompile(`\d+`)

type column struct{ table, name string }

// site is where a fact is. For an insert or a deletion, it is a whole table.
type site struct {
	column
	action Action
}

// fact is one thing that a run has done: it has inserted or deleted a row, or updated a cell.
type fact struct {
	site
	value  string
	amount float64           // It is 0 unless an update has moved a number or a date.
	cells  map[string]string // They are those of an inserted row that are not empty.
}

func (f fact) equals(other fact) bool {
	return f.site == other.site && f.value == other.value && f.amount == other.amount && maps.Equal(f.cells, other.cells)
}

// Baseline is what undisturbed runs have in common.
type Baseline struct {
	facts []fact

	// These hold every write, also one that a later one has replaced.
	tables     map[string]bool
	classes    map[string]feed.Class
	inserts    map[string]int // It has the most of one run, by table.
	isUpdated  map[column]bool
	isOfWorker map[string]bool // It is set for a table with late changes.
	values     map[column]map[string]bool
	deltas     map[column]float64 // It has the last movement of each number.

	// Of a masked column, only counts whether it is empty.
	isMasked map[site]bool
	// The ids are the numbers that identify new rows. They are always masked.
	isID map[column]bool
	// An optional one is empty in some new rows, so nothing of it counts.
	isOptional map[site]bool
	// An irregular column moves by different amounts, so at most its moves count.
	isIrregular map[column]bool
	// A cursor follows the number of a new row, so it skips those that a rollback has used up. The value is its lead, 0 or 1.
	cursors map[column]float64
	// A varying site is not compared. If each run has a row there, a try needs at least one.
	isVarying map[site]bool
	needsRow  map[site]bool
}

// Learn returns the baseline of some runs. It takes over the masks of other baselines, which may have had more runs and more users.
func Learn(runs [][]Change, others ...*Baseline) *Baseline {
	b := &Baseline{
		tables: map[string]bool{}, inserts: map[string]int{}, isUpdated: map[column]bool{}, values: map[column]map[string]bool{},
		isMasked: map[site]bool{}, isOptional: map[site]bool{}, isIrregular: map[column]bool{}, cursors: map[column]float64{},
		isVarying: map[site]bool{}, needsRow: map[site]bool{}, isID: map[column]bool{}, deltas: map[column]float64{},
		isOfWorker: map[string]bool{}, classes: map[string]feed.Class{},
	}
	for _, other := range others {
		maps.Copy(b.isMasked, other.isMasked)
		maps.Copy(b.isOptional, other.isOptional)
		maps.Copy(b.isIrregular, other.isIrregular)
		maps.Copy(b.isVarying, other.isVarying)
	}
	nets := make([][]Change, len(runs))
	for i, run := range runs {
		b.addWrites(run)
		nets[i] = net(run)
	}
	b.findMasks(nets)
	b.findCursors(nets)
	b.ignoreOpaqueRows(nets[0])
	b.findVarying(nets)
	return b
}

func (b *Baseline) addWrites(changes []Change) {
	for _, c := range changes {
		b.tables[c.Table] = true
		b.classes[c.Table] = c.Class
		b.isOfWorker[c.Table] = b.isOfWorker[c.Table] || c.IsLate
		b.inserts[c.Table] = max(b.inserts[c.Table], countInserts(changes, c.Table))
		for _, name := range c.written() {
			at := column{c.Table, name}
			b.isUpdated[at] = b.isUpdated[at] || c.Action() == Update
			if b.values[at] == nil {
				b.values[at] = map[string]bool{}
			}
			b.values[at][c.New[name].text] = true
			b.deltas[at] = c.delta(name)
		}
	}
}

func countInserts(changes []Change, table string) int {
	return each.Count(changes, func(c Change) bool { return c.Table == table && c.Action() == Insert })
}

// differing returns the sites at which some runs have different sets of values.
func differing(runs [][]Change, valueOf func(Change, string) string) (sites []site) {
	seen := map[site][]map[string]bool{}
	for i, run := range runs {
		for _, c := range run {
			for _, name := range c.written() {
				at := site{column{c.Table, name}, c.Action()}
				if seen[at] == nil {
					seen[at] = make([]map[string]bool, len(runs))
				}
				if seen[at][i] == nil {
					seen[at][i] = map[string]bool{}
				}
				seen[at][i][valueOf(c, name)] = true
			}
		}
	}
	for at, sets := range seen {
		if slices.ContainsFunc(sets, func(set map[string]bool) bool { return !maps.Equal(set, sets[0]) }) {
			sites = append(sites, at)
		}
	}
	return sites
}

func (b *Baseline) findMasks(runs [][]Change) {
	for _, c := range runs[0] {
		for name, cell := range c.New {
			// SQLite gives the number of a deleted row to the next one, so an id can look like a constant.
			if c.Action() == Insert && cell.hasAmount && cell.raw == c.NewID && slices.Contains(c.KeyColumns, name) {
				b.isMasked[site{column{c.Table, name}, Insert}] = true
				b.isID[column{c.Table, name}] = true
			}
		}
	}
	for _, at := range differing(runs, func(c Change, name string) string { return c.New[name].text }) {
		b.isMasked[at] = true
		for _, c := range slices.Concat(runs...) {
			b.isOptional[at] = b.isOptional[at] || c.Table == at.table && c.Action() == Insert && c.New[at.name].raw == ""
		}
	}
	for _, at := range differing(runs, func(c Change, name string) string { return fmt.Sprint(c.delta(name)) }) {
		b.isIrregular[at.column] = b.isIrregular[at.column] || at.action == Update
	}
}

func (b *Baseline) findCursors(runs [][]Change) {
	for _, c := range runs[0] {
		for _, name := range c.updated() {
			for _, lead := range []float64{1, 0} {
				lacksCursor := func(run []Change) bool {
					return !slices.ContainsFunc(run, func(u Change) bool { return u.Table == c.Table && b.followsNewRow(u, name, lead, run) })
				}
				// A balance is no cursor, although a new row of a ledger may repeat it.
				if c.delta(name) == 1 && !slices.ContainsFunc(runs, lacksCursor) {
					b.cursors[column{c.Table, name}] = lead
				}
			}
		}
	}
}

// movesCursor reports whether an update has moved a cursor to a new row of its run.
func (b *Baseline) movesCursor(update Change, name string, run []Change) bool {
	lead, isCursor := b.cursors[column{update.Table, name}]
	return isCursor && b.followsNewRow(update, name, lead, run)
}

// followsNewRow reports whether an update has set a number that is ahead of one in a new row by some lead.
func (b *Baseline) followsNewRow(update Change, name string, lead float64, run []Change) bool {
	if update.delta(name) <= 0 {
		return false
	}
	next := update.New[name].amount
	for _, c := range run {
		for other, cell := range c.New {
			if c.Action() != Insert || !b.isMasked[site{column{c.Table, other}, Insert}] || cell.isTime {
				continue
			}
			if found := digits.FindAllString(cell.text, -1); len(found) > 0 {
				if n, _ := strconv.ParseFloat(found[len(found)-1], 64); n+lead == next {
					return true
				}
			}
		}
	}
	return false
}

// ignoreOpaqueRows finds new rows, such as sessions, that have no constant, no key, and no value in common with another row.
func (b *Baseline) ignoreOpaqueRows(run []Change) {
	uses := map[string]int{}
	for _, c := range run {
		for _, cell := range c.New {
			uses[cell.raw]++
		}
	}
	for _, c := range run {
		isTelling := func(name string) bool {
			cell := c.New[name]
			isRandom := b.isMasked[site{column{c.Table, name}, Insert}] && uses[cell.raw] == 1 && !cell.hasAmount
			return strings.Contains(cell.text, keyMark) || !isRandom && !cell.isTime
		}
		if c.Action() == Insert && !slices.ContainsFunc(c.written(), isTelling) {
			b.isVarying[site{column{table: c.Table}, Insert}] = true
		}
	}
}

func (b *Baseline) findVarying(runs [][]Change) {
	facts := make([][]fact, len(runs))
	for i, run := range runs {
		facts[i] = b.factsOf(run)
	}
	b.facts = facts[0]
	for _, other := range facts[1:] {
		lacking, extra := subtract(b.facts, other)
		for _, f := range slices.Concat(lacking, extra) {
			b.isVarying[f.site] = true
			lacksSite := func(run []fact) bool { return !hasSite(run, f.site) }
			b.needsRow[f.site] = f.action != Update && !slices.ContainsFunc(facts, lacksSite)
		}
	}
}

func hasSite(facts []fact, at site) bool {
	return slices.ContainsFunc(facts, func(f fact) bool { return f.site == at })
}

// factsOf takes merged changes.
func (b *Baseline) factsOf(run []Change) (facts []fact) {
	for _, c := range run {
		if c.Action() != Update {
			facts = append(facts, b.factOfRow(c))
		}
		for _, name := range c.updated() {
			f := fact{site: site{column{c.Table, name}, Update}, amount: c.delta(name)}
			if b.movesCursor(c, name, run) {
				f.amount = float64(max(1, c.Moves[name]))
			}
			if b.isIrregular[f.column] {
				f.amount = float64(c.Moves[name])
			}
			if f.amount == 0 {
				f.value = b.textOf(c, name)
			}
			// One opaque value has replaced another, which nothing can tell from a second replacement.
			isOpaque := f.value == setMark || strings.Contains(f.value, timeMark)
			if !isOpaque || c.Old[name].raw == "" {
				facts = append(facts, f)
			}
		}
	}
	return facts
}

func (b *Baseline) factOfRow(c Change) fact {
	f := fact{site: site{column{table: c.Table}, c.Action()}, cells: map[string]string{}}
	for name := range c.New {
		if text := b.textOf(c, name); text != emptyMark {
			f.cells[name] = text
		}
	}
	return f
}

// textOf takes any value of a masked number as set, because 0 is one of the values that a count or a duration has.
func (b *Baseline) textOf(c Change, name string) string {
	cell := c.New[name]
	switch at := (site{column{c.Table, name}, c.Action()}); {
	case !b.isMasked[at]:
		return cell.text
	case b.isOptional[at] && at.action == Insert, cell.raw == "":
		return emptyMark
	}
	return setMark
}

// subtract returns the facts that only the first list has, and those that only the second one has.
func subtract(usual, found []fact) (lacking, extra []fact) {
	extra = slices.Clone(found)
	for _, f := range usual {
		if i := slices.IndexFunc(extra, f.equals); i >= 0 {
			extra = slices.Delete(extra, i, i+1)
		} else {
			lacking = append(lacking, f)
		}
	}
	return lacking, extra
}

// IsEmpty reports whether the runs have changed nothing that is compared.
func (b *Baseline) IsEmpty() bool {
	return !slices.ContainsFunc(b.facts, func(f fact) bool { return !b.isVarying[f.site] || b.needsRow[f.site] })
}

// VaryingTables returns the tables in which nothing is compared, although the runs have changed them.
func (b *Baseline) VaryingTables() (tables []string) {
	for at := range b.isVarying {
		isCompared := func(f fact) bool { return f.table == at.table && (!b.isVarying[f.site] || b.needsRow[f.site]) }
		if !slices.ContainsFunc(b.facts, isCompared) && !slices.Contains(tables, at.table) {
			tables = append(tables, at.table)
		}
	}
	slices.Sort(tables)
	return tables
}
