package cluster

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"chaosctl/cluster/process/lifecycle"
	"chaosctl/internal/stdlib/wait"
)

// headStart bounds the wait for the events that a unit only prefers. Docker starts containers more slowly, and files rely on that.
const headStart = 2 * time.Second

// startGraph starts the nodes and jobs of a cluster, each after the events that it needs.
type startGraph struct {
	starts   []*unitStart
	isNew    bool
	stranded atomic.Pointer[error] // the failure of a unit whose second start never came
}

// unitStart is the part of one node or job in the start of a cluster.
type unitStart struct {
	node     *Node
	ready    chan struct{}
	wasEarly bool // it has started before the events that it prefers

	setupOnce sync.Once
	setupErr  error
}

// startInOrder returns once all nodes are ready and all jobs have completed. A node of a new cluster is set up when another one needs
// that, or else at the end.
func (c *Cluster) startInOrder(ctx context.Context) error {
	isNew := c.nodes[0].runs.Newest() == nil
	if hooks, ok := c.nodes[0].system.(StartHooks); ok && isNew {
		hooks.BeginCluster()
	}
	g := &startGraph{isNew: isNew}
	for _, n := range c.units {
		g.starts = append(g.starts, &unitStart{node: n, ready: make(chan struct{})})
	}
	group, limited := errgroup.WithContext(ctx)
	for _, s := range g.starts {
		group.Go(func() error { return g.run(limited, s) })
	}
	err := group.Wait()
	if stranded := g.stranded.Load(); stranded != nil && ctx.Err() != nil { // the others have probably waited for it
		return errors.Join(*stranded, err)
	}
	if err != nil {
		return err
	}
	if slices.ContainsFunc(g.starts, func(s *unitStart) bool { return !wait.IsClosed(s.ready) }) {
		return context.Cause(ctx)
	}
	return g.finish(ctx, g.starts[:len(c.nodes)])
}

// run returns nil if ctx ends while it waits for another unit, because the error of that one says more.
func (g *startGraph) run(ctx context.Context, s *unitStart) error {
	unit := s.node.unit
	if !g.await(ctx, unit.Needs) {
		return nil
	}
	for _, e := range unit.Needs {
		if e.Event != lifecycle.SetUp {
			continue
		}
		if err := g.setUp(ctx, g.starts[e.Unit]); err != nil {
			return err
		}
	}
	limited, cancel := context.WithTimeout(ctx, headStart)
	defer cancel()
	s.wasEarly = !g.await(limited, unit.Prefers)
	if s.wasEarly && ctx.Err() != nil {
		return nil
	}
	err := s.bringUp(ctx)
	if s.isOwnExit(err) && s.getsSecondStart() {
		if !g.await(ctx, unit.Prefers) {
			g.stranded.CompareAndSwap(nil, &err)
			return nil
		}
		s.wasEarly = false
		err = s.bringUp(ctx)
	}
	if err == nil {
		close(s.ready)
	}
	return err
}

// isOwnExit reports whether an error is the exit of this unit. The exit of another one cancels the start, and is then the cause of
// this unit's error, perhaps before its first launch.
func (s *unitStart) isOwnExit(err error) bool {
	exited, hasExited := errors.AsType[*ExitedError](err)
	return hasExited && exited.Node == s.node.config.Index
}

// getsSecondStart reports whether a unit may have exited only because it started early. Docker would have started it later, so that
// counts against no restart limit. Under on-failure, however, status 0 says that the unit is done.
func (s *unitStart) getsSecondStart() bool {
	last := s.node.supervisor.newest()
	exit, _ := last.run.Exit()
	isDone := last.policy.Condition == lifecycle.OnFailure && exit.Status == cleanExit
	return s.wasEarly && !isDone
}

// await reports whether some events happen before ctx ends.
func (g *startGraph) await(ctx context.Context, edges []lifecycle.Edge) bool {
	return !slices.ContainsFunc(edges, func(e lifecycle.Edge) bool { return !g.starts[e.Unit].await(ctx, e.Event) })
}

func (s *unitStart) await(ctx context.Context, event lifecycle.Event) bool {
	if event == lifecycle.Started {
		return wait.For(ctx, s.node.started)
	}
	if event == lifecycle.Healthy {
		untilReady, cancel := context.WithCancel(ctx)
		defer cancel()
		wait.AfterFunc(untilReady, s.ready, cancel)
		if s.node.unit.AwaitHealthy(untilReady) == nil {
			return true
		}
	}
	return wait.For(ctx, s.ready)
}

func (g *startGraph) setUp(ctx context.Context, s *unitStart) error {
	if g.isNew {
		s.setupOnce.Do(func() { s.setupErr = s.node.setup(ctx) })
	}
	return s.setupErr
}

// finish sets up the remaining nodes, and brings back those that have exited. Without a port, they were ready before they missed others.
func (g *startGraph) finish(ctx context.Context, nodes []*unitStart) error {
	for _, s := range nodes {
		if err := g.setUp(ctx, s); err != nil {
			return err
		}
	}
	for _, s := range nodes {
		mayReturn := s.getsSecondStart() || s.node.supervisor.newest().isRepeated()
		if s.node.Running() || !mayReturn {
			continue
		}
		if err := s.bringUp(ctx); err != nil {
			return err
		}
	}
	return nil
}

// bringUp makes a node ready or completes a job, with as many restarts as its policy allows.
func (s *unitStart) bringUp(ctx context.Context) error {
	if s.node.job != nil {
		return s.node.job.complete(ctx)
	}
	return s.node.supervisor.start(ctx, true)
}
