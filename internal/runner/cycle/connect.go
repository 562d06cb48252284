package cycle

import (
	"context"

	"chaosctl/cluster"
)

// connect prepares the clients of a cluster.Connector, so that no request of the workload waits for that.
func (c *cycle) connect(ctx context.Context, nodes []cluster.NodeConfig) error {
	connector, ok := c.Server.(cluster.Connector)
	if !ok {
		return nil
	}
	disconnect, err := connector.Connect(ctx, nodes, c.dir())
	if err != nil {
		return c.clusterFailed(err)
	}
	c.pushCleanup(func(context.Context) error {
		if err := disconnect(); err != nil {
			c.hostFailed("%v", err)
		}
		return nil
	})
	return nil
}
