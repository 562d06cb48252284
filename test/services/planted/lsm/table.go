package main

import (
	"io"
	"math"
	"os"

	"planted/internal/bug"
)

type extent struct{ offset, length int64 }

// table is an immutable file of sorted entries.
type table struct {
	id    int64
	file  *os.File
	index map[string]extent
}

func newTable(id int64, file *os.File, entries []entry) *table {
	t := &table{id, file, map[string]extent{}}
	var offset int64
	for _, e := range entries {
		t.index[e.key] = extent{offset, int64(e.size())}
		offset += int64(e.size())
	}
	return t
}

func (t *table) scan() ([]entry, error) { return decode(io.NewSectionReader(t.file, 0, math.MaxInt64)) }

func (s *store) writeTable(entries []entry) (*table, error) {
	id := s.ids.Add(1)
	file, err := os.Create(s.path(id, "sst"))
	if err != nil {
		return nil, err
	}
	_, err = file.Write(encode(entries...))
	if err == nil {
		err = file.Sync()
	}
	if err != nil {
		discard(file)
		return nil, err
	}
	if !bug.Is("table_dir_sync") {
		s.syncDir()
	}
	return newTable(id, file, entries), nil
}

func discard(file *os.File) {
	file.Close()
	os.Remove(file.Name())
}
