// Package callhook is the one hook on the calls of a node, for the profile and for faults. It uses the node's seccomp filter, which stops
// only the wanted calls, and only once. It falls back to ptrace for functions, and for a run without a suitable filter: on Linux before
// 5.19, or where a filter would break sudo.
package callhook

import (
	"context"
	"os/exec"
	"sync"
	"sync/atomic"

	"chaosctl/cluster/hook/diskcalls"
)

// Key finds the Cluster among the values that the faults of a cluster share.
type Key struct{}

// Cluster holds the hooks of the nodes of one cluster. It is safe for concurrent use.
type Cluster struct {
	Control Control         // set it before the first call of Node
	Guard   diskcalls.Guard // likewise; may be nil
	// Disk is history.ModelDisk or history.DriveDisk if power cuts must use that one, wherever the host has it.
	Disk string

	mu    sync.Mutex // guards nodes
	nodes map[int]*Node
}

// Builder returns a function that makes a Cluster. The function cleanup adds a step that runs once all nodes have ended.
func Builder(cleanup func(step func(context.Context) error)) func() (*Cluster, error) {
	return func() (*Cluster, error) {
		c := &Cluster{nodes: map[int]*Node{}}
		cleanup(c.close)
		return c, nil
	}
}

func (c *Cluster) close(context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, n := range c.nodes {
		n.Close()
	}
	return nil
}

// Node is the hook of one node.
type Node struct {
	*diskcalls.Filter

	avoidsTracer bool
	allowsRing   bool
	holds        atomic.Int32 // of threads in the filter
	endedTraced  atomic.Bool  // a traced run has ended, or has not started, without a hit
}

// Node returns the hook of a node. The first call wraps its commands.
func (c *Cluster) Node(number int, dir string, wrapCommand func(change func(*exec.Cmd) error)) *Node {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := c.nodes[number]
	if n == nil {
		n = &Node{Filter: diskcalls.New(dir, c.Control.Filter), avoidsTracer: c.Control.AvoidsTracer, allowsRing: c.Control.AllowsRing}
		n.Guard = c.Guard
		c.nodes[number] = n
		wrapCommand(n.Wrap)
	}
	return n
}

// IsHolding reports whether a thread of a node waits in its filter at a hit.
func (c *Cluster) IsHolding(number int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.nodes[number] != nil && c.nodes[number].holds.Load() > 0
}

// FollowAll is Follow for a follower that must see every change of a file. It refuses io_uring, unless the control allows that.
func (n *Node) FollowAll(f diskcalls.Follower) bool {
	if !n.allowsRing {
		n.RefuseRing()
	}
	return n.Follow(f)
}
