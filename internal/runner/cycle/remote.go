package cycle

import (
	"context"

	"chaosctl/cluster/lab"
	"chaosctl/internal/sys/wait"
	"chaosctl/runner/event"
)

// watchLab interrupts the stages when the lab loses a host.
func (c *cycle) watchLab(stages context.Context) {
	remote, ok := c.Lab.(lab.Remote)
	if !ok {
		return
	}
	wait.AfterFunc(stages, remote.Lost(), func() {
		c.interrupt(&event.StopReason{Code: event.HarnessFailed, Message: remote.Err().Error()})
	})
}

// checkLab records the loss of a host. It explains all other problems of the cycle, and that host heals itself.
func (c *cycle) checkLab() {
	if remote, ok := c.Lab.(lab.Remote); ok && remote.Err() != nil {
		c.history.Errors, c.history.HostErrors = nil, []string{remote.Err().Error()}
		c.stopReason = &event.StopReason{Code: event.HarnessFailed, Message: remote.Err().Error()}
	}
}

// fetchFiles lets an adapter read the files of a node, wherever that is.
func fetchFiles(ctx context.Context, n lab.Node) error {
	if mirror, ok := n.(lab.Mirror); ok {
		return mirror.FetchFiles(ctx)
	}
	return nil
}
