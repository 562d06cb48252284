// Package systemtest tests adapters with real servers.
package systemtest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"chaosctl/cluster"
)

const (
	nodes     = 3
	namespace = "test"
	timeout   = 60 * time.Second
	interval  = 20 * time.Millisecond
)

// loopback runs each node at its own address of the loopback interface.
type loopback struct{ network string }

func (loopback) Start(_ context.Context, _ int, cmd *exec.Cmd) error { return cmd.Start() }
func (l loopback) Address(node int) string                           { return l.network + strconv.Itoa(node+1) }

type runningCluster struct {
	system      cluster.System
	cluster     *cluster.Cluster
	configs     []cluster.NodeConfig
	lastChange  func(cluster.NodeConfig) cluster.WriteResult
	changedAt   int         // the node that acknowledged lastChange
	mayHaveLost func() bool // reports whether the system is allowed to have lost lastChange
}

// Replicates starts a cluster, writes to it, kills its leader, and expects that the others go on and the killed node catches up.
func Replicates(t *testing.T, system cluster.System, quorum int) {
	t.Helper()
	replicates(t, start(t, system, quorum))
}

// ReplicatesAsynchronously is Replicates for a system that loses acknowledged changes if another node becomes the leader too early.
// On a busy machine, that can happen without a fault. Lost changes are made again.
func ReplicatesAsynchronously(t *testing.T, system cluster.System, quorum int) {
	t.Helper()
	c := start(t, system, quorum)
	c.mayHaveLost = func() bool { return true }
	replicates(t, c)
}

// ReplicatesBetweenFailovers is Replicates for a system that waits for a quorum, but may elect a leader outside it. A busy machine
// causes such failovers without a fault. A change is made again only if the node that acknowledged it is no longer the leader.
func ReplicatesBetweenFailovers(t *testing.T, system cluster.System, quorum int) {
	t.Helper()
	c := start(t, system, quorum)
	c.mayHaveLost = func() bool { return c.leader(t) != c.changedAt }
	replicates(t, c)
}

func replicates(t *testing.T, c *runningCluster) {
	t.Helper()
	first := c.write(t, "first")
	c.awaitRows(t, "first")
	leader := max(0, c.leader(t))
	if err := c.cluster.Nodes()[leader].Kill(t.Context()); err != nil {
		t.Fatal(err)
	}
	c.write(t, "second")
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	if err := c.cluster.Nodes()[leader].Start(ctx); err != nil {
		t.Fatal(err)
	}
	c.awaitRows(t, "first", "second")
	c.change(t, "delete", func(n cluster.NodeConfig) cluster.WriteResult {
		return c.system.Delete(t.Context(), n, cluster.Deletion{ID: first.ID})
	})
	c.awaitRows(t, "second")
}

func start(t *testing.T, system cluster.System, quorum int) *runningCluster {
	t.Helper()
	runtime := loopback{fmt.Sprintf("127.%d.%d.", 1+rand.IntN(250), rand.IntN(250))}
	dir, err := os.MkdirTemp("", "system")
	if err != nil {
		t.Fatal(err)
	}
	c := &runningCluster{system: system, mayHaveLost: func() bool { return false }}
	for i := range nodes {
		c.configs = append(c.configs, cluster.NodeConfig{Index: i, Dir: filepath.Join(dir, strconv.Itoa(i)), Quorum: quorum, QuorumTimeout: 5 * time.Second})
	}
	for i := range c.configs {
		for node := range nodes {
			c.configs[i].Addresses = append(c.configs[i].Addresses, runtime.Address(node))
		}
	}
	if c.cluster, err = cluster.New(system, runtime, c.configs, cluster.Options{LogDir: filepath.Join(dir, "logs")}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.cluster.Close(context.Background()); err != nil {
			t.Error(err)
		}
		if t.Failed() {
			c.printLogs(t)
		}
		if s, ok := system.(interface{ CloseIdle() }); ok {
			s.CloseIdle()
		}
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	if err := c.cluster.Start(ctx); err != nil {
		t.Fatal(err)
	}
	return c
}

func (c *runningCluster) printLogs(t *testing.T) {
	t.Helper()
	for i, n := range c.cluster.Nodes() {
		log, _ := os.ReadFile(n.LogFile()) // a node that never started has none
		t.Logf("log of node %d:\n%s", i, log)
	}
}

// await repeats a check until it returns "".
func await(t *testing.T, what string, check func() (problem string)) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		problem := check()
		if problem == "" {
			return
		}
		select {
		case <-ctx.Done():
			t.Fatalf("%s: %s", what, problem)
		case <-ticker.C:
		}
	}
}

func (c *runningCluster) leader(t *testing.T) (leader int) {
	t.Helper()
	await(t, "leader", func() string {
		var err error
		if leader, err = c.system.Leader(t.Context(), c.configs); err != nil {
			return err.Error()
		}
		return ""
	})
	return leader
}

// change repeats a change, on one node after the other, until it is acknowledged. A deletion may instead find that an earlier
// attempt with an unknown outcome has worked.
func (c *runningCluster) change(t *testing.T, what string, do func(cluster.NodeConfig) cluster.WriteResult) (r cluster.WriteResult) {
	t.Helper()
	c.lastChange = do
	next := 0
	mayHaveWorked := false
	await(t, what, func() string {
		c.changedAt = next % nodes
		next++
		r = do(c.configs[c.changedAt])
		if r.Outcome == cluster.Acknowledged || r.NotFound && mayHaveWorked {
			return ""
		}
		mayHaveWorked = mayHaveWorked || r.Outcome != cluster.Refused
		return fmt.Sprintf("%+v", r)
	})
	return r
}

func (c *runningCluster) write(t *testing.T, key string) cluster.WriteResult {
	t.Helper()
	return c.change(t, "write "+key, func(n cluster.NodeConfig) cluster.WriteResult {
		return c.system.Write(t.Context(), n, cluster.Write{Namespace: namespace, Key: key, Value: "value of " + key})
	})
}

// lossTimeout is how long a change may take to reach a node before it counts as lost.
const lossTimeout = 5 * time.Second

// awaitRows waits until every node has exactly these keys.
func (c *runningCluster) awaitRows(t *testing.T, keys ...string) {
	t.Helper()
	changed := time.Now()
	mayBeLost := false
	for _, n := range c.configs {
		await(t, fmt.Sprintf("rows of node %d", n.Index), func() string {
			mayBeLost = mayBeLost || c.mayHaveLost()
			if mayBeLost && time.Since(changed) > lossTimeout {
				for _, n := range c.configs {
					c.lastChange(n) // the rows show whether it worked
				}
				changed = time.Now()
			}
			contents, err := c.system.ReadAll(t.Context(), n, namespace)
			if err != nil {
				return err.Error()
			}
			values := map[string]string{}
			for _, row := range contents.Rows {
				values[row.Key] = row.Value
			}
			for _, key := range keys {
				if values[key] != "value of "+key || len(values) != len(keys) {
					return fmt.Sprintf("got %v, want %v", values, keys)
				}
			}
			return ""
		})
	}
}
