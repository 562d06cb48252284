package sqlstate

import (
	"context"
	"fmt"
	"slices"
	"strconv"
)

// Limits of a Sampler, which must read all tables several times in a second.
const (
	maxSampledRows   = 20_000  // of a table; it leaves a larger one out
	maxSampledValues = 500_000 // rows times columns, in all other tables
)

// Sample is the data of some servers at one moment.
type Sample struct {
	Tables map[Object]*SampledTable
	Large  []Object // the tables that exceed maxSampledRows
}

// SampledTable also has the numbers themselves, so that an amount can be followed in its row. They must not leave the process.
type SampledTable struct {
	Table

	Numbers [][]float64 // by column and row; empty for a column of another type
}

// AddRow adds the values of a row as text. A NULL is nil.
func (t *SampledTable) AddRow(values [][]byte) {
	t.addRow(values)
	if t.Numbers == nil {
		t.Numbers = make([][]float64, len(t.Columns))
	}
	for i, value := range values {
		if t.Columns[i].IsNumber {
			number, _ := strconv.ParseFloat(string(value), 64) // NULL counts as 0
			t.Numbers[i] = append(t.Numbers[i], number)
		}
	}
}

// Ignore removes the tables and columns that match some patterns. A column of a key stays, because it identifies the rows.
func (s *Sample) Ignore(patterns []string) {
	for name, table := range s.Tables {
		if name.Matches(patterns) {
			delete(s.Tables, name)
			continue
		}
		for i, c := range slices.Backward(slices.Clone(table.Columns)) {
			if !c.IsKey && name.column(c.Name).Matches(patterns) {
				table.removeColumn(i)
			}
		}
	}
}

func (t *SampledTable) removeColumn(i int) {
	t.Columns = slices.Delete(t.Columns, i, i+1)
	if t.Numbers != nil {
		t.Numbers = slices.Delete(t.Numbers, i, i+1)
	}
}

// CellOf returns the cell of a value.
func CellOf(text string) Cell { return cellOf(append([]byte{}, text...)) }

// Sampler reads the same servers again and again. Unlike Read, it keeps its connections and its list of tables until Close.
type Sampler struct {
	Servers []Server

	databases []*sampledDatabase // nil while it is closed
	large     []Object
}

type sampledDatabase struct {
	session

	tables map[Object]*Table // without rows
}

// Read returns the data at this moment. It connects again once, because a fault may have ended its connections.
func (s *Sampler) Read(ctx context.Context) (*Sample, error) {
	wasOpen := s.databases != nil
	sample, err := s.read(ctx)
	if err == nil {
		return sample, nil
	}
	s.Close()
	if wasOpen && ctx.Err() == nil {
		return s.Read(ctx)
	}
	return nil, err
}

// Close ends the connections. The next Read opens new ones.
func (s *Sampler) Close() {
	for _, d := range s.databases {
		d.close()
	}
	s.databases = nil
	s.large = nil
}

func (s *Sampler) read(ctx context.Context) (*Sample, error) {
	if s.databases == nil {
		for _, server := range s.Servers {
			if err := s.openServer(ctx, server); err != nil {
				return nil, err
			}
		}
	}
	sample := &Sample{Tables: map[Object]*SampledTable{}}
	values := 0
	for _, d := range s.databases {
		if err := d.exec(ctx, d.begin); err != nil {
			return nil, err
		}
		for name := range d.tables {
			table, err := d.readTable(ctx, name)
			if err != nil {
				return nil, fmt.Errorf("%v: %w", name, err)
			}
			if table.Rows > maxSampledRows {
				delete(d.tables, name)
				s.large = append(s.large, name)
				continue
			}
			sample.Tables[name] = table
			values += table.Rows * len(table.Columns)
			if values > maxSampledValues {
				return nil, fmt.Errorf("%w: its rows times their columns exceed %d", ErrTooLarge, maxSampledValues)
			}
		}
		if err := d.exec(ctx, "COMMIT"); err != nil {
			return nil, err
		}
	}
	sample.Large = s.large
	return sample, nil
}

func (s *Sampler) openServer(ctx context.Context, server Server) error {
	first, err := s.openDatabase(ctx, server, "")
	if err != nil || first.databases == "" {
		return err
	}
	var others []string
	if err := first.query(ctx, first.databases, func(row [][]byte) { others = append(others, string(row[0])) }); err != nil {
		return err
	}
	for _, name := range others {
		if _, err := s.openDatabase(ctx, server, name); err != nil {
			return err
		}
	}
	return nil
}

func (s *Sampler) openDatabase(ctx context.Context, server Server, name string) (*sampledDatabase, error) {
	dialect := dialectOf(server.Engine)
	c, err := dialect.connect(ctx, server, name)
	if err != nil {
		return nil, fmt.Errorf("connect to the database as %s: %w", server.User, err)
	}
	d := &sampledDatabase{session: session{connection: c, dialect: dialect, node: server.Node}}
	s.databases = append(s.databases, d)
	d.tables, err = d.listTables(ctx)
	return d, err
}

func (d *sampledDatabase) readTable(ctx context.Context, name Object) (*SampledTable, error) {
	empty := d.tables[name]
	table := &SampledTable{Table: Table{Columns: append([]Column{}, empty.Columns...)}}
	return table, d.query(ctx, d.selectRows(empty, maxSampledRows+1), table.AddRow)
}
