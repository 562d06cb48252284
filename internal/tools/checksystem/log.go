package checksystem

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"chaosctl/cluster/lab"
	"chaosctl/internal/sys/privatetmp"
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
	dir := privatetmp.OnHost(t.LogDir)
	paths := []string{filepath.Join(dir, "client.log")}
	for node := range t.Nodes {
		paths = append(paths, filepath.Join(dir, history.NodeName(node)+".log"))
	}
	return paths
}

// redactLogs runs in the child and in its parent, because either may be killed.
func (t Task) redactLogs() (err error) {
	redactor := cmp.Or(t.redactor, t.Secrets.Redactor())
	for _, path := range t.logFiles() {
		if problem := redactor.File(path); !errors.Is(problem, fs.ErrNotExist) {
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
		if l := c.log.Classify(lines.Text()); l.IsCrash || l.IsDamage || l.IsDiskFull {
			return fmt.Errorf("campaigns take this line of %s for a crash, damaged data or a full disk: %.200q", c.roles.Label(n.Config().Index), lines.Text())
		}
	}
	return nil
}
