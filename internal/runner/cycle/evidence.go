package cycle

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/metrics/history"
)

// stopNodes kills the nodes and looks for damage in their stored data and for crashes in their logs.
func (c *cycle) stopNodes(ctx context.Context) error {
	if inspector, ok := c.Server.(cluster.Inspector); ok && c.allReady {
		c.checkIntegrity(ctx, inspector)
	}
	if err := c.nodes.Close(ctx); err != nil || !c.allReady {
		return err
	}
	for i, n := range c.nodes.Nodes() {
		if err := c.scanLog(i, n); err != nil {
			return fmt.Errorf("read the log of node %d: %w", i, err)
		}
	}
	return nil
}

// checkIntegrity kills every node and checks its stored data as soon as it has ended, in parallel. Data of an unknown kind is not
// checked; data that the host cannot read says nothing about the system.
func (c *cycle) checkIntegrity(ctx context.Context, inspector cluster.Inspector) {
	nodes := c.nodes.Nodes()
	problems, errs := make([][]string, len(nodes)), make([]error, len(nodes))
	var checks sync.WaitGroup
	for i, n := range nodes {
		checks.Go(func() {
			if errs[i] = n.Kill(ctx); errs[i] == nil {
				errs[i] = fetchFiles(context.WithoutCancel(ctx), n)
			}
			if errs[i] == nil {
				problems[i], errs[i] = inspector.Integrity(context.WithoutCancel(ctx), n.Config()) // a large database takes long
			}
		})
	}
	checks.Wait()
	for i := range nodes {
		switch {
		case errors.Is(errs[i], cluster.ErrUnknownStore):
		case errs[i] != nil && slices.Contains(c.history.CorruptedNodes(), i): // damage can cause any error
		case errs[i] != nil:
			c.hostFailed("cannot check the data of node %d: %v", i, errs[i])
		case len(problems[i]) > 0:
			c.history.Integrity = append(c.history.Integrity, history.IntegrityCheck{Node: i, Detail: problems[i][0]})
		default:
			c.history.Integrity = append(c.history.Integrity, history.IntegrityCheck{Node: i, OK: true})
		}
	}
}

// maxCrashLines bounds the lines kept per node.
const maxCrashLines = 5

// scanLog reads the lines that were not scanned yet.
func (c *cycle) scanLog(node int, n lab.Node) error {
	mayGrow := n.Running()
	file, err := n.Log()
	if err != nil {
		return err
	}
	defer file.Close()
	if _, err := io.CopyN(io.Discard, file, c.deployment.logs[node]); err != nil {
		return err
	}
	found, saysDiskFull, scanner := 0, false, system.NewLogScanner(c.Log)
	for lines := bufio.NewReader(file); ; {
		line, err := lines.ReadString('\n')
		if mayGrow && errors.Is(err, io.EOF) { // the line is incomplete
			return nil
		}
		c.deployment.logs[node] += int64(len(line))
		kind := scanner.Classify(line)
		if (kind.IsCrash || kind.IsDamage) && found < maxCrashLines {
			found++
			c.history.CrashLines = append(c.history.CrashLines, history.CrashLine{Node: node, Line: line, Damage: kind.IsDamage})
		}
		if kind.IsDiskFull && !saysDiskFull {
			saysDiskFull = true
			if isHostDiskFull(c.history.FaultWindows, c.WorkDir) {
				c.hostFailed("the disk under %s is full", c.WorkDir)
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// isHostDiskFull judges a log that reports a full disk. Nodes pass on the errors of their peers, so after an injected error the
// text proves nothing in any log. A write decides then, which also notices a quota.
func isHostDiskFull(windows []history.FaultWindow, dir string) bool {
	if !slices.ContainsFunc(windows, func(w history.FaultWindow) bool { return w.DiskFailed }) {
		return true
	}
	file, err := os.CreateTemp(dir, "free-space")
	if err == nil {
		_, err = file.Write(make([]byte, minFreeBytes))
		err = errors.Join(err, file.Close(), os.Remove(file.Name()))
	}
	return errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT)
}

// minFreeBytes is the free space below which a disk counts as full: a server can no longer write a
// checkpoint.
const minFreeBytes = 1 << 20

// checkDisk records a full disk. Findings of such a cycle say nothing about the system.
func (c *cycle) checkDisk() {
	var stat unix.Statfs_t
	if err := unix.Statfs(c.WorkDir, &stat); err != nil {
		return
	}
	noInodes := stat.Files > 0 && stat.Ffree == 0
	if noInodes || stat.Bavail*uint64(stat.Bsize) < minFreeBytes {
		c.hostFailed("the disk under %s is full", c.WorkDir)
	}
}

// hostFailed records a problem of the host, once.
func (c *cycle) hostFailed(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(c.history.HostErrors, text) {
		c.history.HostErrors = append(c.history.HostErrors, text)
	}
}
