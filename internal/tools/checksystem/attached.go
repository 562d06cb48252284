package checksystem

import (
	"context"
	"crypto/rand"
	"fmt"
	"time"

	"chaosctl/internal/cluster/attach"
)

// notTried replaces a step that would disturb a service without the consent of the user.
func notTried(context.Context) (string, error) {
	return "not tried, because it disturbs an existing service: add --yes", nil
}

// checkAttached is check for a service that runs already. It writes under a prefix of its own, and removes those keys on every way out.
func (c *testCluster) checkAttached(ctx context.Context, server attach.Server, emit func(any) error) error {
	prefix := server.Attached().Prefix(rand.Text(), "")
	c.attached, c.space = server, prefix+"check"
	err := c.check(ctx, emit)
	ctx = context.WithoutCancel(ctx)
	if closeErr := c.nodes.Close(ctx); closeErr != nil || !c.isHealthy || c.system == nil { // the caller gets that error again
		return err
	}
	result := Step{"cleanup", true, "the keys that begin with " + prefix + " were removed"}
	if err := server.RemoveKeys(ctx, c.configs(), prefix, c.space); err != nil {
		result.OK, result.Details = !server.Attached().CanRemove, attach.KeysLeft(prefix, err).Error()
	}
	if emitErr := emit(result); err == nil {
		err = emitErr
	}
	return err
}

// attachSteps replace the start of the cluster.
func (c *testCluster) attachSteps() []step {
	return []step{
		{"attach", func(ctx context.Context) (string, error) {
			err := c.start(ctx)
			return fmt.Sprintf("the processes of %d nodes were found", c.Nodes), err
		}},
		{"health", func(ctx context.Context) (string, error) {
			err := c.awaitHealthy(ctx, time.Second)
			c.isHealthy = err == nil
			return "all nodes passed the probe", err
		}},
	}
}

func (c *testCluster) awaitHealthy(ctx context.Context, patience time.Duration) error {
	monitor := attach.Watch(ctx, c.attached, c.nodes.Nodes(), patience, func(*attach.UnhealthyError) {})
	defer monitor.Stop()
	return monitor.Await(ctx)
}

// disturbing returns a step that stops a node or injects a fault. A service that runs already must be healthy before and after it.
func (c *testCluster) disturbing(run func(context.Context) (string, error)) func(context.Context) (string, error) {
	switch {
	case c.attached == nil:
		return run
	case !c.MayDisturb:
		return notTried
	}
	patience := c.attached.Attached().Patience(c.MaxRecovery, c.ReadyTimeout)
	return func(ctx context.Context) (string, error) {
		if err := c.awaitHealthy(ctx, patience); err != nil {
			return "", err
		}
		details, err := run(ctx)
		if err == nil {
			err = c.awaitHealthy(ctx, patience)
		}
		return details, err
	}
}
