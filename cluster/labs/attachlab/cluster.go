package attachlab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/joined"
)

const (
	findInterval = 100 * time.Millisecond
	// restoreTimeout is how long Close waits until a node that it has started is ready, or has ended again.
	restoreTimeout = 10 * time.Second
)

// attachedCluster implements lab.Cluster.
type attachedCluster struct {
	lab    *attachedLab
	nodes  []*node
	logDir string
	holder string // of the nodes
	// isDisturbed is set once a fault has acted. A node that ends before that was stopped by its owner, and stays so.
	isDisturbed atomic.Bool

	watching     context.Context //nolint:containedctx // it is the lifetime of the cluster, and ends with Close
	stopWatching context.CancelFunc
	watchers     sync.WaitGroup

	closeOnce sync.Once
	closeErr  error
}

func (c *attachedCluster) Nodes() []lab.Node {
	return each.Map(c.nodes, func(n *node) lab.Node {
		if n.Pod != nil {
			return podNode{n}
		}
		return n
	})
}

// Start implements lab.Cluster. It starts nothing, and waits until it has found the processes of every node.
func (c *attachedCluster) Start(ctx context.Context) error {
	for _, n := range c.nodes { // in order, so that one of two runs gets all
		if err := n.agent().Claim(ctx, n.Address, c.holder); err != nil {
			for _, other := range c.nodes {
				other.missing = err
			}
			return nodeError(n, err)
		}
	}
	_ = joined.Each(c.nodes, func(_ int, n *node) error {
		n.missing = cluster.Await(ctx, findInterval, func(context.Context) error { return n.observe(context.WithoutCancel(ctx)) })
		if n.missing == nil {
			n.missing = cmp.Or(n.claimPorts(context.WithoutCancel(ctx), c.holder), n.log.begin(context.WithoutCancel(ctx), n))
			c.watchers.Go(func() { n.follow(c.watching) })
		}
		return nil
	})
	var first error
	for i, n := range c.nodes {
		for _, other := range c.nodes[:i] {
			if n.missing == nil && other.missing == nil && n.agent() == other.agent() &&
				slices.ContainsFunc(n.Newest().known(), func(id agent.ProcessID) bool { return slices.Contains(other.Newest().known(), id) }) {
				n.missing = fmt.Errorf("it shares a process with node %d: make pid_file, unit or pids find only its own", other.config.Index)
			}
		}
		first = cmp.Or(first, nodeError(n, n.missing))
	}
	return first
}

// Close implements lab.Cluster. It leaves every node running, or returns an error: a *fault.UnhealedError if one does not start.
func (c *attachedCluster) Close(ctx context.Context) error {
	c.closeOnce.Do(func() {
		ctx := context.WithoutCancel(ctx)
		if c.isDisturbed.Load() {
			c.closeErr = joined.Each(c.nodes, func(_ int, n *node) error { return n.restore(ctx) })
		}
		c.stopWatching()
		c.watchers.Wait()
		c.closeErr = errors.Join(c.closeErr, joined.Each(c.nodes, func(_ int, n *node) error { return n.log.end(ctx, n, c.logDir) }))
	})
	return c.closeErr
}

// restore continues a node if it is frozen, and starts it if it has ended or was told to.
func (n *node) restore(ctx context.Context) error {
	p := n.Newest()
	if p == nil {
		return nil
	}
	if err := cmp.Or(p.thaw(), p.poll(ctx)); err != nil && p.agent.Err() == nil { // a lost host heals itself
		return nodeError(n, fmt.Errorf("it may be frozen or down until its agent ends: %w", err))
	}
	if n.Running() && p.sent.Load() == 0 {
		return nil
	}
	if n.Pod != nil { // the kubelet keeps trying to start it, and the health probe says if that fails
		_ = podNode{n}.AwaitLaunch(ctx) // the lab reports the error
		return nil
	}
	ready, cancel := context.WithTimeout(ctx, restoreTimeout)
	defer cancel()
	err := n.start(ready)
	switch {
	case err == nil, n.Newest() != p && n.Running(): // if it does not become ready, the health probe says so
		return nil
	case n.agent().Err() != nil: // its host starts it
		return n.agent().Err()
	}
	return &fault.UnhealedError{
		Fault: "stop", Nodes: []int{n.config.Index}, Err: err,
		Remedy: fmt.Sprintf("start it on %s yourself, or correct the cause and run %s; its command is %q", n.agent().Name, n.agent().HealCommand(), n.Node.Start),
	}
}
