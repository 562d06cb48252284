// Package values chooses the values that a history stores beside their hashes.
package values

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"chaosctl/internal/input/secret"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// Limits of the values in a history, in bytes. The values of the built-in workloads lie between the first two.
const (
	maxShortValue = history.MaxShortValue
	maxValue      = 1 << 10
	maxAllValues  = 8 << 20
	maxEvidence   = 256 << 10 // of the long values that explain wrong ones
)

// Store keeps the values that clients wrote and read. It is safe for concurrent use.
type Store struct {
	longest int

	mu       sync.Mutex // guards the fields below
	size     int
	byHash   map[string]string
	longSize int
	long     map[string]bool // stay in memory, unless they explain a wrong value
}

// NewStore keeps long values only for the checkers of users, because they double the size of a history.
func NewStore(hasUserCheckers bool) *Store {
	s := &Store{longest: maxShortValue, byHash: map[string]string{}, long: map[string]bool{}}
	if hasUserCheckers {
		s.longest = maxValue
	}
	return s
}

// Keep implements load.Env.KeepValue.
func (s *Store) Keep(value string) {
	if len(value) > s.longest {
		s.keepLong(value)
		return
	}
	hash := history.ContentHash(value)
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, isKnown := s.byHash[hash]; !isKnown && s.size < maxAllValues {
		s.byHash[hash] = value
		s.size += len(hash) + len(value)
	}
}

func (s *Store) keepLong(value string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(value) <= maxEvidence && s.longSize < maxAllValues && !s.long[value] {
		s.long[strings.Clone(value)] = true // it may be a part of a large response
		s.longSize += len(value)
	}
}

// All returns the values for a history, and ends the keeping: later cycles on the same cluster read these rows again.
func (s *Store) All(h *history.History, redactor *secret.Redactor) []history.Value {
	s.mu.Lock()
	defer s.mu.Unlock()
	written := map[string]bool{}
	for i := range h.Operations {
		if op := &h.Operations[i]; op.Kind == history.Write {
			eachHash(op.Hash, func(hash string) { written[hash] = true })
		}
	}
	if len(s.long) > 0 {
		s.addLong(wrongValueHashes(h, written))
	}
	s.size = maxAllValues
	s.longSize = maxAllValues
	s.long = nil
	if len(s.byHash) == 0 {
		return nil
	}
	return each.Map(slices.Sorted(maps.Keys(s.byHash)), func(hash string) history.Value {
		value := s.byHash[hash]
		if !written[hash] { // the service made it up, so even a short secret in it is no coincidence
			value = redactor.Text(value)
		}
		return history.Value{Hash: hash, Data: string([]rune(value))} // as JSON stores invalid UTF-8
	})
}

// addLong keeps the long values of some hashes, the first ones first.
func (s *Store) addLong(hashes []string) {
	if len(hashes) == 0 {
		return
	}
	var long history.History
	for value := range s.long {
		long.Values = append(long.Values, history.Value{Hash: history.ContentHash(value), Data: value})
	}
	valueOf := long.ValueFinder()
	size := 0
	for _, hash := range hashes {
		if value, isKept := valueOf(hash); isKept && size < maxEvidence {
			s.byHash[history.ContentHash(value)] = value
			size += len(value)
		}
	}
}

// wrongValueHashes returns the first values that no client wrote, each followed by those that clients wrote under its key.
func wrongValueHashes(h *history.History, written map[string]bool) (hashes []string) {
	wrong := map[[2]string]bool{}
	visit := func(key, row string) {
		eachHash(row, func(hash string) {
			if written[hash] || len(wrong) >= metrics.MaxKeys || wrong[[2]string{key, hash}] {
				return
			}
			wrong[[2]string{key, hash}] = true
			hashes = append(hashes, hash)
			for i := range h.Operations {
				if op := &h.Operations[i]; op.Kind == history.Write && op.Key == key {
					eachHash(op.Hash, func(own string) { hashes = append(hashes, own) })
				}
			}
		})
	}
	for _, o := range h.Observations {
		for _, row := range o.Rows {
			visit(row.Key, row.Hash)
		}
	}
	for i := range h.Operations {
		visit(h.Operations[i].Key, h.Operations[i].Hash)
	}
	return hashes
}

// eachHash visits the hash of a single value, or those of the fields of a row.
func eachHash(row string, visit func(hash string)) {
	if row != "" && !strings.Contains(row, "=") {
		visit(row)
		return
	}
	for _, hash := range history.FieldHashes(row) {
		visit(hash)
	}
}
