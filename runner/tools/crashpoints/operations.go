package crashpoints

import (
	"regexp"
	"slices"
	"sync"
	"time"
)

// Operation is an operation on files with similar names, or an action of the system.
type Operation struct {
	Kind   string `json:"operation"` // create, rename, unlink, truncate or action
	Name   string `json:"name"`      // of the action, or of the files with * for numbers
	Count  int    `json:"count"`
	IsRare bool   `json:"rare"`
}

// timedOperation has the first occurrences of an operation.
type timedOperation struct {
	Operation
	Times []interval
}

type interval struct{ From, To time.Duration }

const (
	maxOperations  = 200 // with different names; further files share the name *
	maxOccurrences = 4   // with a time, per operation
	rareRatio      = 10  // a rare operation happens at most once in this many writes
)

const actionKind = "action"

// variablePart matches counters, times, hashes and the usual temporary names.
var variablePart = regexp.MustCompile(`[0-9a-fA-F]{6,}|[0-9]+|\btmp\w{6,}`)

// operationLog is safe for concurrent use.
type operationLog struct {
	mu   sync.Mutex
	seen []timedOperation // in the order of their first occurrence
}

func (l *operationLog) note(kind, name string, when interval) {
	if kind != actionKind {
		name = variablePart.ReplaceAllString(name, "*")
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	matches := func(o timedOperation) bool { return o.Kind == kind && o.Name == name }
	if len(l.seen) >= maxOperations && !slices.ContainsFunc(l.seen, matches) {
		name = "*"
	}
	i := slices.IndexFunc(l.seen, matches)
	if i < 0 {
		i, l.seen = len(l.seen), append(l.seen, timedOperation{Operation: Operation{Kind: kind, Name: name}})
	}
	o := &l.seen[i]
	if o.Count++; len(o.Times) == 0 || len(o.Times) < maxOccurrences && when.From > o.Times[len(o.Times)-1].To {
		o.Times = append(o.Times, when)
	}
}

// after returns the operations so far, given the number of writes.
func (l *operationLog) after(writes int) []timedOperation {
	l.mu.Lock()
	defer l.mu.Unlock()
	seen := slices.Clone(l.seen)
	for i := range seen {
		seen[i].IsRare = seen[i].Count <= max(1, writes/rareRatio)
	}
	return seen
}
