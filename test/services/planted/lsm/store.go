package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"maps"
	"os"
	"slices"
	"sync"
	"sync/atomic"

	"planted/internal/bug"
)

type memtable struct {
	id        int64
	wal       *os.File
	size      int64
	seq       uint64
	rows      rows
	isSkipped bool
}

// A version is one record of the manifest.
type version struct {
	Tables  []int64
	Flushed int64 // logs up to this number are in the tables
	Seq     uint64
}

type config struct {
	dir          string
	memtableSize int64
	backlogSize  int
}

// store takes its locks in the order background, writing, mu.
type store struct {
	config
	dirFile *os.File
	ids     atomic.Int64
	wake    chan struct{}

	background sync.Mutex
	manifest   *os.File
	version    version

	writing sync.Mutex

	mu      sync.RWMutex
	seq     uint64
	mem     *memtable
	frozen  []*memtable
	tables  []*table
	backlog []entry
}

// must ends the process when the state of the disk is no longer known.
func must(what string, err error) {
	if err != nil {
		log.Fatalf("cannot %s, exiting: %v", what, err)
	}
}

func (s *store) path(id int64, kind string) string { return fmt.Sprintf("%s/%06d.%s", s.dir, id, kind) }
func (s *store) syncDir()                          { must("sync the directory", s.dirFile.Sync()) }

func (s *store) remember(e entry) {
	if e.seq != s.seq+1 {
		s.backlog = nil
	}
	s.seq = e.seq
	s.backlog = append(s.backlog, e)
	s.backlog = s.backlog[max(0, len(s.backlog)-s.backlogSize):]
}

func (s *store) newMemtable() (*memtable, error) {
	id := s.ids.Add(1)
	wal, err := os.OpenFile(s.path(id, "wal"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	s.syncDir()
	return &memtable{id: id, wal: wal, rows: rows{}}, nil
}

func (s *store) logVersion(tables []*table, flushed int64, seq uint64) {
	s.version = version{Flushed: flushed, Seq: seq}
	for _, t := range tables {
		s.version.Tables = append(s.version.Tables, t.id)
	}
	text, _ := json.Marshal(s.version)
	_, err := s.manifest.Write(encode(entry{value: string(text)}))
	must("write the manifest", err)
	must("sync the manifest", s.manifest.Sync())
}

// Append stores those entries that continue the log.
func (s *store) Append(entries []entry) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	for len(entries) > 0 && entries[0].seq <= s.seq {
		entries = entries[1:]
	}
	if len(entries) == 0 || entries[0].seq != s.seq+1 {
		return nil
	}
	data := encode(entries...)
	if _, err := s.mem.wal.Write(data); err != nil {
		log.Printf("append failed: %v", err)
		if !bug.Is("partial_append") {
			must("truncate the log", s.mem.wal.Truncate(s.mem.size))
		}
		return err
	}
	must("sync the log", s.mem.wal.Sync())
	s.mu.Lock()
	for _, e := range entries {
		s.mem.rows.add(e)
		s.remember(e)
	}
	s.mem.size += int64(len(data))
	s.mem.seq = s.seq
	s.mu.Unlock()
	if s.mem.size >= s.memtableSize {
		s.rotate()
	}
	return nil
}

func (s *store) rotate() {
	next, err := s.newMemtable()
	if err != nil {
		log.Printf("rotation failed: %v", err)
		return
	}
	s.mu.Lock()
	s.frozen = append(s.frozen, s.mem)
	s.mem = next
	s.mu.Unlock()
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// Install replaces everything with a newer snapshot.
func (s *store) Install(entries []entry, seq uint64) error {
	s.background.Lock()
	defer s.background.Unlock()
	s.writing.Lock()
	defer s.writing.Unlock()
	if seq <= s.seq {
		return nil
	}
	if bug.Is("snapshot_merges") {
		have, _, err := s.Scan()
		if err != nil {
			return err
		}
		have.add(entries...)
		entries = have.sorted(false)
	}
	t, err := s.writeTable(entries)
	if err != nil {
		return err
	}
	next, err := s.newMemtable()
	if err != nil {
		discard(t.file)
		return err
	}
	s.logVersion([]*table{t}, t.id, seq)
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, t := range s.tables {
		discard(t.file)
	}
	for _, m := range append(s.frozen, s.mem) {
		discard(m.wal)
	}
	s.tables = []*table{t}
	s.frozen = nil
	s.mem = next
	s.backlog = nil
	s.seq = seq
	log.Printf("installed snapshot at seq %d: %d keys", seq, len(entries))
	return nil
}

func (s *store) Get(key string) (entry, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	found := rows{key: {key: key, deleted: true}}
	for _, m := range append(slices.Clone(s.frozen), s.mem) {
		if e, ok := m.rows[key]; ok {
			found.add(e)
		}
	}
	for _, t := range slices.Backward(s.tables) {
		if at, ok := t.index[key]; ok {
			entries, err := decode(io.NewSectionReader(t.file, at.offset, at.length))
			found.add(entries...)
			return found[key], err
		}
	}
	return found[key], nil
}

func (s *store) Scan() (rows, uint64, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	all := rows{}
	for _, t := range s.tables {
		entries, err := t.scan()
		if err != nil {
			return nil, 0, err
		}
		all.add(entries...)
	}
	for _, m := range append(slices.Clone(s.frozen), s.mem) {
		all.add(slices.Collect(maps.Values(m.rows))...)
	}
	return all, s.seq, nil
}

func (s *store) Seq() uint64 {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.seq
}

// Since returns the next entries after seq, or false if the backlog no longer has them.
func (s *store) Since(seq uint64) (out []entry, ok bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if seq >= s.seq {
		return nil, true
	}
	first := len(s.backlog) - int(s.seq-seq)
	size := 0
	for i := first; i >= 0 && i < len(s.backlog) && size < chunkSize; i++ {
		out = append(out, s.backlog[i])
		size += s.backlog[i].size()
	}
	return out, first >= 0
}
