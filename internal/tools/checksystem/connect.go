package checksystem

import (
	"cmp"
	"context"
	"fmt"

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

// checkClientRestart replaces a persistent client, as each cycle on a reused cluster does. The new one lacks the memory of the first.
func (c *testCluster) checkClientRestart(ctx context.Context, values map[string]string) (string, error) {
	if c.attached != nil || c.disconnect == nil {
		return "", nil
	}
	err := c.closeClients()
	c.disconnect = nil
	if err != nil {
		return "", err
	}
	if err := c.connect(ctx); err != nil {
		return "", fmt.Errorf("the client did not start again: %w", err)
	}
	defer c.supervise(ctx)()
	err = c.awaitChange(ctx, values)
	if err == nil {
		err = c.awaitContents(ctx, values)
	}
	if err != nil {
		return "", fmt.Errorf("after a restart of the client, %w; it must keep state such as a token in a file", err)
	}
	return "it worked after its own restart", nil
}
