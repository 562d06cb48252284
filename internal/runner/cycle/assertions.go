package cycle

import (
	"context"

	"chaosctl/internal/runner/assertions"
)

// watchAssertions precedes the first start of the nodes. Those of an existing service keep their environment.
func (c *cycle) watchAssertions() {
	if c.attached == nil && !c.ignoresAssertions {
		c.deployment.assertions = assertions.Watch(c.nodes.Nodes())
	}
}

// collectAssertions precedes the end of the nodes, so that the teardown breaks none.
func (c *cycle) collectAssertions(ctx context.Context) {
	c.history.Assertions = append(c.history.Assertions, c.deployment.assertions.Collect(context.WithoutCancel(ctx), c.Redactor)...)
}
