package queue

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// logChecker follows a record of each partition to the commit of each group, in one liveness check.
type logChecker struct {
	workload  *logWorkload
	check     load.Check
	producer  atomic.Int64 // the node that acknowledged last
	mayBeFull atomic.Bool
	polling   map[*group]chan struct{} // has an element while the check polls the group
}

func logChecklist(w *logWorkload, check load.Check) load.Checklist {
	produce := load.Step{Operation: "produce", Try: check.Probe, IsProven: true}
	if check.Occasion == load.BeforeLoad {
		return load.Checklist{Steps: []load.Step{produce}}
	}
	c := &logChecker{workload: w, check: check, polling: map[*group]chan struct{}{}}
	c.producer.Store(cluster.AnyNode)
	var steps []load.Step
	for partition := range w.Partitions {
		produce.Key = fmt.Sprint("partition ", partition)
		produce.IsSampled = partition == 0
		produce.Try = func(ctx context.Context, node int) load.Attempt { return c.produce(ctx, node, partition) }
		steps = append(steps, produce)
	}
	for _, g := range w.groups {
		c.polling[g] = make(chan struct{}, 1)
		progress := &groupProgress{group: g, before: slices.Clone(g.commits)}
		steps = append(steps, load.Step{
			Operation: "poll", Key: "group " + g.name, Allowance: w.Redelivery, IsRead: true, IsProven: true, IsShared: true, IsPatient: true,
			Try: func(ctx context.Context, node int) load.Attempt { return c.consume(ctx, node, progress) },
		})
	}
	return load.Checklist{Steps: steps}
}

// produce makes room first once a record was rejected, because the check itself may have filled a bounded log.
func (c *logChecker) produce(ctx context.Context, node, partition int) load.Attempt {
	w := c.workload
	if c.mayBeFull.Load() {
		for _, g := range w.groups {
			c.poll(ctx, node, g, func() {})
		}
	}
	a := c.check.Do(ctx, node, func(call load.Call) (load.Request, bool) { return w.enqueueTo(call, partition), true })
	switch {
	case a.Outcome == cluster.Acknowledged:
		c.producer.Store(int64(node))
	case !a.NotLeader:
		c.mayBeFull.Store(a.Code != 0)
		w.log.DeclareLog(ctx, w.Nodes[node], w.Namespace) // a fault may have removed the whole log
	}
	return a
}

// groupProgress finds the partitions in which a group has committed nothing during a check.
type groupProgress struct {
	group    *group
	before   []int // group.commits
	waiting  []int // after the last poll
	attempts int
}

func (p *groupProgress) update() {
	p.waiting = nil
	for partition, commits := range p.group.commits {
		if commits == p.before[partition] {
			p.waiting = append(p.waiting, partition)
		}
	}
}

// consume polls the members of a group while they get records. Empty polls prove nothing while a client has borrowed a member, which
// keeps its partitions.
func (c *logChecker) consume(ctx context.Context, node int, p *groupProgress) load.Attempt {
	const maxPolls = 1000 // a log may repeat a record forever
	var failure *load.Attempt
	var isBorrowed bool
	for polls, idle := 0, 0; idle < membersPerGroup && polls < maxPolls; polls++ {
		d, a := c.poll(ctx, node, p.group, func() {
			p.update()
			isBorrowed = isBorrowed || len(c.idleMembers(p.group)) < membersPerGroup
		})
		if a.IsSkipped && wait.Sleep(ctx, c.workload.pollInterval()) {
			isBorrowed = true
			continue
		}
		if ctx.Err() != nil || a.Outcome == cluster.Acknowledged && len(p.waiting) == 0 {
			return a
		}
		idle++
		if d.event.Type == history.Consumed {
			idle = 0
		} else if a.Outcome != cluster.Acknowledged {
			failure = &a
		}
	}
	if failure != nil {
		return *failure
	}
	if isBorrowed {
		return load.Attempt{IsSkipped: true}
	}
	c.refill(ctx, node, p)
	return load.Attempt{WriteResult: cluster.WriteResult{Err: fmt.Errorf("partitions %v: %w", p.waiting, errNotDelivered)}}
}

// refill adds ever more records, because a group may wait beyond the end of a log that a permitted loss has truncated.
func (c *logChecker) refill(ctx context.Context, node int, p *groupProgress) {
	if producer := c.producer.Load(); producer != cluster.AnyNode {
		node = int(producer)
	}
	p.attempts++
	for _, partition := range p.waiting {
		for range min(p.attempts, markersAtOnce) {
			if c.produce(ctx, node, partition).Outcome != cluster.Acknowledged {
				break
			}
		}
	}
}

// poll polls the member of a group that has waited longest. After a delivery, the attempt has the result of the commit.
func (c *logChecker) poll(ctx context.Context, node int, g *group, done func()) (d batch, a load.Attempt) {
	c.polling[g] <- struct{}{}
	defer func() { <-c.polling[g] }()
	a = c.check.Do(ctx, node, func(load.Call) (load.Request, bool) {
		members := c.idleMembers(g)
		if len(members) == 0 {
			return load.Request{}, false
		}
		return c.workload.borrow(members[0], false, func(polled batch) {
			d = polled
			done()
		}), true
	})
	if d.event.IsDelivery() {
		a.WriteResult = inStep("commit", d.commit)
	}
	return d, a
}

// idleMembers may run only where Begin and Done may.
func (c *logChecker) idleMembers(g *group) []*member {
	return slices.DeleteFunc(slices.Clone(c.workload.idle), func(m *member) bool { return m.group != g })
}
