package cluster

import (
	"context"
	"os/exec"
	"sync/atomic"

	"chaosctl/internal/sys/lifecycle"
)

// deployment runs the jobs again around the start of one upgraded node. A nil deployment does nothing.
type deployment struct {
	cluster *Cluster
	isLast  atomic.Bool // the other jobs follow the next start of the node
}

func newDeployment(c *Cluster, change func(*exec.Cmd), isLast bool) *deployment {
	d := &deployment{cluster: c}
	d.isLast.Store(isLast)
	for _, n := range d.jobs() {
		n.job.redeploy(change)
	}
	return d
}

func (d *deployment) jobs() []*Node { return d.cluster.units[len(d.cluster.nodes):] }

// completeJobsBefore completes the jobs whose end a unit awaits, each after its own.
func (d *deployment) completeJobsBefore(ctx context.Context, n *Node) error {
	if d == nil {
		return nil
	}
	for _, e := range n.unit.Needs {
		if other := d.cluster.units[e.Unit]; other.job != nil && e.Event >= lifecycle.Ready {
			if err := d.complete(ctx, other); err != nil {
				return err
			}
		}
	}
	return nil
}

func (d *deployment) complete(ctx context.Context, n *Node) error {
	if err := d.completeJobsBefore(ctx, n); err != nil {
		return err
	}
	return n.job.complete(ctx)
}

// finish runs the remaining jobs after the last node. Docker ignores the result of a job that nothing awaits, and many fail if their
// work is done already. So only the failure of a new version counts.
func (d *deployment) finish(ctx context.Context) error {
	if d == nil || !d.isLast.Swap(false) {
		return nil
	}
	for _, n := range d.jobs() {
		if err := d.complete(ctx, n); err != nil && n.job.hasNewVersion() {
			return err
		}
	}
	return nil
}
