package sqlstate

import (
	"slices"
	"strings"
	"testing"

	"chaosctl/internal/stdlib/each"
)

// stateOf takes tables such as "accounts id# balance$ | 1 100 | 2 NULL". A # marks a generated key, and a $ a number.
func stateOf(tables ...string) *State {
	s := &State{Schema: map[Object]Cell{}, Tables: map[Object]*Table{}}
	for _, text := range tables {
		lines := strings.Split(text, "|")
		head := strings.Fields(lines[0])
		name := Object{Kind: KindTable, Table: head[0]}
		table := &Table{}
		s.Tables[name] = table
		s.Schema[name] = 1
		for _, word := range head[1:] {
			isID := strings.HasSuffix(word, "#")
			column := Column{Name: strings.TrimRight(word, "#$"), IsKey: isID, IsGenerated: isID, IsNumber: strings.ContainsAny(word, "#$")}
			table.Columns = append(table.Columns, column)
			s.Schema[Object{Kind: KindColumn, Table: head[0], Name: column.Name}] = 1
		}
		for _, line := range lines[1:] {
			table.addRow(each.Map(strings.Fields(line), func(word string) []byte {
				if word == "NULL" {
					return nil
				}
				return []byte(word)
			}))
		}
	}
	return s
}

func TestComparison(t *testing.T) {
	const accounts = "accounts id# balance$ paid "
	start := []string{accounts + "| 1 100 NULL | 2 100 NULL", "payments id# ref$"}
	first := []string{accounts + "| 1 101 10:00 | 2 102 10:00", "payments id# ref$ | 1 1 | 2 2"}
	second := []string{accounts + "| 2 102 10:01 | 1 101 10:01", "payments id# ref$ | 8 8 | 9 9"}
	payments := "payments id# ref$ | 1 1 | 3 3"
	for name, c := range map[string]struct {
		start, first, second, got []string
		want                      string
	}{
		"other times, ids and scales": {start, first, second, []string{accounts + "| 1 101.00 10:05 | 2 102 10:06", payments}, ""},
		"an amount twice": {
			start, first, second, []string{accounts + "| 1 102 10:05 | 2 102 10:06", payments}, "table accounts differs in 1 row: balance (higher in sum)",
		},
		"swapped amounts": {start, first, second, []string{accounts + "| 1 102 10:05 | 2 101 10:06", payments}, "table accounts differs in 2 rows"},
		"a time that is still NULL": {
			start, first, second, []string{accounts + "| 1 101 NULL | 2 102 10:06", payments}, "table accounts differs in 1 row: paid",
		},
		"a further row": {start, first, second, []string{first[0], payments + "| 4 4"}, "table payments has 3 rows in place of 2"},
		"a missing column whose values vary": {
			start, first, second, []string{first[0], "payments id# | 1 | 2"}, "column ref of payments is missing",
		},
		"a table that is left over": {start, first, second, append(slices.Clone(first), "tmp"), "table tmp is left over"},
		"rows whose number varies":  {nil, []string{"log a | x"}, []string{"log a | x | y"}, []string{"log a"}, ""},
		"their table must exist":    {nil, []string{"log | "}, []string{"log | | "}, nil, "table log is missing"},
		"a time in a name":          {nil, []string{"copy_101 a | x"}, []string{"copy_102 a | x"}, []string{"copy_103 a | y"}, ""},
		"a random order, beside an amount": {
			nil, []string{"t name rank$ sum$ | a 1 5 | b 2 6"}, []string{"t name rank$ sum$ | a 2 5 | b 1 6"}, []string{"t name rank$ sum$ | a 2 5 | b 1 3"},
			"table t differs in 1 row: sum (lower in sum)",
		},
		"a random choice among old values": {
			[]string{"t a | x | y"}, []string{"t a | x | x"}, []string{"t a | y | y"}, []string{"t a | x | z"}, "",
		},
		"an ignored table": {nil, []string{"ignored a | x"}, []string{"ignored a | x"}, nil, ""},
	} {
		t.Run(name, func(t *testing.T) {
			comparison := NewComparison(stateOf(c.start...), func(o Object) bool { return o.Table == "ignored" })
			comparison.Learn(stateOf(c.first...), stateOf(c.second...))
			if comparison.Learn(stateOf(c.first...), stateOf(c.second...)) {
				t.Error("the same two runs have shown something new")
			}
			got := each.Map(comparison.Differences(stateOf(c.first...), stateOf(c.got...)), Difference.String)
			if text := strings.Join(got, "; "); text != c.want {
				t.Errorf("got %q, want %q", text, c.want)
			}
		})
	}
}

func TestVaryingNamesOnlyGeneratedColumnsWithNewValues(t *testing.T) {
	first := stateOf("old id# at | 1 10:00", "new id# | 1")
	comparison := NewComparison(stateOf("old id# at | 1 NULL"), func(Object) bool { return false })
	comparison.Learn(first, stateOf("old id# at | 1 10:01", "new id# | 1"))
	got := each.Map(comparison.Varying(first), Object.String)
	if want := []string{"column id of new", "column at of old"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestCounterHandsOutIDsOnlyIfKeysFollowIt(t *testing.T) {
	counter := Counter{Column: Object{Kind: KindColumn, Table: "counter", Name: "n"}}
	usual := stateOf("counter n$ | 2", "invoice id$ total$ | 1 5")
	for skipped, want := range map[string]bool{"| 1001 5": true, "| 1 1005": false, "": false, "| 1001 5 | 1002 5": false} {
		comparison := NewComparison(stateOf(), func(Object) bool { return false })
		if got := comparison.HandsOutIDs(counter, usual, stateOf("counter n$ | 1002", "invoice id$ total$ "+skipped)); got != want {
			t.Errorf("with the invoices %q, the counter hands out ids: %v", skipped, got)
		}
	}
}
