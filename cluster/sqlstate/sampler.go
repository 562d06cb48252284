package sqlstate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// stepTimeout bounds one snapshot, or the start or the end of one change log.
const stepTimeout = 5 * time.Second

// Sampler reads the same servers again and again. Unlike Read, it keeps its connections until Close. It reads a small table whole, and
// follows a large one with a change log.
type Sampler struct {
	Servers []Server
	// Except has patterns for the tables and columns that it does not read. A column of a key stays, because it identifies the rows.
	Except  []string
	Catalog *Catalog // must not be nil

	databases []*sampledDatabase // nil while it is closed
	logs      []*changeLog       // that may still exist
	large     []Object           // as in Sample; it outlasts Close
}

// ErrIncompleteLog means that a change log has missed a change. Its table is read whole from now on.
var ErrIncompleteLog = errors.New("its change log is incomplete")

// Catalog holds facts about tables. The samplers of all clusters of a campaign share it.
type Catalog struct {
	// Names gives each table a name that no other table has. A table keeps its name, even if another database later gets one with that name.
	Names []NamedTable
	// Unlogged has the large tables for which a change log does not work.
	Unlogged []Object
}

// NamedTable is a table with the name that Sample gives it.
type NamedTable struct {
	Object Object
	Name   string
}

// name adds the tables that the catalog lacks, and returns the names of all. roleOf returns the role of a node.
func (c *Catalog) name(tables []Object, roleOf func(node int) string) map[Object]string {
	names := map[Object]string{}
	namesakes := map[string][]Object{}
	for _, t := range c.Names {
		names[t.Object] = t.Name
		namesakes[t.Object.Table] = append(namesakes[t.Object.Table], t.Object)
	}
	tables = slices.DeleteFunc(tables, func(t Object) bool { return names[t] != "" })
	for _, t := range tables {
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
		names[t] = strings.Join(parts, ".")
		c.Names = append(c.Names, NamedTable{Object: t, Name: names[t]})
	}
	return names
}

// Read returns the data at this moment. It connects again once, because a fault may have ended its connections. After an error, later
// samples cannot be compared with earlier ones.
func (s *Sampler) Read(ctx context.Context) (*Sample, error) {
	mayReconnect := s.databases != nil && len(s.logs) == 0 // a new change log does not continue an earlier sample
	sample, err := s.read(ctx)
	if err == nil {
		return sample, nil
	}
	s.Close()
	if mayReconnect && ctx.Err() == nil {
		if sample, again := s.Read(ctx); len(s.logs) == 0 {
			return sample, again
		}
	}
	return nil, err
}

// Close removes the change logs and ends the connections. The next Read begins anew.
func (s *Sampler) Close() {
	for _, d := range s.databases {
		d.rest()
	}
	s.databases = nil
	for _, log := range slices.Clone(s.logs) {
		if errors.Is(s.endLog(context.Background(), log), context.DeadlineExceeded) { // the others would wait as long
			return
		}
	}
}

func (s *Sampler) read(ctx context.Context) (*Sample, error) {
	for {
		if err := s.readOnce(ctx); err != nil {
			return nil, err
		}
		sample := &Sample{Tables: map[Object]*SampledTable{}}
		isComplete := true
		for _, d := range s.databases {
			for _, t := range d.tables {
				isReady, err := s.adjust(ctx, d, t)
				if err != nil {
					return nil, fmt.Errorf("%v: %w", t.name, err)
				}
				isComplete = isComplete && isReady
				if t.mode != tooLarge {
					sample.Tables[t.name] = t.last
				}
			}
		}
		if isComplete {
			sample.Large = slices.Clone(s.large)
			return sample, nil
		}
	}
}

// adjust starts or ends the change log of a table if its mode requires that. It reports whether the last reading is usable.
func (s *Sampler) adjust(ctx context.Context, d *sampledDatabase, t *trackedTable) (isReady bool, err error) {
	switch {
	case t.mode == outgrown:
		return false, s.beginLog(ctx, d, t)
	case t.mode == broken:
		s.giveUpLog(ctx, t, t.log)
		return false, nil
	case t.mode == unlogged && t.log != nil: // this reading does not continue the earlier ones
		return false, ErrIncompleteLog
	case t.mode == tooLarge && !slices.Contains(s.large, t.name):
		s.large = append(s.large, t.name)
	}
	return true, nil
}

func (s *Sampler) beginLog(ctx context.Context, d *sampledDatabase, t *trackedTable) error {
	log := newChangeLog(d, t)
	s.logs = append(slices.DeleteFunc(s.logs, log.isSame), log)
	if log.begin(ctx, d.session) == nil {
		t.log = log
		t.mode = switching
		return nil
	}
	limited, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	if err := d.exec(limited, "SELECT 1"); err != nil { // the connection has failed, so the log may work later
		return err
	}
	s.giveUpLog(ctx, t, log)
	return nil
}

func (s *Sampler) giveUpLog(ctx context.Context, t *trackedTable, log *changeLog) {
	_ = s.endLog(ctx, log)
	s.Catalog.Unlogged = append(s.Catalog.Unlogged, t.name)
	t.mode = unlogged
}

// endLog leaves a log that it cannot remove to the next Close.
func (s *Sampler) endLog(ctx context.Context, log *changeLog) error {
	err := log.end(ctx)
	if err == nil {
		s.logs = slices.DeleteFunc(s.logs, log.isSame)
	}
	return err
}

func (s *Sampler) readOnce(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	if s.databases == nil {
		for _, server := range s.Servers {
			if err := s.openServer(ctx, server); err != nil {
				return err
			}
		}
	}
	if err := s.listTables(ctx); err != nil {
		return err
	}
	for _, d := range s.databases {
		if len(d.tables) == 0 {
			d.rest()
		} else if err := d.read(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (s *Sampler) openServer(ctx context.Context, server Server) error {
	first, err := s.openDatabase(ctx, server, "")
	if err != nil || first.databases == "" {
		return err
	}
	others, err := first.texts(ctx, first.databases)
	for _, name := range others {
		if err == nil {
			_, err = s.openDatabase(ctx, server, name)
		}
	}
	return err
}

func (s *Sampler) openDatabase(ctx context.Context, server Server, name string) (*sampledDatabase, error) {
	opened, err := openSession(ctx, server, name)
	if err != nil {
		return nil, err
	}
	d := &sampledDatabase{session: opened, capture: captureOf(server.Engine)}
	s.databases = append(s.databases, d)
	return d, nil
}

// listTables updates the tables of each database whose schema has changed.
func (s *Sampler) listTables(ctx context.Context) error {
	listed := map[*sampledDatabase]map[Object]*Table{}
	var all []Object
	for _, d := range s.databases {
		tables, err := d.listIfChanged(ctx)
		if err != nil {
			return err
		}
		for object := range tables {
			all = append(all, object)
		}
		if tables != nil {
			listed[d] = tables
		}
	}
	if len(listed) == 0 {
		return nil
	}
	names := s.Catalog.name(all, func(node int) string {
		return s.Servers[slices.IndexFunc(s.Servers, func(server Server) bool { return server.Node == node })].Role
	})
	for d, tables := range listed {
		var tracked []*trackedTable
		for object, table := range tables {
			if t := s.track(object, names[object], table); t != nil {
				tracked = append(tracked, t)
			}
		}
		if err := d.replaceTables(ctx, tracked); err != nil {
			return err
		}
	}
	return nil
}

// track returns nil for a table that is not read.
func (s *Sampler) track(object Object, name string, table *Table) *trackedTable {
	t := &trackedTable{object: object, name: object, shape: table}
	t.name.Table = name
	if table.leaveOut(object, name, s.Except) || slices.Contains(s.large, t.name) {
		return nil
	}
	if slices.Contains(s.Catalog.Unlogged, t.name) {
		t.mode = unlogged
	}
	return t
}
