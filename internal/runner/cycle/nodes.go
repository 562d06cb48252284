package cycle

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/cluster/attach"
	"chaosctl/internal/runner/injection"
	"chaosctl/internal/sys/container"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
)

// defaultReadyTimeout bounds the time until started nodes accept requests.
const defaultReadyTimeout = 10 * time.Second

// startNodes plans the workload, starts the nodes on empty data and waits until all are ready.
func (c *cycle) startNodes(ctx context.Context) error {
	configs := NodeConfigs(c.Lab, c.Settings, c.dir(), c.Roles...)
	if err := c.connect(ctx, configs); err != nil {
		return err
	}
	if err := c.planLoad(configs); err != nil {
		return err
	}
	if c.nodes != nil {
		c.resumeNodes(ctx)
		return nil
	}
	nodes, err := c.Lab.NewCluster(c.Server, configs, c.dir())
	if err != nil {
		return err
	}
	if c.nodes = nodes; c.beforeStart != nil {
		for _, n := range nodes.Nodes() {
			n.WrapCommand(c.beforeStart)
		}
	}
	c.watchAssertions()
	if err := c.prepareFaults(ctx); err != nil {
		return err
	}
	if c.attached != nil {
		return c.attachNodes(ctx)
	}
	ready, cancel := c.Settings.ReadyContext(ctx)
	defer cancel()
	if err := nodes.Start(ready); err != nil {
		return c.clusterFailed(err)
	}
	c.allReady = true
	c.skipFailedStarts()
	c.markStarts()
	c.observeStart(ctx, ready)
	return nil
}

// NodeConfigs returns the configurations of the nodes of a cluster, each with a data folder in dir.
func NodeConfigs(runtime interface{ Address(node int) string }, s Settings, dir string, roles ...history.Role) []cluster.NodeConfig {
	addresses := make([]string, s.Nodes)
	for i := range addresses {
		addresses[i] = runtime.Address(i)
	}
	configs := make([]cluster.NodeConfig, s.Nodes)
	for i := range configs {
		configs[i] = cluster.NodeConfig{
			Index: i, Addresses: addresses, Dir: filepath.Join(dir, history.NodeName(i)),
			Quorum: s.Quorum, QuorumTimeout: s.QuorumTimeout, Roles: roles,
		}
	}
	return configs
}

func (c *cycle) label(node int) string {
	return cluster.NodeConfig{Index: node, Roles: c.history.Roles}.Label()
}

// ReadyContext returns a context that ends when started nodes must be ready.
func (s Settings) ReadyContext(ctx context.Context) (context.Context, context.CancelFunc) {
	timeout := cmp.Or(s.ReadyTimeout, defaultReadyTimeout)
	return context.WithTimeoutCause(ctx, timeout, fmt.Errorf("not ready within %v (node.ready_timeout of a description)", timeout))
}

// clusterFailed handles a cluster that never worked. Before any cycle has reached its load, this
// ends the shard, because further cycles would fail the same way.
func (c *cycle) clusterFailed(err error) error {
	if c.warmedUp || errors.Is(err, context.Canceled) {
		return err
	}
	return &event.StopReason{Code: event.NotReady, Message: err.Error()}
}

// restartKilled restarts the killed nodes on their own data, cut off from the others, reads the
// contents of their disks, and reconnects them. Nodes that cannot be read on their own stay connected.
func (c *cycle) restartKilled(ctx context.Context) error {
	defer c.attached.healed()
	c.sampling.Wait()
	killed := c.killedNodes()
	c.hasRestarted, c.knownExits = len(killed) > 0, 0
	for _, node := range killed {
		if err := attach.AwaitLaunch(ctx, c.nodes.Nodes()[node]); err != nil {
			return err
		}
	}
	var connected, frontEnds []int
	for _, node := range killed {
		switch role := c.Roles.Of(node); {
		case c.needsFrontEnd(node), injection.MustJoin(c.nodes.Nodes()[node]):
			frontEnds = append(frontEnds, node)
		case c.Settings.NeedsPeers || !role.Serves || role.Restarts || len(cluster.Dependencies(c.Server, node)) > 0:
			connected = append(connected, node)
		default:
			if err := c.restart(ctx, node); err != nil {
				return err
			}
		}
	}
	if err := c.restartTogether(ctx, connected); err != nil {
		return err
	}
	return c.restartTogether(ctx, frontEnds) // they may need the others to start
}

// needsFrontEnd reports whether a node is a front end, or depends on one.
func (c *cycle) needsFrontEnd(node int) bool {
	isFrontEnd := func(node int) bool { return c.Roles.Of(node).IsFrontEnd() }
	return isFrontEnd(node) || slices.ContainsFunc(cluster.Dependencies(c.Server, node), isFrontEnd)
}

// restart restarts one node. If the node does not become ready, that is a failure of the system and
// not an error of the harness.
func (c *cycle) restart(ctx context.Context, node int) error {
	if err := c.Lab.Isolate(node); errors.Is(err, errors.ErrUnsupported) {
		return c.restartTogether(ctx, []int{node})
	} else if err != nil {
		return fmt.Errorf("cut off %s before its restart: %w", c.label(node), err)
	}
	c.pushCleanup(func(context.Context) error { return c.Lab.Rejoin(node) })
	restart := history.Restart{Node: node, Started: c.elapsed(), Ready: history.Never, Rejoined: history.Never}
	defer func() { c.history.Restarts = append(c.history.Restarts, restart) }()
	ready, cancel := c.Settings.ReadyContext(ctx)
	defer cancel()
	if err := c.nodes.Nodes()[node].Start(ready); err != nil {
		restart.Error = err.Error()
		return context.Cause(ctx)
	}
	restart.Ready = c.elapsed()
	c.observe(ctx, history.AtFirst, []int{node})
	if err := c.Lab.Rejoin(node); err != nil {
		return fmt.Errorf("reconnect %s: %w", c.label(node), err)
	}
	restart.Rejoined = c.elapsed()
	return nil
}

// restartTogether restarts nodes that need each other to become ready. Those that depend on others among them follow.
func (c *cycle) restartTogether(ctx context.Context, nodes []int) error {
	if len(nodes) == 0 {
		return nil
	}
	var first, later []int
	for _, node := range nodes {
		if slices.ContainsFunc(cluster.Dependencies(c.Server, node), func(other int) bool { return slices.Contains(nodes, other) }) {
			later = append(later, node)
		} else {
			first = append(first, node)
		}
	}
	if len(first) > 0 && len(later) > 0 {
		if err := c.restartTogether(ctx, first); err != nil {
			return err
		}
		return c.restartTogether(ctx, later)
	}
	ready, cancel := c.Settings.ReadyContext(ctx)
	defer cancel()
	restarts := make([]history.Restart, len(nodes))
	var group sync.WaitGroup
	for i, node := range nodes {
		group.Go(func() { restarts[i] = c.startJoined(ready, node) })
	}
	group.Wait()
	c.history.Restarts = append(c.history.Restarts, restarts...)
	return context.Cause(ctx)
}

// startJoined starts a node that can reach the others.
func (c *cycle) startJoined(ready context.Context, node int) history.Restart {
	r := history.Restart{Node: node, Started: c.elapsed(), Ready: history.Never, Rejoined: history.Never, Joined: true}
	if err := c.nodes.Nodes()[node].Start(ready); err != nil {
		r.Error = err.Error()
		return r
	}
	r.Ready = c.elapsed()
	r.Rejoined = r.Ready
	return r
}

// killedNodes returns the nodes that faults killed or made exit, and that must return.
func (c *cycle) killedNodes() []int {
	var nodes, lost []int
	for _, w := range c.history.FaultWindows {
		if w.Disk == history.DiskGone {
			lost = append(lost, w.Nodes...)
		}
		for _, node := range w.Nodes {
			if w.MayLeaveDown() && !c.isRunning(node) && !slices.Contains(nodes, node) {
				nodes = append(nodes, node)
			}
		}
	}
	for node := range c.Roles.Size() {
		if c.awaitsRestart(node) && !slices.Contains(nodes, node) {
			nodes = append(nodes, node)
		}
	}
	// Another fault may have hit a lost node, too. Its return would bring back the writes that only it had.
	return slices.DeleteFunc(nodes, func(node int) bool { return slices.Contains(lost, node) })
}

// allowedExits counts the nodes that may exit, and that wait for their restart. A node with damaged files may stay down instead.
func (c *cycle) allowedExits() int {
	return len(slices.DeleteFunc(c.killedNodes(), func(node int) bool {
		return !c.history.MayExit(node, c.elapsed()) || c.history.CorruptedAt(node) != history.Unbounded
	}))
}

// checkExits returns errLateExit after an allowed exit that the stage does not expect.
func (c *cycle) checkExits() error {
	if c.allowedExits() > c.knownExits {
		return errLateExit
	}
	return nil
}

// allNodes returns the nodes that the cluster still has, and that clients can read.
func (c *cycle) allNodes() []int {
	gone := c.history.GoneNodes()
	for _, node := range c.history.CorruptedNodes() {
		if !c.isRunning(node) { // it has refused its files, or is not restarted yet
			gone = append(gone, node)
		}
	}
	return slices.DeleteFunc(c.Roles.Serving(c.Settings.Nodes), func(node int) bool { return slices.Contains(gone, node) })
}

func (c *cycle) configs() []cluster.NodeConfig {
	var configs []cluster.NodeConfig
	for _, n := range c.nodes.Nodes() {
		configs = append(configs, n.Config())
	}
	return configs
}

func (c *cycle) downNodes() []int {
	var down []int
	gone := c.history.GoneNodes()
	for i, n := range c.nodes.Nodes() {
		if !n.Running() || slices.Contains(gone, i) {
			down = append(down, i)
		}
	}
	return down
}

// recordExits records the ends of processes that no history has yet. It must run before stopNodes, which kills
// the remaining ones.
func (c *cycle) recordExits() {
	for i, n := range c.nodes.Nodes() {
		c.recordSupervisors(i, n)
		if err := container.TakeHostFailure(n.Config().Dir); err != nil {
			c.hostFailed("cannot start the container of %s: %v", c.label(i), err)
		}
		for _, e := range n.Exits()[c.deployment.exits[i]:] {
			c.deployment.exits[i]++
			c.history.Exits = append(c.history.Exits, history.Exit{
				Node: i, At: max(0, e.At.Sub(c.started)), Expected: e.Killed || c.harness.Caused(i, e), Status: e.Status,
				OutOfMemory: e.OutOfMemory && !c.harness.CausedOutOfMemory(i, e),
			})
		}
	}
}

// recordUsage records the resources that the nodes use, while the cycle goes on. Wait for c.sampling before a node starts or ends.
func (c *cycle) recordUsage(ctx context.Context) {
	c.sampling.Wait()
	c.sampling.Go(func() {
		for i, n := range c.nodes.Nodes() {
			at, u := c.elapsed(), n.Usage(ctx)
			u.CPUSeconds = max(0, u.CPUSeconds-c.usedCPU[n.Process().PID()])
			c.usage = append(c.usage, history.ResourceUsage{
				Node: history.NodeName(i), At: at, PID: n.Process().PID(),
				DiskBytes: u.DiskBytes, RSSBytes: u.RSSBytes, CPUSeconds: u.CPUSeconds, OpenFiles: u.OpenFiles,
			})
		}
	})
}
