package systemtest

import (
	"fmt"
	"sync"
	"syscall"
	"testing"

	"chaosctl/cluster"
)

// ReadsOneNode writes some rows, half of them twice, and expects that a node returns all of them while the others are stopped.
func ReadsOneNode(t *testing.T, system cluster.System, quorum, rows int) {
	t.Helper()
	c := start(t, system, quorum)
	keys := make([]string, rows)
	for i := range keys {
		keys[i] = fmt.Sprint("key-", i)
	}
	c.writeAll(t, keys)
	c.writeAll(t, keys[:rows/2])
	c.awaitRows(t, keys...)
	for _, other := range c.cluster.Nodes()[1:] {
		if err := other.Process().Signal(syscall.SIGSTOP); err != nil {
			t.Fatal(err)
		}
	}
	contents, err := system.ReadAll(t.Context(), c.configs[0], namespace)
	if err != nil || len(contents.Rows) != rows {
		t.Errorf("node 0 alone has %d of %d rows: %v", len(contents.Rows), rows, err)
	}
}

// writeAll writes in parallel, and repeats the writes that were not acknowledged.
func (c *runningCluster) writeAll(t *testing.T, keys []string) {
	t.Helper()
	const writers = 8
	leader, acknowledged := c.configs[max(0, c.leader(t))], make([]bool, len(keys))
	var group sync.WaitGroup
	for first := range writers {
		group.Go(func() {
			for i := first; i < len(keys); i += writers {
				w := cluster.Write{Namespace: namespace, Key: keys[i], Value: "value of " + keys[i]}
				acknowledged[i] = c.system.Write(t.Context(), leader, w).Outcome == cluster.Acknowledged
			}
		})
	}
	group.Wait()
	for i, key := range keys {
		if !acknowledged[i] {
			c.write(t, key)
		}
	}
}
