package cluster

import (
	"context"
	"os/exec"
	"sync/atomic"

	"chaosctl/cluster/process/lifecycle"
)

// deployment runs the jobs again around the start of one upgraded node. A nil deployment does nothing.
type deployment struct {
	cluster *Cluster
	isLast  atomic.Bool // the other jobs follow each start of the node, until they have succeeded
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

// completeJobsBefore completes the jobs that a unit awaits.
func (d *deployment) completeJobsBefore(ctx context.Context, n *Node) error {
	if d == nil {
		return nil
	}
	for _, j := range d.awaitedJobs(n, map[*Node]bool{}) {
		if err := j.complete(ctx); err != nil {
			return err
		}
	}
	return nil
}

// awaitedJobs returns the jobs whose end a unit or one of its dependencies awaits, each after its own.
func (d *deployment) awaitedJobs(n *Node, seen map[*Node]bool) (jobs []*job) {
	if seen[n] {
		return nil
	}
	seen[n] = true
	for _, e := range n.unit.Needs {
		other := d.cluster.units[e.Unit]
		jobs = append(jobs, d.awaitedJobs(other, seen)...)
		if other.job != nil && e.Event >= lifecycle.Ready {
			jobs = append(jobs, other.job)
		}
	}
	return jobs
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
	if d == nil || !d.isLast.Load() {
		return nil
	}
	for _, n := range d.jobs() {
		if err := d.complete(ctx, n); err != nil && n.job.hasNewVersion() {
			return err
		}
	}
	d.isLast.Store(false)
	return nil
}
