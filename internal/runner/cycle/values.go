package cycle

import (
	"maps"
	"slices"
	"sync"

	"chaosctl/internal/sys/each"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
)

// Limits of the values in a history, in bytes. The values of the built-in workloads lie between the first two.
const (
	maxShortValue = 64
	maxValue      = 1 << 10
	maxAllValues  = 8 << 20
)

// valueStore keeps the values that clients wrote and read. It is safe for concurrent use.
type valueStore struct {
	longest int

	mu     sync.Mutex // guards the fields below
	size   int
	byHash map[string]string
}

// newValueStore keeps long values only for the checkers of users, because they double the size of a history.
func (r *Runner) newValueStore() *valueStore {
	s := &valueStore{longest: maxShortValue, byHash: map[string]string{}}
	if len(check.Names(r.Checkers, r.Workload.Family)) > len(check.Names(check.All(), r.Workload.Family)) {
		s.longest = maxValue
	}
	return s
}

func (s *valueStore) keep(value string) {
	if len(value) > s.longest {
		return
	}
	hash := history.ContentHash(value)
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, isKnown := s.byHash[hash]; !isKnown && s.size < maxAllValues {
		s.byHash[hash], s.size = value, s.size+len(hash)+len(value)
	}
}

// all ends the keeping: later cycles on the same cluster read these rows again.
func (s *valueStore) all() []history.Value {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.size = maxAllValues; len(s.byHash) == 0 {
		return nil
	}
	return each.Map(slices.Sorted(maps.Keys(s.byHash)), func(hash string) history.Value { return history.Value{Hash: hash, Data: s.byHash[hash]} })
}
