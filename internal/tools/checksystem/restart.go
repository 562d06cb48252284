package checksystem

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/internal/cluster/attach"
	"chaosctl/internal/sys/lifecycle"
	"chaosctl/internal/sys/wait"
)

// checkRestart restarts the last node of each role of the service.
func (c *testCluster) checkRestart(ctx context.Context, values map[string]string) (string, error) {
	var all []string
	for i, n := range c.nodes.Nodes() {
		isLast := i == c.Nodes-1 || c.roles.Of(i) != c.roles.Of(i+1)
		if isLast && !c.roles.Of(i).External {
			details, err := c.checkRestartOf(ctx, n, values)
			if err != nil {
				return "", err
			}
			all = append(all, details)
		}
	}
	return strings.Join(all, "; "), nil
}

// checkRestartOf kills a node and starts it on its data.
func (c *testCluster) checkRestartOf(ctx context.Context, last lab.Node, values map[string]string) (string, error) {
	c.restartExited(ctx)
	if exits := last.Exits(); len(exits) > 0 && !last.Running() { // no other step notices the end of a worker
		return "", fmt.Errorf("%s has ended by itself: %s", c.roles.Label(last.Config().Index), exits[len(exits)-1].Status)
	}
	if err := last.Kill(ctx); err != nil {
		return "", err
	}
	began := time.Now()
	if err := c.restart(ctx, last); err != nil {
		return "", err
	}
	defer c.supervise(ctx)()
	took := time.Since(began).Round(time.Millisecond)
	result := "with all keys"
	switch {
	case c.hasOnlyQueues():
		result = "and the queue accepted a message"
	case c.lacksKeys():
		result = "and no invariant broke"
	case c.system == nil:
		result = "and was found again"
	}
	return fmt.Sprintf("%s answered %v after its restart, %s", c.roles.Label(last.Config().Index), took, result), c.awaitContents(ctx, values)
}

// restart starts a killed node as a campaign does: cut off from the others and read, unless it needs them.
func (c *testCluster) restart(ctx context.Context, node lab.Node) error {
	if err := attach.AwaitLaunch(ctx, node); err != nil {
		return err
	}
	ready, cancel := c.RestartContext(ctx)
	defer cancel()
	if role := c.roles.Of(node.Config().Index); c.NeedsPeers || !role.Serves || !role.HoldsData || role.Restarts || len(cluster.Dependencies(c.server, node.Config().Index)) > 0 {
		return node.Start(ready)
	}
	if err := c.lab.Isolate(node.Config().Index); errors.Is(err, errors.ErrUnsupported) {
		return node.Start(ready)
	} else if err != nil {
		return err
	}
	err := node.Start(ready)
	if err == nil && !c.hasOnlyQueues() {
		err = c.awaitAnswer(ctx, node.Config())
	}
	if err != nil {
		err = fmt.Errorf("cut off from the others after a restart: %w; if a node needs them, say needs_peers: true", err)
	}
	return errors.Join(err, c.lab.Rejoin(node.Config().Index))
}

// awaitAnswer waits until a node can be read.
func (c *testCluster) awaitAnswer(ctx context.Context, n cluster.NodeConfig) error {
	ctx, cancel := context.WithTimeout(ctx, c.SettleTimeout)
	defer cancel()
	return cluster.Await(ctx, readInterval, func(ctx context.Context) error {
		_, err := c.system.ReadAll(ctx, n, c.space)
		return err
	})
}

// restartExited starts the nodes that have exited and rely on a restart.
func (c *testCluster) restartExited(ctx context.Context, except ...int) {
	for i, n := range c.nodes.Nodes() {
		returns := c.roles.Of(i).Restarts && !n.Running()
		if supervisor := lifecycle.ControlsOf(n).Supervisor; supervisor != nil {
			returns = supervisor.IsRestarting()
		}
		if returns && !slices.Contains(except, i) {
			_ = c.restart(ctx, n) // the step that needs the node reports it
		}
	}
}

// supervise repeats restartExited, because a node notices the loss of another one only when it uses it.
func (c *testCluster) supervise(ctx context.Context, except ...int) (stop func()) {
	watching, cancel := context.WithCancel(ctx)
	var group sync.WaitGroup
	group.Go(func() {
		for wait.Sleep(watching, 100*time.Millisecond) {
			c.restartExited(ctx, except...)
		}
	})
	return func() {
		cancel()
		group.Wait()
	}
}
