package sqlite

import (
	"cmp"
	"fmt"
	"reflect"

	"zombiezen.com/go/sqlite"
	"zombiezen.com/go/sqlite/sqlitex"
)

// connection caches prepared statements. The library has a cache too, but it clears the parameters
// after each use, and then SQLite plans many statements again: 30 µs instead of 3 µs for a look-up.
type connection struct {
	*sqlite.Conn
	prepared map[string]*statement // by query

	isWriting  bool  // between beginWrite and endWrite
	rolledBack error // why SQLite has ended that transaction by itself
}

// statement is a prepared statement. Its parameters keep their values between calls.
type statement struct {
	*sqlite.Stmt
	texts []shortText // by parameter, from 1
}

// shortText is the value of a parameter, or zero if that is another one. Tiers, tags and namespaces mostly repeat, and SQLite would
// allocate memory for each of them again.
type shortText struct {
	bytes  [30]byte
	length uint8
	isSet  bool
}

// isBound reports whether a parameter has a value already. Otherwise, the caller must bind it.
func (s *statement) isBound(param int, value any) bool {
	known := &s.texts[param]
	text, isText := value.(string)
	switch {
	case !isText || len(text) > len(known.bytes):
		known.isSet = false
	case known.isSet && string(known.bytes[:known.length]) == text:
		return true
	default:
		known.length, known.isSet = uint8(copy(known.bytes[:], text)), true //nolint:gosec // it is short
	}
	return false
}

// run executes a cached statement and calls row for each result row. The query must contain
// "LIMIT ? + 0" instead of "LIMIT ?": SQLite plans a bare limit again each time it is bound.
func run(c *connection, query string, row func(*sqlite.Stmt) error, args ...any) error {
	call := c.call(query)
	call.bind(args...)
	return call.run(row)
}

// A call is one execution of a cached statement. It gets its parameters in several steps. Errors are returned by run.
type call struct {
	conn  *connection
	query string
	stmt  *statement
	bound int
	err   error
}

func (c *connection) call(query string) call {
	stmt, err := c.statement(query)
	return call{conn: c, query: query, stmt: stmt, err: err}
}

// bind sets the next parameters.
func (c *call) bind(args ...any) {
	for _, arg := range args {
		if c.bound++; c.err != nil || c.bound >= len(c.stmt.texts) || c.stmt.isBound(c.bound, arg) {
			continue
		}
		if err := bind(c.stmt.Stmt, c.bound, arg); err != nil {
			c.err = fmt.Errorf("%w of %q", err, c.query)
		}
	}
}

func (c *call) run(row func(*sqlite.Stmt) error) (err error) {
	stmt := c.stmt
	if err := cmp.Or(c.conn.rolledBack, c.err); err != nil {
		return err
	}
	if stmt.BindParamCount() != c.bound {
		return fmt.Errorf("%d parameters for %q", c.bound, c.query)
	}
	defer func() {
		// After a failure, Reset returns the same error again.
		if resetErr := stmt.Reset(); err == nil {
			err = resetErr
		}
		c.conn.noticeRollback(err)
	}()
	for {
		more, err := stmt.Step()
		if err != nil || !more {
			return err
		}
		if row == nil {
			continue
		}
		if err := row(stmt.Stmt); err != nil {
			return err
		}
	}
}

func (c *connection) statement(query string) (*statement, error) {
	if stmt, ok := c.prepared[query]; ok {
		return stmt, nil
	}
	stmt, err := c.Prepare(query)
	if err != nil {
		c.noticeRollback(err) // it may have read the schema
		return nil, err
	}
	c.prepared[query] = &statement{stmt, make([]shortText, stmt.BindParamCount()+1)}
	return c.prepared[query], nil
}

func bind(stmt *sqlite.Stmt, param int, value any) error {
	switch v := value.(type) {
	case nil:
		stmt.BindNull(param)
	case string:
		stmt.BindText(param, v)
	case int:
		stmt.BindInt64(param, int64(v))
	case int64:
		stmt.BindInt64(param, v)
	case bool:
		stmt.BindBool(param, v)
	case float64:
		stmt.BindFloat(param, v)
	default:
		return fmt.Errorf("parameter %d has the unsupported type %v", param, reflect.TypeOf(value)) // %T would move all values to the heap
	}
	return nil
}

// queryAll returns the scanned result rows of a cached query.
func queryAll[T any](
	conn *connection, scan func(*sqlite.Stmt) (T, error), query string, args ...any,
) (found []T, err error) {
	err = run(conn, query, func(stmt *sqlite.Stmt) error {
		value, err := scan(stmt)
		found = append(found, value)
		return err
	}, args...)
	if err != nil {
		return nil, err
	}
	return found, nil
}

func scanText(stmt *sqlite.Stmt) (string, error) { return stmt.ColumnText(0), nil }

func scanInt(stmt *sqlite.Stmt) (int64, error) { return stmt.ColumnInt64(0), nil }

// queryInt returns the first column of the only result row, or 0 without a row.
func queryInt(conn *connection, query string, args ...any) (int64, error) {
	found, err := queryAll(conn, scanInt, query, args...)
	if err != nil || len(found) == 0 {
		return 0, err
	}
	return found[0], nil
}

func execute(conn *sqlite.Conn, statement string) error {
	if err := sqlitex.ExecuteTransient(conn, statement, nil); err != nil {
		return fmt.Errorf("%s: %w", statement, err)
	}
	return nil
}

func executeAll(conn *sqlite.Conn, statements ...string) error {
	for _, statement := range statements {
		if err := execute(conn, statement); err != nil {
			return err
		}
	}
	return nil
}
