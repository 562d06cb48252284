package sqlstate

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"chaosctl/internal/stdlib/each"
)

// connection is a session with one server. In PostgreSQL, it sees one database.
type connection interface {
	// query passes each row as text. A NULL is nil, and the bytes are valid only during the call.
	query(ctx context.Context, text string, row func(values [][]byte)) error
	close()
}

// dialect has the queries of an engine.
type dialect struct {
	connect func(ctx context.Context, s Server, database string) (connection, error)
	quote   func(name string) string
	text    func(value string) string // makes a literal
	// readShown adds the definitions that need a statement each. It may be nil.
	readShown func(ctx context.Context, s session, schema map[Object]Cell) error

	databases string // the names with which to connect; empty if one connection sees all
	begin     string // a transaction with one snapshot; its access mode follows
	// columns gives the database, the table, its quoted name, the column, 0 or 1 for each flag of Column, and then its conversion.
	columns string
	// schema gives the database, the kind, the table, the name and the definition.
	schema   []string
	size     string // in bytes
	sessions string // the number of other clients, and of the busy ones among them
	writes   string // the names and values of counters that only writes change
	// sequences gives the name of each sequence, and a statement that makes it skip {gap} values.
	sequences string
	// unprotected counts the tables whose engine has no transactions. It is empty if there is no such engine.
	unprotected string
}

func dialectOf(e Engine) dialect {
	if e == MySQL {
		return mysqlDialect()
	}
	return postgresDialect()
}

// Read returns the schema and the data of some servers.
func Read(ctx context.Context, servers []Server) (*State, error) {
	state := &State{Schema: map[Object]Cell{}, Tables: map[Object]*Table{}}
	err := state.read(ctx, servers)
	return state, err
}

func (state *State) read(ctx context.Context, servers []Server) error {
	return eachDatabase(ctx, servers, func(s session) error {
		if err := s.exec(ctx, s.begin+", READ ONLY"); err != nil {
			return err
		}
		tables, err := s.listTables(ctx)
		if err != nil {
			return err
		}
		maps.Copy(state.Tables, tables)
		for name, table := range tables {
			if err := s.readRows(ctx, table); err != nil {
				return fmt.Errorf("%v: %w", name, err)
			}
			if state.values() > maxValues {
				return tooManyValues()
			}
		}
		return s.readSchema(ctx, state.Schema)
	})
}

func (state *State) values() (sum int) {
	for _, t := range state.Tables {
		sum += t.Rows * len(t.Columns)
	}
	return sum
}

func tooManyValues() error {
	return fmt.Errorf("%w: its rows times their columns exceed %d million", ErrTooLarge, maxValues/1_000_000)
}

// CheckSize returns ErrTooLarge much sooner than Read would.
func CheckSize(ctx context.Context, servers []Server) error {
	size := 0
	values := 0
	return eachDatabase(ctx, servers, func(s session) error {
		numbers, err := s.numbers(ctx, s.size)
		if err != nil {
			return err
		}
		if size += numbers[0]; size > maxBytes {
			return fmt.Errorf("%w: its tables and indexes exceed %d GiB", ErrTooLarge, maxBytes>>30)
		}
		tables, err := s.listTables(ctx)
		if err != nil {
			return err
		}
		for _, table := range tables {
			numbers, err := s.numbers(ctx, "SELECT count(*) FROM "+table.quoted)
			if err != nil {
				return err
			}
			if values += numbers[0] * len(table.Columns); values > maxValues {
				return tooManyValues()
			}
		}
		return nil
	})
}

// LacksTransactions reports whether some table keeps each write at once, as one of MyISAM does.
func LacksTransactions(ctx context.Context, servers []Server) (lacks bool, err error) {
	err = eachDatabase(ctx, servers, func(s session) error {
		if s.unprotected == "" {
			return nil
		}
		numbers, err := s.numbers(ctx, s.unprotected)
		if err == nil && numbers[0] > 0 {
			lacks = true
		}
		return err
	})
	return lacks, err
}

// session is a connection with its dialect.
type session struct {
	connection
	dialect
	node int

	server   Server
	database string // empty for the first one
}

func openSession(ctx context.Context, server Server, database string) (session, error) {
	d := dialectOf(server.Engine)
	c, err := d.connect(ctx, server, database)
	if err != nil {
		return session{}, fmt.Errorf("connect to the database as %s: %w", server.User, err)
	}
	return session{connection: c, dialect: d, node: server.Node, server: server, database: database}, nil
}

func withSession(ctx context.Context, server Server, database string, use func(session) error) error {
	s, err := openSession(ctx, server, database)
	if err != nil {
		return err
	}
	defer s.close()
	return use(s)
}

// eachDatabase opens the sessions that together see all data.
func eachDatabase(ctx context.Context, servers []Server, use func(session) error) error {
	for _, server := range servers {
		var others []string
		err := withSession(ctx, server, "", func(s session) error {
			if s.databases != "" {
				if err := s.query(ctx, s.databases, func(row [][]byte) { others = append(others, string(row[0])) }); err != nil {
					return err
				}
			}
			return use(s)
		})
		for _, name := range others {
			if err == nil {
				err = withSession(ctx, server, name, use)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (s session) exec(ctx context.Context, text string) error {
	return s.query(ctx, text, func([][]byte) {})
}

// numbers returns the one row of a query.
func (s session) numbers(ctx context.Context, text string) (numbers []int, err error) {
	err = s.query(ctx, text, func(row [][]byte) {
		numbers = each.Map(row, func(value []byte) int {
			number, _ := strconv.Atoi(string(value)) // the sum of no rows is NULL
			return number
		})
	})
	return numbers, err
}

// listTables returns tables without rows. Their columns are in the order of their names, which does not depend on their history.
func (s session) listTables(ctx context.Context) (map[Object]*Table, error) {
	tables := map[Object]*Table{}
	err := s.query(ctx, s.columns, func(row [][]byte) {
		name := Object{Node: s.node, Database: string(row[0]), Kind: KindTable, Table: string(row[1])}
		if tables[name] == nil {
			tables[name] = &Table{quoted: string(row[2])}
		}
		flag := func(position int) bool { return string(row[position]) == "1" }
		column := Column{Name: string(row[3]), IsKey: flag(4), IsGenerated: flag(5), IsNumber: flag(6), IsTime: flag(7)}
		column.conversion = string(row[8])
		tables[name].Columns = append(tables[name].Columns, column)
	})
	for _, t := range tables {
		slices.SortFunc(t.Columns, func(a, b Column) int { return strings.Compare(a.Name, b.Name) })
	}
	return tables, err
}

func (s session) readRows(ctx context.Context, t *Table) error {
	return s.query(ctx, s.selectFrom(t.quoted, t.Columns, maxValues/len(t.Columns)+1), t.addRow)
}

func (d dialect) selectFrom(table string, columns []Column, limit int) string {
	list := each.Map(columns, func(c Column) string { return d.quote(c.Name) + c.conversion })
	return fmt.Sprintf("SELECT %s FROM %s LIMIT %d", strings.Join(list, ", "), table, limit)
}

// texts returns the first value of each row.
func (s session) texts(ctx context.Context, text string) (all []string, err error) {
	err = s.query(ctx, text, func(row [][]byte) { all = append(all, string(row[0])) })
	return all, err
}

// readSchema adds up the definitions of objects with one name, such as the memberships of a role.
func (s session) readSchema(ctx context.Context, schema map[Object]Cell) error {
	for _, text := range s.schema {
		err := s.query(ctx, text, func(row [][]byte) { schema[s.objectOf(row)] += cellOf(row[4]) })
		if err != nil {
			return fmt.Errorf("read the schema: %w", err)
		}
	}
	if s.readShown == nil {
		return nil
	}
	return s.readShown(ctx, s, schema)
}

func (s session) objectOf(row [][]byte) Object {
	return Object{Node: s.node, Database: string(row[0]), Kind: string(row[1]), Table: string(row[2]), Name: string(row[3])}
}

// CountSessions returns the number of other clients of some servers. A busy one runs a statement, or holds a lock of PostgreSQL.
func CountSessions(ctx context.Context, servers []Server) (all, busy int, err error) {
	for _, server := range servers {
		err := withSession(ctx, server, "", func(s session) error {
			numbers, err := s.numbers(ctx, s.sessions)
			if err == nil {
				all += numbers[0]
				busy += numbers[1]
			}
			return err
		})
		if err != nil {
			return all, busy, err
		}
	}
	return all, busy, nil
}
