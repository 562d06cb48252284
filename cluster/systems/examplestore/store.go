// Package examplestore is a small replicated key-value store. It shows how to describe a service for chaosctl: see chaosctl init.
package examplestore

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"
)

// entry is the state of a key. The one with the latest time wins.
type entry struct {
	Key     string `json:"key"`
	Value   string `json:"value"`
	Time    int64  `json:"time"` // Unix nanoseconds, later than that of the entry it replaces
	Node    string `json:"node"` // decides between equal times
	Deleted bool   `json:"deleted,omitempty"`
}

func compare(a, b entry) int { return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.Node, b.Node)) }

// store keeps entries in memory and in a file to which it only appends.
type store struct {
	mu      sync.Mutex // guards the fields below
	file    *os.File
	entries map[string]entry
}

func open(dir string) (*store, error) {
	path := filepath.Join(dir, "entries.jsonl")
	s := &store{entries: map[string]entry{}}
	known, err := os.Open(path) //nolint:gosec // the user chooses the folder
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if err == nil {
		for lines := bufio.NewScanner(known); lines.Scan(); {
			var e entry
			if json.Unmarshal(lines.Bytes(), &e) == nil { // a crash may have cut the last line
				s.entries[e.Key] = e
			}
		}
		_ = known.Close() // it was only read
	}
	s.file, err = os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600) //nolint:gosec // the user chooses the folder
	if err == nil {
		_, err = fmt.Fprintln(s.file) // ends a line that a crash has cut
	}
	return s, err
}

func (s *store) get(key string) (entry, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	e, ok := s.entries[key]
	return e, ok && !e.Deleted
}

// all returns all entries, or only those that exist.
func (s *store) all(deleted bool) []entry {
	s.mu.Lock()
	defer s.mu.Unlock()
	entries := []entry{}
	for _, e := range s.entries {
		if deleted || !e.Deleted {
			entries = append(entries, e)
		}
	}
	return entries
}

// change makes an entry later than the one that it replaces, and stores it.
func (s *store) change(e entry) (entry, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	e.Time = max(time.Now().UnixNano(), s.entries[e.Key].Time+1)
	return e, s.put(e)
}

// merge stores the entries that are later than the known ones. When it returns, all are on the disk.
func (s *store) merge(entries []entry) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var later []entry
	for _, e := range entries {
		if known, ok := s.entries[e.Key]; !ok || compare(e, known) > 0 {
			later = append(later, e)
		}
	}
	return s.put(later...)
}

func (s *store) put(entries ...entry) error {
	if len(entries) == 0 {
		return nil
	}
	out := bufio.NewWriter(s.file)
	for _, e := range entries {
		if err := json.NewEncoder(out).Encode(e); err != nil {
			return err
		}
	}
	if err := cmp.Or(out.Flush(), s.file.Sync()); err != nil {
		return err
	}
	for _, e := range entries {
		s.entries[e.Key] = e
	}
	return nil
}

// hash returns a text that differs from that of stores with other entries.
func (s *store) hash() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	sum := uint64(0) // the order of the entries does not matter
	for _, e := range s.entries {
		h := fnv.New64a()
		fmt.Fprintf(h, "%s %s %d", e.Key, e.Node, e.Time)
		sum += h.Sum64()
	}
	return strconv.FormatUint(sum, 16)
}
