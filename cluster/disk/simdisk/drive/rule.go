package drive

import (
	"sync"
	"syscall"
	"time"
)

// Operation is a kind of request to a drive.
type Operation int

// The operations. Reads and writes count only if they concern the data of files.
const (
	Read Operation = iota
	Write
	Sync // the flushes of one fsync
)

// Rule says which requests fail or wait.
type Rule struct {
	Operation Operation
	First     int // the first request that is affected, from 1
	Count     int // how many are; 0 for all
	Errno     syscall.Errno
	Delay     time.Duration
}

// noBlock stands for a flush in Hits.
const noBlock = -1

// maxHitBlocks bounds Hits.Blocks.
const maxHitBlocks = 4096

// Hits counts the requests of a rule.
type Hits struct {
	Seen, Affected int
	Blocks         []int64     // of each affected request, the first one
	Times          []time.Time // of those requests
}

type activeRule struct {
	Rule
	ended chan struct{}
	end   func()

	mu   sync.Mutex
	hits Hits
}

func newActiveRule(r Rule) *activeRule {
	ended := make(chan struct{})
	return &activeRule{Rule: r, ended: ended, end: sync.OnceFunc(func() { close(ended) })}
}

// affects counts a request.
func (r *activeRule) affects(op Operation, blocks []int64) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	select {
	case <-r.ended:
		return false
	default:
	}
	if op != r.Operation {
		return false
	}
	h := &r.hits
	if h.Seen++; h.Seen < r.First || r.Count > 0 && h.Seen >= r.First+r.Count {
		return false
	}
	if h.Affected++; len(h.Blocks) < maxHitBlocks {
		h.Blocks = append(h.Blocks, blocks[0])
		h.Times = append(h.Times, time.Now())
	}
	return true
}

func (r *activeRule) remove() Hits {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.end()
	return r.hits
}
