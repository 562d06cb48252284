package cycle

import (
	"context"
	"slices"
	"sync"

	"chaosctl/metrics/history"
)

// skipFailedStarts leaves out the exits and the output of nodes that were restarted until the new cluster was ready.
func (c *cycle) skipFailedStarts() {
	for i, n := range c.nodes.Nodes() {
		if exits := len(n.Exits()); exits > 0 && n.Running() {
			c.deployment.exits[i] = exits
			c.deployment.logs[i], _ = logSize(n) // the teardown reports a log that cannot be read
		}
	}
}

// awaitsRestart reports whether a node is down that may have exited because it lost another role.
func (c *cycle) awaitsRestart(node int) bool {
	return c.Roles.Of(node).Restarts && !c.isRunning(node) && slices.ContainsFunc(c.history.FaultWindows, func(w history.FaultWindow) bool {
		return c.elapsed() < c.history.ReliesOnRestartUntil(w, node)
	})
}

func (c *cycle) anyAwaitsRestart() bool { return slices.ContainsFunc(c.killedNodes(), c.awaitsRestart) }

// whileServiceIsOwed returns a context that ends once nodes that rely on a restart have exited, and too few are left.
func (c *cycle) whileServiceIsOwed(ctx context.Context) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	if slices.ContainsFunc(c.Roles, func(r history.Role) bool { return r.Restarts }) {
		watching.Go(func() {
			defer cancel()
			poll(ctx, func(int) bool { return !c.mustServe() })
		})
	}
	return ctx, func() {
		cancel()
		watching.Wait()
	}
}
