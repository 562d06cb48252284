package nodelog

import (
	"sync"
	"time"

	"chaosctl/cluster/lab"
)

// MaxStableSize is the size up to which the offsets of a log stay valid. A longer one may lose its middle.
const MaxStableSize = 16 << 20

// Marks records the sizes of logs over time, which bound when a line was written. It is safe for concurrent use.
type Marks struct {
	mu    sync.Mutex
	marks []logMark // in the order of time
}

type logMark struct {
	node          int
	size          int64
	before, after time.Time // the measurement
	isStart       bool
}

// Add measures a log. If it cannot, the bounds of its lines are wider.
func (m *Marks) Add(node int, n lab.Node) { m.add(logMark{node: node}, n) }

// AddStart is Add just before a node starts.
func (m *Marks) AddStart(node int, n lab.Node) { m.add(logMark{node: node, isStart: true}, n) }

func (m *Marks) add(mark logMark, n lab.Node) {
	mark.before = time.Now()
	var err error
	mark.size, err = Size(n)
	m.mu.Lock()
	defer m.mu.Unlock()
	mark.after = time.Now()
	if err == nil {
		m.marks = append(m.marks, mark)
	}
}

// Bounds narrows an interval in which a node wrote the byte before an offset.
func (m *Marks) Bounds(node int, offset int64, from, until time.Time) (time.Time, time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, mark := range m.marks {
		switch {
		case mark.node != node || mark.before.Before(from) || min(mark.size, offset) > MaxStableSize:
		case mark.size < offset:
			from = mark.before
		default:
			return from, mark.after
		}
	}
	return from, until
}

// Run narrows a range of offsets to the output of the process that ran at a time.
func (m *Marks) Run(node int, at time.Time, begin, end int64) (int64, int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, mark := range m.marks {
		switch {
		case mark.node != node || !mark.isStart || mark.size > MaxStableSize:
		case mark.before.After(at):
			return begin, min(end, mark.size)
		default:
			begin = max(begin, mark.size)
		}
	}
	return begin, end
}
