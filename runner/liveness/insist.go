package liveness

import (
	"context"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

const (
	// minDeclined is the number of refusals from which a control can tell a lasting one from chance.
	minDeclined = 20
	// declinedPerLimit bounds the attempts during a long limit, because the control repeats them all.
	declinedPerLimit = 100
)

// insist repeats the operations that succeeded before the faults, and that the service has only declined since. A refusal that outlasts
// the limit becomes a wait, whose cause FindCauses decides.
func (c *check) insist(ctx context.Context, steps []load.Step) {
	if !c.config.hasHadFault() || ctx.Err() != nil {
		return
	}
	var retriers []*stepRetrier
	for _, step := range steps {
		for _, t := range c.refusers(step, max(c.config.Recovered(), c.period.began)) {
			retriers = append(retriers, c.newInsistingRetrier(t))
		}
	}
	if len(retriers) == 0 {
		return
	}
	c.config.ExpireLogins()
	var running sync.WaitGroup
	for _, t := range retriers {
		running.Go(func() {
			last, _ := t.run(ctx)
			t.record(last)
		})
	}
	running.Wait()
	for _, t := range retriers {
		if !t.wait.Served && ctx.Err() == nil {
			c.refused[t.step.Operation] = true
		}
	}
}

// refusers returns a task for each node that has stopped accepting an operation. If only one node accepted it before, that may have been
// the leader, so that any node will do now.
func (c *check) refusers(step load.Step, since time.Duration) (tasks []task) {
	name := step.Operation
	declining := slices.DeleteFunc(c.servers(), func(node int) bool { return !c.evidence.hasDeclined(name, node) })
	if len(declining) == 0 || c.refused[name] {
		return nil
	}
	before := c.baseline.acknowledgers[name]
	if len(before) > 1 && !c.config.Clients.IsRouted() {
		for _, node := range each.Intersect(declining, before) {
			if !c.hasAcknowledged(name, since, node) {
				tasks = append(tasks, task{step, node})
			}
		}
		return tasks
	}
	hasSucceeded := len(before) > 0 || c.baseline.wasAcknowledged(step)
	if !hasSucceeded || c.hasAcknowledged(name, since, c.servers()...) {
		return nil
	}
	if len(c.config.Serving) == 1 {
		return []task{{step, declining[0]}}
	}
	return []task{{step, cluster.AnyNode}}
}

// hasAcknowledged reports whether one of some nodes has acknowledged an operation that began since a time.
func (c *check) hasAcknowledged(operation string, since time.Duration, nodes ...int) bool {
	return slices.ContainsFunc(c.config.Clients.Ended(since), func(op history.Operation) bool {
		return op.ID == operation && op.Outcome == history.OK && slices.Contains(nodes, op.Node) && op.Invoked >= since
	})
}

func (c *check) newInsistingRetrier(t task) *stepRetrier {
	step := t.Step
	if step.Prepare != nil {
		t.Try = func(ctx context.Context, node int) load.Attempt {
			step.Prepare(ctx, node)
			return step.Try(ctx, node)
		}
	}
	insisting := newStepRetrier(c, t, c.config.Elapsed(), newLane(c, t.node).candidates(step))
	insisting.insists = true
	insisting.wait.Declined = true
	return insisting
}
