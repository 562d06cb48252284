package sqlstate

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// describeChanges returns texts such as "accounts -1 +1 n+20", with the removed rows, the added ones, and the change of the column n.
func describeChanges(before, after *Sample) string {
	var texts []string
	for name, table := range after.Tables {
		if before.Tables[name] == nil {
			continue
		}
		removed, added := table.Since(before.Tables[name])
		if added == nil || removed.Rows+added.Rows == 0 {
			continue
		}
		text := fmt.Sprintf("%s -%d +%d", name.Table, removed.Rows, added.Rows)
		if i := slices.IndexFunc(added.Columns, func(c Column) bool { return c.Name == "n" }); i >= 0 {
			text += fmt.Sprintf(" n%+g", added.Columns[i].Sum-removed.Columns[i].Sum)
		}
		texts = append(texts, text)
	}
	for _, name := range after.Large {
		texts = append(texts, name.Table+" is not compared")
	}
	slices.Sort(texts)
	return strings.Join(texts, ", ")
}

func TestSinceCancelsEqualRows(t *testing.T) {
	tableOf := func(numbers string) *SampledTable {
		table := (&Table{Columns: []Column{{Name: "n", IsNumber: true}}}).withoutRows()
		for number := range strings.FieldsSeq(numbers) {
			table.AddRow([][]byte{[]byte(number)})
		}
		return table
	}
	before := tableOf("1 1 2")
	before.logged = &logBatch{}
	after := tableOf("2 1 3") // and then a log, in which 3 becomes 5 by way of 4
	after.logged = &logBatch{removed: tableOf("4"), added: tableOf("5 2")}
	before.logged.next = &logBatch{removed: tableOf("3"), added: tableOf("4"), next: after.logged}
	sampleOf := func(table *SampledTable) *Sample {
		return &Sample{Tables: map[Object]*SampledTable{{Table: "t"}: table}}
	}
	if got, want := describeChanges(sampleOf(before), sampleOf(after)), "t -1 +2 n+6"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestNamesTellTablesApart(t *testing.T) {
	var catalog Catalog
	roleOf := func(node int) string { return []string{"main", "billing"}[node] }
	want := map[Object]string{
		{Database: "app", Table: "users"}:           "users",
		{Database: "app", Table: "accounts"}:        "app.accounts",
		{Database: "old", Table: "accounts"}:        "old.accounts",
		{Database: "app", Table: "events"}:          "main.app.events",
		{Node: 1, Database: "app", Table: "events"}: "billing.app.events",
	}
	var first []Object
	for table := range want {
		first = append(first, table)
	}
	catalog.name(first, roleOf)
	later := Object{Database: "tenant", Table: "users"}
	want[later] = "tenant.users"
	got := catalog.name([]Object{later, {Database: "app", Table: "users"}}, roleOf)
	for table, name := range want {
		if got[table] != name {
			t.Errorf("%+v is named %q, want %q", table, got[table], name)
		}
	}
}
