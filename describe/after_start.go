package describe

import (
	"context"
	"fmt"
	"slices"

	"chaosctl/cluster"
	"chaosctl/describe/internal/request"
	"chaosctl/internal/stdlib/joined"
)

var _ cluster.StartHooks = (*adapter)(nil)

// BeginCluster implements cluster.StartHooks.
func (s starter) BeginCluster() { s.state.reset() }

// AfterStart implements cluster.StartHooks.
func (s starter) AfterStart(ctx context.Context, n cluster.NodeConfig, run cluster.RunFunc) error {
	if err := s.awaitMongoDB(ctx, n); err != nil {
		return err
	}
	if s.awaitsSetup(n) {
		s.state.postpone(postponedStart{node: n, run: run, needs: s.neededValues(n)})
		return nil
	}
	return s.runAfterStart(ctx, n, run)
}

// awaitsSetup reports whether a node cannot become ready before the cluster is formed, or before setup has saved a value such as
// the key that unseals it. Its open port must then be enough for setup to begin.
func (s starter) awaitsSetup(n cluster.NodeConfig) bool {
	node, _ := s.topology.node(n.Index)
	return !n.HasRun && (len(s.neededValues(n)) > 0 || node.FormCluster != nil && len(node.AfterStart) > 0)
}

// neededValues returns the names of the values from setup that after_start and ready use.
func (s starter) neededValues(n cluster.NodeConfig) []string {
	_, path := s.topology.node(n.Index)
	start := s.requests.starts[path]
	steps := slices.Concat(start.afterStart, present(start.ready))
	return slices.DeleteFunc(s.requests.clusterValueNames(), func(name string) bool {
		return !slices.ContainsFunc(steps, func(r *request.Request) bool { return usesValues(r, []string{name}) })
	})
}

// resumeStarts completes the starts that have waited for the setup so far. They run together, because nodes may need each other.
func (s starter) resumeStarts(ctx context.Context) error {
	return joined.First(s.state.takeResumable(), func(_ int, start postponedStart) error {
		err := s.runAfterStart(ctx, start.node, start.run)
		if err == nil {
			start.node.HasRun = true
			err = s.awaitReady(ctx, start.node)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", start.node.Label(), err)
		}
		return nil
	})
}

// runAfterStart waits for the port of a node, and repeats each step until it succeeds.
func (s starter) runAfterStart(ctx context.Context, n cluster.NodeConfig, run cluster.RunFunc) error {
	_, path := s.topology.node(n.Index)
	steps := s.requests.starts[path].afterStart
	if len(steps) == 0 {
		return nil
	}
	s.CloseIdle() // connections to an earlier process of the node
	stop := s.watchStart(n, "its port")
	err := s.awaitOwnPort(ctx, n)
	stop()
	if err != nil {
		return err
	}
	v := s.variables(n)
	for _, r := range steps {
		stop := s.watchStart(n, r.Path())
		err := repeat(ctx, func(ctx context.Context) error { return s.provision(ctx, r, &v, run) })
		stop()
		if err != nil {
			return fmt.Errorf("%s: %w", r.Path(), err)
		}
	}
	return nil
}

func (s starter) awaitOwnPort(ctx context.Context, n cluster.NodeConfig) error {
	if node, _ := s.topology.node(n.Index); node.hasNoPort {
		return nil
	}
	return awaitPort(ctx, s.topology.address(n, n.Index))
}
