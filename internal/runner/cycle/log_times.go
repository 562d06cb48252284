package cycle

import (
	"os/exec"
	"sync"
	"time"

	"chaosctl/cluster/lab"
)

// maxMarkedLog is the size up to which the offsets of a log stay valid. A longer one may lose its middle.
const maxMarkedLog = 2 * maxReusedLog

// logMarks records the sizes of logs over time, which bound when a line was written. It is safe for concurrent use.
type logMarks struct {
	mu    sync.Mutex
	marks []logMark // in the order of time
}

type logMark struct {
	node          int
	size          int64
	before, after time.Time // the measurement
}

// add measures a log. If it cannot, the bounds of its lines are wider.
func (m *logMarks) add(node int, n lab.Node) {
	mark := logMark{node: node, before: time.Now()}
	var err error
	mark.size, err = logSize(n)
	m.mu.Lock()
	defer m.mu.Unlock()
	if mark.after = time.Now(); err == nil {
		m.marks = append(m.marks, mark)
	}
}

// bounds narrows an interval in which a node wrote the byte before an offset.
func (m *logMarks) bounds(node int, offset int64, from, until time.Time) (time.Time, time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, mark := range m.marks {
		switch {
		case mark.node != node || mark.before.Before(from) || min(mark.size, offset) > maxMarkedLog:
		case mark.size < offset:
			from = mark.before
		default:
			return from, mark.after
		}
	}
	return from, until
}

// markLogs measures all logs, except those of an existing service: each would take a remote command.
func (c *cycle) markLogs() {
	if c.allReady && c.attached == nil {
		for i, n := range c.nodes.Nodes() {
			c.deployment.marks.add(i, n)
		}
	}
}

// markStarts measures the log of a node at each restart, also by a fault, so that no interval spans two of its runs.
func (c *cycle) markStarts() {
	marks := &c.deployment.marks
	for i, n := range c.nodes.Nodes() {
		n.WrapCommand(func(*exec.Cmd) error {
			marks.add(i, n)
			return nil
		})
	}
}
