package cluster

import (
	"context"
	"errors"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"chaosctl/internal/sys/lifecycle"
	"chaosctl/internal/sys/wait"
)

// Dependent is a Server with nodes that cannot start without others.
type Dependent interface {
	// DependsOn returns the nodes that must be ready and set up before a node starts. They must not form a cycle.
	DependsOn(node int) []int
}

// Dependencies returns the nodes that a node needs in order to start. Only a Dependent has any.
func Dependencies(s Server, node int) []int {
	if d, ok := s.(Dependent); ok {
		return d.DependsOn(node)
	}
	return nil
}

// startInOrder starts each node after its dependencies. A node of a new cluster is set up when another one needs it, or else at the end.
func (c *Cluster) startInOrder(ctx context.Context) error {
	isNew := c.nodes[0].runs.Newest() == nil
	if hooks, ok := c.nodes[0].system.(lifecycle.Hooks[NodeConfig, RunFunc]); ok && isNew {
		hooks.BeginCluster()
	}
	starts := make([]nodeStart, len(c.nodes))
	for i, n := range c.nodes {
		starts[i] = nodeStart{node: n, ended: make(chan struct{}), needsSetup: isNew}
	}
	group, limited := errgroup.WithContext(ctx)
	for i := range starts {
		group.Go(func() error { return starts[i].run(limited, starts) })
	}
	err := group.Wait()
	for i := 0; i < len(starts) && err == nil; i++ {
		err = starts[i].setup(ctx)
	}
	for _, n := range c.nodes {
		if err == nil && n.reliesOnRestart() && !n.Running() { // without a port, it was ready before it missed the others
			err = n.startPatiently(ctx)
		}
	}
	return err
}

// nodeStart is the part of one node in the start of a cluster.
type nodeStart struct {
	node       *Node
	ended      chan struct{}
	isReady    bool // valid once ended is closed
	needsSetup bool
	setupOnce  sync.Once
	setupErr   error
}

func (s *nodeStart) run(ctx context.Context, all []nodeStart) error {
	defer close(s.ended)
	needed := Dependencies(s.node.system, s.node.config.Index)
	for _, other := range needed {
		if <-all[other].ended; !all[other].isReady {
			return nil // the error of that node says more
		}
	}
	for _, other := range needed {
		if err := all[other].setup(ctx); err != nil {
			return err
		}
	}
	err := s.node.startPatiently(ctx)
	s.isReady = err == nil
	return err
}

func (s *nodeStart) setup(ctx context.Context) error {
	if s.needsSetup {
		s.setupOnce.Do(func() { s.setupErr = s.node.setup(ctx) })
	}
	return s.setupErr
}

// restarter is a Server with nodes that exit until the nodes that they need are ready.
type restarter interface{ ReliesOnRestart(node int) bool }

func (n *Node) reliesOnRestart() bool {
	r, ok := n.system.(restarter)
	return ok && r.ReliesOnRestart(n.config.Index)
}

// startPatiently repeats the start of a node that relies on restarts, with a backoff, until ctx ends.
func (n *Node) startPatiently(ctx context.Context) error {
	for backoff := 100 * time.Millisecond; ; backoff = min(2*backoff, 2*time.Second) {
		err := n.Start(ctx)
		_, hasExited := errors.AsType[*ExitedError](err)
		isPermanent := errors.Is(err, errNeedsRoot) || n.Process().lacksContainer()
		if !hasExited || isPermanent || !n.reliesOnRestart() || !wait.Sleep(ctx, backoff) {
			return err
		}
	}
}
