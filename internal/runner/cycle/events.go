package cycle

import (
	"bytes"
	"context"
	"io"
	"regexp"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/internal/runner/schedule"
	"chaosctl/internal/sys/each"
	"chaosctl/internal/sys/wait"
)

// How often a waiting fault looks for its event.
const (
	localInterval  = 3 * time.Millisecond
	leaderInterval = 40 * time.Millisecond
	remoteInterval = 250 * time.Millisecond // for the logs of an existing service
)

// detector finds an event that has happened since its creation.
type detector struct {
	interval time.Duration
	find     func(ctx context.Context) (node int, found bool)
}

// await returns the node of the event, or false if ctx ends first.
func (d detector) await(ctx context.Context) (node int, found bool) {
	for !found && wait.Sleep(ctx, d.interval) {
		node, found = d.find(ctx)
	}
	return node, found
}

func (c *cycle) newDetector(ctx context.Context, w schedule.Wait) detector {
	nodes := c.nodes.Nodes()
	runs := each.Map(nodes, countRuns)
	hasHappened, interval := func(node int) bool { return countRuns(nodes[node]) > runs[node] }, localInterval
	switch w.Event {
	case schedule.OnLeader:
		former := c.askLeader(ctx)
		return detector{leaderInterval, func(ctx context.Context) (int, bool) {
			leader := c.askLeader(ctx)
			return leader, leader != cluster.AnyNode && (leader != former || hasHappened(leader))
		}}
	case schedule.OnLog:
		tails := each.Map(nodes, newLogTail)
		if hasHappened = func(node int) bool { return tails[node].matches(w.Pattern) }; c.attached != nil {
			interval = remoteInterval
		}
	}
	return detector{interval, func(context.Context) (int, bool) {
		for node := range nodes {
			if hasHappened(node) {
				return node, true
			}
		}
		return 0, false
	}}
}

// countRuns returns how often a node has been started.
func countRuns(n lab.Node) int {
	for {
		ended, isRunning := len(n.Exits()), n.Running()
		switch {
		case ended != len(n.Exits()):
		case isRunning:
			return ended + 1
		default:
			return ended
		}
	}
}

// logTail reads the new lines of a node. A log that cannot be read has none.
type logTail struct {
	node   lab.Node
	offset int64
}

func newLogTail(n lab.Node) *logTail {
	size, _ := logSize(n)
	return &logTail{n, size}
}

// maxTail bounds one reading, and so the length of a line.
const maxTail = 1 << 20

func (t *logTail) matches(pattern *regexp.Regexp) bool {
	log, err := openLogAt(t.node, t.offset)
	if err != nil {
		return false
	}
	defer log.Close()
	text, _ := io.ReadAll(io.LimitReader(log, maxTail))
	if end := bytes.LastIndexByte(text, '\n'); end >= 0 || len(text) < maxTail {
		text = text[:end+1]
	}
	t.offset += int64(len(text))
	for line := range bytes.Lines(text) {
		if pattern.Match(bytes.TrimRight(line, "\r\n")) {
			return true
		}
	}
	return false
}

func openLogAt(n lab.Node, offset int64) (io.ReadCloser, error) {
	log, err := n.Log()
	if err != nil {
		return nil, err
	}
	if file, ok := log.(io.Seeker); ok {
		_, err = file.Seek(offset, io.SeekStart)
	} else {
		_, err = io.CopyN(io.Discard, log, offset)
	}
	if err != nil {
		log.Close()
		return nil, err
	}
	return log, nil
}

func logSize(n lab.Node) (int64, error) {
	log, err := n.Log()
	if err != nil {
		return 0, err
	}
	defer log.Close()
	if file, ok := log.(io.Seeker); ok {
		return file.Seek(0, io.SeekEnd)
	}
	return io.Copy(io.Discard, log)
}
