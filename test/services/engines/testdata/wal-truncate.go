package main

import (
	"bytes"
	"encoding/json"
	"log"
	"os"
	"path/filepath"
	"sync"

	"github.com/tidwall/wal"
)

// checkpointInterval is the number of entries after which the store appends all its rows, and drops the log before them.
const checkpointInterval = 200

// changes is an entry of the log. A nil value deletes its key.
type changes map[string]*string

// store keeps its rows in memory. It exits after any error of the log, whose state is then unknown.
type store struct {
	*wal.Log
	mu   sync.Mutex
	last uint64
	rows changes
}

func openEngine(dir string) (engine, error) {
	files, err := os.ReadDir(dir)
	must(err)
	for _, file := range files {
		dropTornTail(filepath.Join(dir, file.Name()))
	}
	entries, err := wal.Open(dir, &wal.Options{LogFormat: wal.JSON})
	if err != nil {
		return nil, err
	}
	s := &store{Log: entries, rows: changes{}}
	first, err := s.FirstIndex()
	must(err)
	s.last, err = s.LastIndex()
	must(err)
	for index := max(first, 1); index <= s.last; index++ {
		data, err := s.Read(index)
		must(err)
		var entry changes
		must(json.Unmarshal(data, &entry))
		s.apply(entry)
	}
	return s, nil
}

// dropTornTail cuts a segment at its first incomplete line, because both versions refuse to open a log that has one.
func dropTornTail(path string) {
	data, err := os.ReadFile(path)
	must(err)
	var size int64
	for line := range bytes.Lines(data) {
		if !json.Valid(line) || !bytes.HasSuffix(line, []byte("\n")) {
			must(os.Truncate(path, size))
			return
		}
		size += int64(len(line))
	}
}

func must(err error) {
	if err != nil {
		log.Fatalf("cannot use the log: %v", err)
	}
}

func (s *store) apply(entry changes) {
	for key, value := range entry {
		if value == nil {
			delete(s.rows, key)
		} else {
			s.rows[key] = value
		}
	}
}

func (s *store) appendEntry(entry changes) {
	data, err := json.Marshal(entry)
	must(err)
	s.last++
	must(s.Write(s.last, data))
}

func (s *store) commit(entry changes) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.appendEntry(entry)
	s.apply(entry)
	if s.last%checkpointInterval == 0 {
		s.appendEntry(s.rows)
		must(s.TruncateFront(s.last))
	}
	return nil
}

func (s *store) put(key, value string) error { return s.commit(changes{key: &value}) }

func (s *store) remove(key string) error { return s.commit(changes{key: nil}) }

func (s *store) get(key string) (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if value := s.rows[key]; value != nil {
		return *value, nil
	}
	return "", errNotFound
}

func (s *store) scan(visit func(key, value string)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for key, value := range s.rows {
		visit(key, *value)
	}
	return nil
}
