package sqlstate

import (
	"context"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"

	"chaosctl/internal/stdlib/each"
)

// tenantColumn is added to the rows and the key of a tenant's table, because two tenants may use the same primary key.
const tenantColumn = "chaosctl_tenant"

// These patterns match the generated end of the name of a schema or a database. Their group is the separator before it.
var (
	// It begins with a number, a word with two digits, or a long hexadecimal word. So "oauth2" is a fixed name.
	generatedEnd = regexp.MustCompile(`(?i)(^|[_-])(?:\d|[a-z]+\d[a-z]*\d|[\da-f]{8}).*`)
	// A name that appears while the tests run is more suspect: it may end in any word with a digit, or in random letters.
	lateEnd = regexp.MustCompile(`(?i)(^|[_-])(?:[a-z]*\d|[a-f]{8}).*|([_-])[a-z]+$`)
)

// maskTenant turns "tenant_1736500000123" into "tenant_*". It judges each name alone, so the result is the same for one tenant and for many.
func (f *Feed) maskTenant(namespace string) string {
	if f.initial[namespace] {
		return generatedEnd.ReplaceAllString(namespace, "$1*")
	}
	return lateEnd.ReplaceAllString(namespace, "$1$2*")
}

// template returns the object that stands for a table in all tenants.
func (f *Feed) template(table Object) Object {
	table.Database = f.maskTenant(table.Database)
	if schema, name, hasSchema := strings.Cut(table.Table, "."); hasSchema {
		table.Table = f.maskTenant(schema) + "." + name
	}
	return table
}

// nameInitialTables names the tables of all databases together, so that each of two namesakes gets the name of its database.
func (f *Feed) nameInitialTables(ctx context.Context) error {
	all := map[Object]*Table{}
	for _, d := range f.databases {
		f.initial[d.database] = true
		err := withSession(ctx, d.server, d.database, func(s session) error {
			tables, err := s.listTables(ctx)
			if err != nil {
				return err
			}
			maps.Copy(all, tables)
			return s.query(ctx, "SELECT schema_name FROM information_schema.schemata", func(row [][]byte) { f.initial[string(row[0])] = true })
		})
		if err != nil {
			return err
		}
	}
	f.describe(all)
	return nil
}

// describe names some tables, and returns those that the Feed follows.
func (f *Feed) describe(shapes map[Object]*Table) (tables []fedTable) {
	objects := slices.DeleteFunc(slices.SortedFunc(maps.Keys(shapes), Object.Compare), isLog)
	templates := each.Map(objects, f.template)
	distinct := slices.Compact(slices.SortedFunc(slices.Values(templates), Object.Compare))
	names := f.catalog.name(distinct, func(node int) string { return f.roles[node] })
	for i, object := range objects {
		t := fedTable{Table: shapes[object], object: object, name: names[templates[i]]}
		if t.leaveOut(object, t.name, f.except) {
			continue
		}
		for _, c := range t.Columns {
			if c.IsKey {
				t.key = append(t.key, c.Name)
			}
		}
		if templates[i] != object {
			t.setTenant()
		}
		tables = append(tables, t)
	}
	return tables
}

func (t *fedTable) setTenant() {
	tenant := t.object.Database
	if schema, _, hasSchema := strings.Cut(t.object.Table, "."); hasSchema {
		tenant += "." + schema
	}
	value, _ := json.Marshal(tenant) // A string cannot fail.
	t.tenant = append([]byte(`"`+tenantColumn+`":`), value...)
	if t.key != nil { // The tenant alone does not identify a row.
		t.key = append(t.key, tenantColumn)
	}
}

// withTenant returns a copy of a row, with the tenant if the table has one. The empty row of a TRUNCATE stays empty.
func (t *fedTable) withTenant(row []byte) []byte {
	if t.tenant == nil || len(row) <= len("{}") {
		return slices.Clone(row)
	}
	return slices.Concat(row[:1], t.tenant, []byte(","), row[1:])
}

// leaveOut removes the columns that some patterns name, apart from those of the key. It reports whether they name the whole table.
func (t *Table) leaveOut(object Object, name string, except []string) (isWhole bool) {
	renamed := object
	renamed.Table = name
	t.Columns = slices.DeleteFunc(t.Columns, func(c Column) bool {
		return !c.IsKey && (object.column(c.Name).Matches(except) || renamed.column(c.Name).Matches(except))
	})
	return object.Matches(except) || renamed.Matches(except)
}

// catalog gives each table a name that no other table has. A table keeps its name, even if another database later gets one with that name.
type catalog map[Object]string

// name adds the tables that the catalog lacks, and returns the names of all. roleOf returns the role of a node.
func (c catalog) name(tables []Object, roleOf func(node int) string) map[Object]string {
	tables = slices.DeleteFunc(tables, func(t Object) bool { return c[t] != "" })
	namesakes := map[string][]Object{}
	for _, t := range slices.AppendSeq(slices.Clone(tables), maps.Keys(c)) {
		namesakes[t.Table] = append(namesakes[t.Table], t)
	}
	for _, t := range tables {
		parts := []string{t.Table}
		if len(namesakes[t.Table]) > 1 {
			parts = []string{t.Database, t.Table}
		}
		if slices.ContainsFunc(namesakes[t.Table], func(other Object) bool { return other != t && other.Database == t.Database }) {
			parts = []string{roleOf(t.Node), t.Database, t.Table}
		}
		c[t] = strings.Join(parts, ".")
	}
	return c
}
