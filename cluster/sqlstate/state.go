// Package sqlstate reads the schema and the data of a PostgreSQL, MySQL or MariaDB server, so that two moments can be compared.
// It keeps a hash of each value, and never the value.
package sqlstate

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"path"
	"strconv"
	"strings"

	"github.com/cespare/xxhash/v2"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/each"
)

// Engine is a family of servers.
type Engine string

// The engines. MariaDB counts as MySQL.
const (
	PostgreSQL Engine = "postgres"
	MySQL      Engine = "mysql"
)

// Server is a database server, and an account that may read all of it.
type Server struct {
	Node           int
	Role           string `json:",omitempty"`
	Engine         Engine
	Address        string
	User, Password string
	// Dial may be nil.
	Dial func(ctx context.Context, network, address string) (net.Conn, error) `json:"-"`
}

// Provider is a cluster.Server that knows which of its nodes are database servers.
type Provider interface {
	SQLServers(nodes []cluster.NodeConfig) []Server
}

// Limits of one server.
const (
	maxValues = 30_000_000 // rows times columns, in all tables
	maxBytes  = 2 << 30    // of the tables and their indexes
)

// ErrTooLarge means that a server exceeds a limit.
var ErrTooLarge = errors.New("the database is too large to compare")

// Object names a table, or another part of the schema.
type Object struct {
	Node     int
	Database string
	Kind     string // such as "table", "column" or "index"
	Table    string // with its schema unless that is public; empty for an object outside a table
	Name     string // empty for a table
}

// String names an object for people, as in "index users_email of users". It leaves out the database, because most servers have one.
func (o Object) String() string {
	if o.Table != "" && o.Name != "" {
		return fmt.Sprintf("%s %s of %s", o.Kind, o.Name, o.Table)
	}
	return o.Kind + " " + cmp.Or(o.Name, o.Table)
}

// Matches reports whether one of some patterns, as for path.Match, names the table of an object, or the object as TABLE.COLUMN.
// The name of the table may have its schema, or not.
func (o Object) Matches(patterns []string) bool {
	if o.Table == "" || len(patterns) == 0 {
		return false
	}
	names := []string{o.Table, "public." + o.Table, o.Database + "." + o.Table}
	if _, withoutSchema, hasSchema := strings.Cut(o.Table, "."); hasSchema {
		names = []string{o.Table, withoutSchema}
	}
	if o.Kind == KindColumn {
		names = append(names, each.Map(names, func(table string) string { return table + "." + o.Name })...)
	}
	for _, pattern := range patterns {
		for _, name := range names {
			if matches, _ := path.Match(pattern, name); matches { // a malformed pattern matches nothing
				return true
			}
		}
	}
	return false
}

func (o Object) column(name string) Object {
	o.Kind = KindColumn
	o.Name = name
	return o
}

// Compare orders objects by their tables.
func (o Object) Compare(other Object) int {
	return cmp.Or(cmp.Compare(o.Table, other.Table), cmp.Compare(o.Name, other.Name), cmp.Compare(o.Kind, other.Kind),
		cmp.Compare(o.Database, other.Database), cmp.Compare(o.Node, other.Node))
}

// The kinds of objects that hold data.
const (
	KindTable  = "table"
	KindColumn = "column"
)

// State is the content of some servers at one moment. It has no positions of sequences.
type State struct {
	Schema map[Object]Cell // the hashes of the definitions
	Tables map[Object]*Table
}

// Table holds its rows by column. Their order means nothing.
type Table struct {
	Columns []Column
	Rows    int

	quoted string // its name for a query
}

// Column is a column with its values.
type Column struct {
	Name        string
	IsKey       bool // part of the primary key
	IsGenerated bool // by a sequence
	IsNumber    bool
	IsTime      bool
	Cells       []Cell  // one for each row
	Sum         float64 // if it is a number

	conversion string // follows its name in a query, so that a number arrives with all its digits and nothing else
}

// Cell is the hash of a value.
type Cell uint64

// Null is the cell without a value.
const Null Cell = 0

func cellOf(value []byte) Cell {
	if value == nil {
		return Null
	}
	return max(Cell(xxhash.Sum64(value)), 1)
}

func (t *Table) addRow(values [][]byte) {
	t.Rows++
	for i, value := range values {
		c := &t.Columns[i]
		c.Cells = append(c.Cells, cellOf(withoutScale(value, c.IsNumber)))
		if c.IsNumber {
			number, _ := strconv.ParseFloat(string(value), 64) // NULL counts as 0
			c.Sum += number
		}
	}
}

// withoutScale makes 1.50 and 1.5 the same number.
func withoutScale(value []byte, isNumber bool) []byte {
	if !isNumber || !bytes.Contains(value, []byte(".")) || bytes.ContainsAny(value, "eE") {
		return value
	}
	return bytes.TrimSuffix(bytes.TrimRight(value, "0"), []byte("."))
}
