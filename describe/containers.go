package describe

import (
	"context"
	"errors"
	"os/exec"
	"sync"
	"sync/atomic"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/process/container"
	"chaosctl/describe/internal/request"
	"chaosctl/internal/linux/procs"
)

// containerStates holds the state of the containers of one cluster, which outlasts their runs. It is safe for concurrent use.
type containerStates struct {
	mu     sync.Mutex
	byDisk map[string]*containerState
}

type containerState struct {
	health     *container.HealthMonitor
	wasChecked atomic.Bool // a start has waited for the verdict of its health check
	wasHealthy atomic.Bool // that verdict

	// Set before the first start:
	cgroups       container.Cgroups
	removeCgroups func(context.Context) error // may be nil
}

func (c *containerStates) reset() {
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.byDisk)
}

func (c *containerStates) on(disk string) *containerState {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byDisk[disk] == nil {
		check := func(ctx context.Context, cmd *exec.Cmd) error { return request.RunCommand(ctx, cmd, runProbe) }
		c.byDisk[disk] = &containerState{health: container.NewHealthMonitor(disk, check)}
	}
	return c.byDisk[disk]
}

func (c *containerStates) removeCgroups(ctx context.Context) (err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, state := range c.byDisk {
		if state.removeCgroups != nil {
			err = errors.Join(err, state.removeCgroups(ctx))
			state.removeCgroups = nil
		}
	}
	return err
}

// runProbe is a cluster.RunFunc for a command that enters the node by itself, and whose output is no part of the node's log.
func runProbe(ctx context.Context, cmd *exec.Cmd) error {
	cmd.WaitDelay = askTimeout
	if err := cmd.Start(); err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { procs.KillTrees(cmd.Process.Pid) })()
	return cmd.Wait()
}

// sidePatience bounds the wait for a check that nothing awaits, of a service that neither serves nor holds data.
const sidePatience = 2 * time.Second

// awaitHealthy waits until the container of a node runs and passes its health check. In a Compose file, a check that nothing awaits
// may be broken. It counts only if it has passed in the first start, and if no client shows more exactly when the node serves.
func (s starter) awaitHealthy(ctx context.Context, n cluster.NodeConfig) error {
	state := s.containers.on(n.Dir)
	role := s.topology.roles.Of(n.Index)
	c := s.topology.compose
	isRequired := c == nil || c.project.IsAwaitedAsHealthy(role.Name) && !c.project.MayFail(role.Name)
	if isRequired || state.wasHealthy.Load() && !role.Serves {
		return state.health.Await(ctx)
	}
	if err := state.health.AwaitRunning(ctx); err != nil || state.wasChecked.Load() {
		return err
	}
	patience := sidePatience
	if deadline, ok := ctx.Deadline(); ok && (role.Serves || role.HoldsData || c.project.MayFail(role.Name)) {
		patience = time.Until(deadline) / 2 // the rest of the cluster needs time, too
	}
	limited, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	state.wasHealthy.Store(state.health.AwaitVerdict(limited))
	state.wasChecked.Store(ctx.Err() == nil)
	return context.Cause(ctx)
}
