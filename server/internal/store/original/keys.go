package original

import (
	"fmt"

	"zombiezen.com/go/sqlite"
	"zombiezen.com/go/sqlite/sqlitex"

	"chaosctl/server/internal/memory"
)

// createKeys creates a temporary table with the keys of all items, because the order of items differs from that of the rows:
// some titles are repaired, and the key of a link has several columns. SQLite keeps large temporary tables on disk.
func createKeys(conn *sqlite.Conn) error {
	if err := defineFunctions(conn); err != nil {
		return err
	}
	const create = `CREATE TEMP TABLE keys (
		key_kind TEXT, key_name TEXT, key_namespace TEXT, row_id TEXT, part INTEGER, PRIMARY KEY (key_kind, key_name, key_namespace)
	) WITHOUT ROWID`
	if err := sqlitex.ExecuteTransient(conn, create, nil); err != nil {
		return fmt.Errorf("creating a temporary table: %w", err)
	}
	for _, t := range tables() {
		if err := t.insertKeys(conn); err != nil {
			return fmt.Errorf("reading the keys of %s: %w", t.name, err)
		}
	}
	return nil
}

func defineFunctions(conn *sqlite.Conn) error {
	for name, function := range map[string]func(args []sqlite.Value) sqlite.Value{
		"item_title": func(args []sqlite.Value) sqlite.Value {
			title, id := validTitle(args[0].Text(), args[1].Text(), args[2].Text()), args[2].Text()
			return sqlite.TextValue(partTitle(title, id, int(args[3].Int64())))
		},
		"item_namespace": func(args []sqlite.Value) sqlite.Value { return sqlite.TextValue(validNamespace(args[0].Text())) },
		"item_id": func(args []sqlite.Value) sqlite.Value {
			return sqlite.TextValue(partID(args[0].Text(), int(args[1].Int64())))
		},
		"count_parts": func(args []sqlite.Value) sqlite.Value {
			return sqlite.IntegerValue(int64(len(memory.SplitContent(validContent(args[0].Text())))))
		},
	} {
		err := conn.CreateFunction(name, &sqlite.FunctionImpl{
			NArgs: -1, Deterministic: true,
			Scalar: func(_ sqlite.Context, args []sqlite.Value) (sqlite.Value, error) { return function(args), nil },
		})
		if err != nil {
			return fmt.Errorf("defining %s: %w", name, err)
		}
	}
	return nil
}

func (t table) insertKeys(conn *sqlite.Conn) error {
	order := t.primary
	if t.kind == "" {
		order = "title, namespace" // there is an index, and it is faster to insert keys in order
	}
	insert := func(part int, where string) error {
		return sqlitex.ExecuteTransient(conn, fmt.Sprintf("INSERT INTO keys SELECT '%s', %s, %s, %s, part FROM (SELECT *, %d AS part FROM %s) %s ORDER BY %s",
			t.kind, t.key, t.namespace, t.primary, part, t.name, where, order), nil)
	}
	err := insert(0, t.where)
	for part := 1; t.isSplit && err == nil && conn.Changes() > 0; part++ {
		err = insert(part, fmt.Sprintf("WHERE octet_length(content) > %d AND count_parts(content) > part", memory.MaxContent))
	}
	return err
}
