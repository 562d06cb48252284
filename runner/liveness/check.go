package liveness

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// check is one liveness check. It deals the steps to the nodes that owe them.
type check struct {
	config     *Config
	baseline   *baseline
	requests   *sync.WaitGroup
	refused    map[string]bool // as in Monitor
	unreliable map[string]bool // the same
	users      *users
	period     period
	view       load.Check
	evidence   *evidence
	only       []int // the nodes of a check on demand; nil for all

	from     time.Duration // the limit counts from here
	patience time.Duration // after which a step is given up
}

// task is a step for one node, or for cluster.AnyNode.
type task struct {
	load.Step
	node int
}

// tryAll tries each operation, then the keys and the users that have failed, and then a sample.
func (c *check) tryAll(ctx context.Context) {
	list := c.checklist()
	tasks := c.deal(slices.Concat(list.Steps, c.harnessSteps()))
	if !c.await(ctx, tasks) {
		return
	}
	if c.view.Occasion == load.AfterLoad {
		c.probeReplicas(ctx)
	}
	c.retry(ctx, list, unresolved(c.sinceRecovery()))
	if c.view.Occasion == load.AfterLoad {
		c.insist(ctx, list.Steps)
	}
	c.awaitUsers(ctx, list.Steps)
	c.baseline.learnUsual(list.Steps)
	if c.config.hasHadFault() {
		c.sampleAll(ctx, tasks)
	}
}

// isWhole reports whether all nodes owe service.
func (c *check) isWhole() bool { return len(c.period.owing) == len(c.config.Nodes) }

// awaitWrites only waits until the nodes accept writes.
func (c *check) awaitWrites(ctx context.Context) {
	c.patience = c.config.Limit
	c.await(ctx, c.deal([]load.Step{writeStep(c.view)}))
	c.probeReplicas(ctx)
}

func (c *check) checklist() (list load.Checklist) {
	if c.config.Workload.Liveness == nil {
		return defaultChecklist(c.config, c.view)
	}
	c.config.Clients.Locked(func() { list = c.config.Workload.Liveness(c.view) })
	return list
}

// harnessSteps returns the steps that do not depend on the workload.
func (c *check) harnessSteps() []load.Step {
	steps := slices.Clone(c.config.Invariants)
	isBaseline := c.view.Occasion == load.BeforeLoad
	// Settling lists the nodes of a whole cluster anyway.
	if c.config.List != nil && (isBaseline || !c.isWhole()) {
		steps = append(steps, listStep(c.config))
	}
	// Many nodes are ready only with all their peers, and adapters drop the connections of clients when they ask.
	if c.config.Ready != nil && (isBaseline || c.isWhole() && c.view.Occasion == load.AfterLoad) {
		steps = append(steps, readyStep(c.config, c.baseline.latencies[readyOperation]))
	}
	return steps
}

func (c *check) deal(steps []load.Step) []task {
	var tasks []task
	for _, step := range steps {
		for _, node := range c.baseline.debtors(step, c.period.owing) {
			if c.only == nil || node == cluster.AnyNode || slices.Contains(c.only, node) {
				tasks = append(tasks, task{step, node})
			}
		}
	}
	return tasks
}

// await reports whether all tasks were served. Each node takes one at a time, so that the check adds little load.
func (c *check) await(ctx context.Context, tasks []task) bool {
	steps := map[int][]load.Step{}
	for _, t := range tasks {
		steps[t.node] = append(steps[t.node], t.Step)
	}
	var lanes []*lane
	var running sync.WaitGroup
	for _, node := range slices.Sorted(maps.Keys(steps)) {
		l := newLane(c, node)
		lanes = append(lanes, l)
		running.Go(func() { l.run(ctx, steps[node]) })
	}
	running.Wait()
	for _, l := range lanes {
		c.from = max(c.from, l.from)
	}
	return ctx.Err() == nil && !c.evidence.hasOpenWait()
}

// probeReplicas writes once to each node that refused the warm-up. If it accepts writes by now, the checkers must see one.
func (c *check) probeReplicas(ctx context.Context) {
	var probes sync.WaitGroup
	for _, node := range c.servers() {
		if isReplica(c.config, node) {
			probes.Go(func() { c.view.Probe(ctx, node) })
		}
	}
	probes.Wait()
}

// servers returns the nodes that owe service and answer clients.
func (c *check) servers() []int { return each.Intersect(c.config.Serving, c.period.owing) }

func (c *check) wantsSample() bool {
	isAwaited := c.view.Occasion == load.AfterLoad
	if c.config.Traits.Sharded && (isAwaited || c.period.checkedAt == history.Never) {
		return true
	}
	return isAwaited && c.only == nil && c.config.TakesSample()
}

// sinceRecovery returns the operations since the last check that began after their node had served one in this period.
func (c *check) sinceRecovery() []history.Operation {
	var found []history.Operation
	recovered := map[int]time.Duration{}
	for _, op := range c.config.Clients.Ended(c.period.began) {
		at, hasRecovered := recovered[op.Node]
		switch {
		case op.Invoked < c.period.began || !slices.Contains(c.period.owing, op.Node):
		case !hasRecovered && op.Kind != history.Read && op.Outcome == history.OK:
			recovered[op.Node] = op.Returned
		case hasRecovered && op.Invoked >= at && op.Returned > c.period.checkedAt:
			found = append(found, op)
		}
	}
	return found
}

// retry tries each key at the node where it has failed, or at any node if that one does not owe it.
func (c *check) retry(ctx context.Context, list load.Checklist, failed []history.Operation) {
	if list.Retry == nil {
		return
	}
	var tasks []task
	for _, op := range failed {
		var step load.Step
		var isSafe bool
		c.config.Clients.Locked(func() { step, isSafe = list.Retry(op) })
		if !isSafe {
			continue
		}
		if node, isOwed := c.debtorLike(step, op.Node); isOwed {
			tasks = append(tasks, task{step, node})
		}
	}
	c.await(ctx, tasks)
}

func isReplica(c *Config, node int) bool {
	return len(c.Writers) > 0 && !slices.Contains(c.Writers, node)
}
