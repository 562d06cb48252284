package checksystem

import (
	"cmp"
	"context"

	"chaosctl/cluster"
)

// connect prepares the clients of a cluster.Connector.
func (c *testCluster) connect(ctx context.Context) (err error) {
	if connector, ok := c.system.(cluster.Connector); ok {
		c.Progress("starting the client")
		c.disconnect, err = connector.Connect(ctx, c.configs(), cmp.Or(c.LogDir, c.DataDir, workDir))
	}
	return err
}

// closeClients returns an error if the clients were at fault.
func (c *testCluster) closeClients() error {
	if c.disconnect == nil {
		return nil
	}
	return c.disconnect()
}
