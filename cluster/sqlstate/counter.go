package sqlstate

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"chaosctl/internal/stdlib/each"
)

// A table of ids is small. These limits bound the runs that test its counters.
const (
	maxCounterColumns = 5
	maxCounterRows    = 1000
	maxCounters       = 16 // that one run changes in a table
)

// counterGap is so large that a counter which points into existing rows, such as "the last order that was billed", points behind them all.
const counterGap = 1_000_000

// Counter is a number in one row that a program has raised. It may hand out ids, as Hibernate's invoice_SEQ does, or be a balance.
//
// Its name does not tell those apart, but an experiment does. The program runs once more, and finds the counter much higher. If it then
// writes as many rows as before, but with other keys, the counter hands out ids. It may have gaps like a sequence.
type Counter struct {
	Column Object

	row      Cell   // see Table.identity
	database string // of its session
	replace  string // statements that put its row in place; they end after the number, without the last parenthesis
	value    string // after an undisturbed run
}

// Table returns the table of the counter.
func (c Counter) Table() Object { return c.Column.table() }

// FindCounters follows a run that has turned one state into another. The servers must still have the second.
func FindCounters(ctx context.Context, servers []Server, before, after *State) (all []Counter, err error) {
	err = eachDatabase(ctx, servers, func(s session) error {
		tables, err := s.listTables(ctx)
		for name, table := range tables {
			old := before.Tables[name]
			for _, column := range raisedColumns(old, after.Tables[name]) {
				var found []Counter
				err := s.query(ctx, s.selectFrom(table.quoted, table.Columns, maxCounterRows), func(values [][]byte) {
					if c, ok := s.counterOf(name.column(column), table, values); ok && !c.isAsIn(old) {
						found = append(found, c)
					}
				})
				if err != nil {
					return err
				}
				if len(found) <= maxCounters {
					all = append(all, found...)
				}
			}
		}
		return err
	})
	return all, err
}

func raisedColumns(old, now *Table) (names []string) {
	if old == nil || now == nil || now.Rows > maxCounterRows || len(now.Columns) > maxCounterColumns {
		return nil
	}
	for _, c := range now.Columns {
		isSingle := now.Rows == 1 || slices.ContainsFunc(now.Columns, func(other Column) bool { return other.identifies(c.Name) })
		if was := old.column(c.Name); was != nil && c.IsNumber && !c.IsGenerated && isSingle && c.Sum > was.Sum {
			names = append(names, c.Name)
		}
	}
	return names
}

// identifies reports whether a column tells the rows of a counter apart, as the name of a sequence does.
func (c Column) identifies(counter string) bool {
	return c.Name != counter && (c.IsKey || !c.IsNumber && !c.IsTime)
}

func (t *Table) identity(row int, counter string) (sum Cell) {
	for _, c := range t.Columns {
		if c.identifies(counter) {
			sum += c.Cells[row]
		}
	}
	return sum
}

// counterOf takes a row of a table that has no rows in memory.
func (s session) counterOf(column Object, t *Table, values [][]byte) (c Counter, ok bool) {
	c.Column = column
	conditions := []string{"true"}
	literals := each.Map(values, s.literal)
	for i, other := range t.Columns {
		switch {
		case other.Name == column.Name:
			c.value = string(values[i])
			literals[i] = ""
		case other.identifies(column.Name) && values[i] != nil:
			c.row += cellOf(withoutScale(values[i], other.IsNumber))
			conditions = append(conditions, s.quote(other.Name)+" = "+literals[i])
		}
	}
	names := each.Map(t.Columns, func(c Column) string { return s.quote(c.Name) })
	at := slices.Index(literals, "")
	names = append(slices.Delete(names, at, at+1), s.quote(column.Name))
	literals = append(slices.Delete(literals, at, at+1), c.value)
	c.replace = fmt.Sprintf("DELETE FROM %s WHERE %s; INSERT INTO %[1]s (%[3]s) VALUES (%s",
		t.target(), strings.Join(conditions, " AND "), strings.Join(names, ", "), strings.Join(literals, ", "))
	c.database = s.database
	return c, c.value != "" && strings.Trim(c.value, "0123456789") == ""
}

func (s session) literal(value []byte) string {
	if value == nil {
		return "NULL"
	}
	return s.text(string(value))
}

// escapedString quotes a value for a server that treats a backslash as an escape, as MySQL does with the empty sql_mode of a session.
func escapedString(value string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, `'`, `''`).Replace(value) + "'"
}

// cellIn returns nil if a table lacks the counter.
func (c Counter) cellIn(t *Table) *Cell {
	column := t.column(c.Column.Name)
	for row := 0; column != nil && row < t.Rows; row++ {
		if t.identity(row, c.Column.Name) == c.row {
			return &column.Cells[row]
		}
	}
	return nil
}

func (c Counter) isAsIn(t *Table) bool {
	cell := c.cellIn(t)
	return cell != nil && *cell == cellOf([]byte(c.value))
}

// Skip raises the counter far above its value after an undisturbed run. It also creates the row, which a program may do at its first use.
func (c Counter) Skip(ctx context.Context, servers []Server, gap int) error {
	i := slices.IndexFunc(servers, func(s Server) bool { return s.Node == c.Column.Node })
	return withSession(ctx, servers[i], c.database, func(s session) error {
		return s.exec(ctx, fmt.Sprintf("%s + %d)", c.replace, counterGap+gap))
	})
}

// Erase removes the values of some counters from a state, which has no positions of sequences either.
func (state *State) Erase(counters []Counter) {
	for _, c := range counters {
		if cell := c.cellIn(state.Tables[c.Table()]); cell != nil {
			*cell = Null
		}
	}
}

// HandsOutIDs takes the result of an undisturbed run, and that of one after Skip.
func (c *Comparison) HandsOutIDs(counter Counter, usual, skipped *State) (hasOtherKeys bool) {
	for name, want := range usual.Tables {
		got := skipped.Tables[name]
		if !c.comparesRows(name) {
			continue
		}
		if got == nil || got.Rows != want.Rows {
			return false
		}
		none := make(rowHashes, want.Rows)
		for _, pair := range pairColumns(name, want, got) {
			isID := (pair.want.IsKey || strings.EqualFold(pair.name.Name, "id")) && name != counter.Table() && c.precisionOf(pair) == exact
			hasOtherKeys = hasOtherKeys || isID && none.with(pair.want.Cells).sum() != none.with(pair.got.Cells).sum()
		}
	}
	return hasOtherKeys
}
