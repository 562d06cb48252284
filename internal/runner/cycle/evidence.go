package cycle

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/metrics/history"
)

// stopNodes kills the nodes and looks for damage in their stored data and for crashes in their logs.
func (c *cycle) stopNodes(ctx context.Context) error {
	c.deployment.assertions.Discard(ctx)
	for i, n := range c.nodes.Nodes() {
		if _, isRemote := n.(lab.Mirror); isRemote && c.allReady {
			_ = c.scanLog(i, n) // while its folder can still take a write; the scan below reports errors
		}
	}
	if inspector, ok := c.Server.(cluster.Inspector); ok && c.allReady {
		c.checkIntegrity(ctx, inspector)
	}
	if err := c.nodes.Close(ctx); err != nil || !c.allReady {
		return err
	}
	for i, n := range c.nodes.Nodes() {
		if err := c.scanLog(i, n); err != nil {
			return fmt.Errorf("read the log of %s: %w", c.label(i), err)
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
			c.hostFailed("cannot check the data of %s: %v", c.label(i), errs[i])
		case len(problems[i]) > 0:
			c.history.Integrity = append(c.history.Integrity, history.IntegrityCheck{Node: i, Detail: problems[i][0]})
		default:
			c.history.Integrity = append(c.history.Integrity, history.IntegrityCheck{Node: i, OK: true})
		}
	}
}

// maxCrashLines bounds the lines kept per node, kind and interval, so that lines which a fault excuses hide no others.
const maxCrashLines = 5

// scanLog reads the lines that were not scanned yet.
func (c *cycle) scanLog(node int, n lab.Node) error {
	mayGrow := n.Running()
	file, err := openLogAt(n, c.deployment.logs[node])
	if err != nil {
		return err
	}
	defer file.Close()
	found, saysDiskFull, scanner := map[history.CrashLine]int{}, false, system.NewLogScanner(c.Log)
	for lines := bufio.NewReader(file); ; {
		line, err := lines.ReadString('\n')
		if mayGrow && errors.Is(err, io.EOF) { // the line is incomplete
			return nil
		}
		c.deployment.logs[node] += int64(len(line))
		if c.Generated && line != "" {
			c.reachLine(line)
		}
		kind := scanner.Classify(line)
		if kind.IsCrash || kind.IsDamage {
			from, until := c.deployment.marks.bounds(node, c.deployment.logs[node], c.started, time.Now())
			crash := history.CrashLine{Node: node, Damage: kind.IsDamage, From: from.Sub(c.started)}
			if found[crash]++; found[crash] <= maxCrashLines {
				crash.Line, crash.Until = line, until.Sub(c.started)
				c.history.CrashLines = append(c.history.CrashLines, crash)
			}
		}
		if kind.IsDiskFull && !saysDiskFull {
			saysDiskFull = true
			if isDiskFull(c.WorkDir) || isDiskFull(n.Config().Dir) {
				c.hostFailed("the disk under %s is full", c.WorkDir)
			} else if isRemoteDiskFull(n) {
				c.hostFailed("the disk of the host of %s is full", c.label(node))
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

// isDiskFull tries a write, which also notices a quota. A log proves nothing: faults, peers and inotify cause the same message.
func isDiskFull(dir string) bool {
	file, err := os.CreateTemp(dir, "free-space")
	if err == nil {
		_, err = file.Write(make([]byte, minFreeBytes))
		err = errors.Join(err, file.Close(), os.Remove(file.Name()))
	}
	return errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT)
}

// isRemoteDiskFull is isDiskFull for a node that the lab has started on another host.
func isRemoteDiskFull(n lab.Node) bool {
	if _, isRemote := n.(lab.Mirror); !isRemote {
		return false
	}
	ctx, cancel := context.WithTimeout(context.Background(), cleanupTimeout/3)
	defer cancel()
	var output strings.Builder
	script := fmt.Sprintf("export LC_ALL=C; head -c %d /dev/zero >.free-space; rm -f .free-space", minFreeBytes)
	write := &exec.Cmd{Path: "/bin/sh", Args: []string{"sh", "-c", script}, Dir: n.Config().Dir, Stdout: io.Discard, Stderr: &output}
	return n.Run(ctx, write) == nil && system.LogPatterns{}.Classify(output.String()).IsDiskFull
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
