package checksystem

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/internal/files/private"
	"chaosctl/metrics/history"
)

// maxLine bounds a line of a log. After a longer one, the rest is not read.
const maxLine = 1 << 20

// checkLogs reads the logs, if they are kept.
func (c *testCluster) checkLogs() error {
	if c.LogDir == "" {
		return nil
	}
	for _, n := range c.nodes.Nodes() {
		if err := c.checkLog(n); err != nil {
			return err
		}
	}
	return nil
}

// logFiles returns the paths of the kept logs. Other files in their folder belong to the user.
func (t Task) logFiles() []string {
	if t.LogDir == "" {
		return nil
	}
	paths := []string{filepath.Join(t.LogDir, "client.log")}
	for node := range t.Nodes {
		paths = append(paths, filepath.Join(t.LogDir, history.NodeName(node)+".log"))
	}
	return paths
}

// removeLogs removes those of an earlier check, which may have had another description. Clients and cycles append to their logs.
func (t Task) removeLogs() (err error) {
	for _, path := range t.logFiles() {
		if problem := os.Remove(path); !errors.Is(problem, fs.ErrNotExist) {
			err = errors.Join(err, problem)
		}
	}
	return err
}

// redactLogs runs in the child and in its parent, because either may be killed.
func (t Task) redactLogs() (err error) {
	redactor := cmp.Or(t.redactor, t.campaign().Redactor())
	for _, path := range t.logFiles() {
		if problem := redactor.Log(path, path); !errors.Is(problem, fs.ErrNotExist) {
			err = errors.Join(err, problem)
		}
	}
	return err
}

// checkLog finds patterns that match the lines of a healthy node. They would spoil every cycle.
func (c *testCluster) checkLog(n lab.Node) error {
	log, err := n.Log()
	if err != nil {
		return err
	}
	defer log.Close()
	lines := bufio.NewScanner(log)
	lines.Buffer(nil, maxLine)
	for lines.Scan() {
		if l := c.service.Log.Classify(lines.Text()); l.IsCrash || l.IsDamage || l.IsDiskFull {
			return fmt.Errorf("campaigns take this line of %s for a crash, damaged data or a full disk: %.200q", c.roles.Label(n.Config().Index), lines.Text())
		}
	}
	return nil
}

// Bounds of the logs of a failed step.
const (
	shownLines  = 5 // of each node
	shownLength = 300
)

// lastLines returns the end of the logs of the cluster of the diagnoses. An existing service has its own. If no step follows, it
// ends the nodes, so that their last output has arrived.
func (c *testCluster) lastLines(ctx context.Context, isLast bool) string {
	if c.attached != nil {
		return ""
	}
	if isLast {
		_ = c.nodes.Close(ctx) // withNodes gets that error again
	}
	return c.endsOfLogs(func(node int) (io.ReadCloser, error) { return c.nodes.Nodes()[node].Log() })
}

func (c *testCluster) endsOfLogs(open func(node int) (io.ReadCloser, error)) string {
	var lines []string
	for node := range c.Nodes {
		log, err := open(node)
		if err != nil { // it has not started
			continue
		}
		tail := cluster.NewTail(shownLines)
		_, _ = io.Copy(tail, log) // a part is better than none
		_ = log.Close()
		for _, line := range tail.Lines() {
			lines = append(lines, fmt.Sprintf("%s: %.*s", c.roles.Label(node), shownLength, c.redactor.Text(line)))
		}
	}
	return strings.Join(lines, "\n")
}

// takeLogs returns the end of the logs that a failed cycle has left in a folder. It adds them to the kept ones.
func (c *testCluster) takeLogs(dir string) string {
	for _, kept := range c.logFiles() {
		_ = appendFile(kept, filepath.Join(dir, filepath.Base(kept))) // the step still shows their end
	}
	return c.endsOfLogs(func(node int) (io.ReadCloser, error) {
		return os.Open(filepath.Join(dir, history.NodeName(node)+".log"))
	})
}

func appendFile(to, from string) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := private.OpenFile(to, os.O_WRONLY|os.O_APPEND|syscall.O_NOFOLLOW)
	if err != nil {
		return err
	}
	_, err = io.Copy(target, source)
	return errors.Join(err, target.Close())
}
