package checksystem

import (
	"context"
	"fmt"
	"time"

	"chaosctl/cluster/hosts/attach"
)

// removeKeys follows the diagnoses of a service that runs already, on every way out.
func (c *testCluster) removeKeys(ctx context.Context, prefix string) Step {
	result := Step{Name: "cleanup", OK: true, Details: "the keys that begin with " + prefix + " were removed"}
	if err := c.attached.RemoveKeys(ctx, c.configs(), prefix, c.space); err != nil {
		result.OK = !c.attached.Attached().CanRemove
		result.Details = attach.KeysLeft(prefix, err).Error()
	}
	return result
}

// attachSteps replace the start of the cluster.
func (c *testCluster) attachSteps() []step {
	return []step{
		{name: "attach", isBasic: true, run: func(ctx context.Context) (string, error) {
			err := c.start(ctx)
			return fmt.Sprintf("the processes of %d nodes were found", c.Nodes), err
		}},
		{name: "health", isBasic: true, run: func(ctx context.Context) (string, error) {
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
