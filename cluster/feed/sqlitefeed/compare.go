package sqlitefeed

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"zombiezen.com/go/sqlite"
	"zombiezen.com/go/sqlite/sqlitex"

	"chaosctl/cluster/feed"
	"chaosctl/internal/stdlib/each"
)

// The tables behind a virtual one, such as a full-text index, are left out.
const changedTables = `SELECT DISTINCT name FROM dbstat WHERE pageno IN (SELECT value FROM json_each(?))
	AND name IN (SELECT name FROM pragma_table_list WHERE type = 'table' AND name NOT LIKE 'sqlite\_%' ESCAPE '\') ORDER BY name`

// table has the names of its columns. Those of the key come first.
type table struct {
	name    string
	columns []string
	keySize int
}

// compare returns the rows that differ between two images, given the pages that do.
func compare(before, after image, pages map[int][]byte, isExcepted func(table, column string) bool) (changes []feed.Change, err error) {
	if len(pages) == 0 || len(before) == 0 {
		return nil, nil
	}
	conn, err := open(map[string]image{"main": after, "earlier": before})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, conn.Close()) }()
	numbers, _ := json.Marshal(slices.Collect(maps.Keys(pages))) // They are integers.
	names, err := query(conn, changedTables, string(numbers))
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if isExcepted(name[0].(string), "") {
			continue
		}
		own, err := compareTable(conn, name[0].(string), isExcepted)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name[0], err)
		}
		changes = append(changes, own...)
	}
	return changes, nil
}

func open(schemas map[string]image) (*sqlite.Conn, error) {
	conn, err := sqlite.OpenConn(":memory:", sqlite.OpenReadWrite)
	if err != nil {
		return nil, err
	}
	err = sqlitex.ExecuteTransient(conn, "ATTACH ':memory:' AS earlier", nil)
	for schema, content := range schemas {
		// Two bytes of the header ask for a WAL, which a database in memory cannot have.
		err = cmp.Or(err, conn.Deserialize(schema, slices.Concat(content[:18], []byte{1, 1}, content[20:])))
	}
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return conn, nil
}

// describe returns no columns if a schema lacks the table. One without a primary key has its rowid.
func describe(conn *sqlite.Conn, schema, name string, isExcepted func(table, column string) bool) (table, error) {
	t := table{name: name}
	columns, err := query(conn, "SELECT name, pk FROM pragma_table_info(?, ?) ORDER BY pk = 0, pk, cid", name, schema)
	for _, column := range columns {
		isKey := column[1] != int64(0)
		if isKey {
			t.keySize++
		}
		if isKey || !isExcepted(name, column[0].(string)) {
			t.columns = append(t.columns, column[0].(string))
		}
	}
	if len(columns) > 0 && t.keySize == 0 {
		t.columns = slices.Insert(t.columns, 0, "_rowid_")
		t.keySize = 1
	}
	return t, err
}

// compareTable finds no changes in a commit that has created the table or changed its columns.
func compareTable(conn *sqlite.Conn, name string, isExcepted func(table, column string) bool) (changes []feed.Change, _ error) {
	t, err := describe(conn, "main", name, isExcepted)
	earlier, earlierErr := describe(conn, "earlier", name, isExcepted)
	if err := cmp.Or(err, earlierErr); err != nil || !slices.Equal(t.columns, earlier.columns) {
		return nil, err
	}
	old, err := query(conn, t.rowsOnlyIn("earlier", "main"))
	added, addedErr := query(conn, t.rowsOnlyIn("main", "earlier"))
	positions := map[string]int{}
	for _, row := range old {
		positions[t.idOf(row)] = len(changes)
		changes = append(changes, feed.Change{Table: name, Key: t.columns[:t.keySize], Old: t.encode(row)})
	}
	for _, row := range added {
		if i, isUpdate := positions[t.idOf(row)]; isUpdate {
			changes[i].New = t.encode(row)
		} else {
			changes = append(changes, feed.Change{Table: name, Key: t.columns[:t.keySize], New: t.encode(row)})
		}
	}
	return changes, cmp.Or(err, addedErr)
}

// rowsOnlyIn looks each row up by its key. The other values are compared by their bytes, whatever collation their columns have.
func (t table) rowsOnlyIn(schema, other string) string {
	quote := func(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }
	columns := each.Map(t.columns, quote)
	conditions := each.Map(columns, func(c string) string { return "a." + c + " IS b." + c })
	for i := t.keySize; i < len(conditions); i++ {
		conditions[i] += " COLLATE BINARY"
	}
	return fmt.Sprintf("SELECT %s FROM %s.%s a WHERE NOT EXISTS (SELECT 1 FROM %s.%[3]s b WHERE %[5]s)",
		strings.Join(columns, ", "), schema, quote(t.name), other, strings.Join(conditions, " AND "))
}

func (t table) idOf(row []any) string { return fmt.Sprintf("%#v", row[:t.keySize]) }

func (t table) encode(row []any) []byte {
	object := map[string]any{}
	for i, column := range t.columns {
		object[column] = row[i]
		if text, isText := row[i].(string); isText && i < t.keySize {
			object[column] = feed.Identifier(text)
		}
	}
	text, _ := json.Marshal(object) // It has only integers and strings.
	return text
}

// query returns integers as int64, and all other values but NULL as strings. The judge finds numbers and JSON in those too.
func query(conn *sqlite.Conn, statement string, arguments ...any) (rows [][]any, _ error) {
	addRow := func(s *sqlite.Stmt) error {
		row := make([]any, s.ColumnCount())
		for i := range row {
			switch s.ColumnType(i) {
			case sqlite.TypeNull:
			case sqlite.TypeInteger:
				row[i] = s.ColumnInt64(i)
			case sqlite.TypeBlob:
				row[i] = fmt.Sprintf("%x", s.ColumnText(i))
			case sqlite.TypeFloat, sqlite.TypeText:
				row[i] = s.ColumnText(i)
			}
		}
		rows = append(rows, row)
		return nil
	}
	err := sqlitex.ExecuteTransient(conn, statement, &sqlitex.ExecOptions{Args: arguments, ResultFunc: addRow})
	return rows, err
}
