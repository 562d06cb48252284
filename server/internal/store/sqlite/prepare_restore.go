package sqlite

import (
	"context"
	"fmt"

	"zombiezen.com/go/sqlite"
	"zombiezen.com/go/sqlite/sqlitex"

	"chaosctl/server/internal/store/sqlite/schema"
)

// PrepareRestore turns an unused copy of a database into the database of a new node. It checks the copy,
// upgrades its schema, and gives the node a new id, because the original may still run. The node must join
// its cluster again, because it lacks the changes since the copy. It returns *schema.UnsupportedError for a
// schema that it cannot upgrade. The result is durable.
func PrepareRestore(ctx context.Context, path string) error {
	return editOffline(ctx, path, func(conn *sqlite.Conn) error {
		for _, step := range []func(*sqlite.Conn) error{checkIntegrity, checkNotEmpty, schema.Migrate, renameNode} {
			if err := step(conn); err != nil {
				return err
			}
		}
		return execute(conn, "PRAGMA journal_mode = WAL")
	})
}

// checkNotEmpty rejects a database without tables, which schema.Migrate would initialize.
func checkNotEmpty(conn *sqlite.Conn) error {
	stmt, err := conn.Prepare("SELECT count(*) FROM sqlite_schema")
	if err != nil {
		return err
	}
	tables, err := sqlitex.ResultInt(stmt)
	if err == nil && tables == 0 {
		err = &schema.UnsupportedError{}
	}
	return err
}

func renameNode(conn *sqlite.Conn) error {
	former, err := queryNodeID(conn)
	if err == nil {
		err = sqlitex.ExecuteTransient(conn, "UPDATE node SET id = ?, joined = 0", &sqlitex.ExecOptions{Args: []any{restoredNodeID(former)}})
	}
	if err != nil {
		return fmt.Errorf("naming the node: %w", err)
	}
	return nil
}
