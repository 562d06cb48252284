package queue

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

var errNotDelivered = errors.New("messages were acknowledged, but not delivered")

// queueChecker follows messages from their producer to their acknowledgement, in one liveness check.
type queueChecker struct {
	workload  *workload
	check     load.Check
	confirmed int64 // when the check began
	begun     int64 // the same
	closeOnce sync.Once
	mayBeFull atomic.Bool
	turns     atomic.Int64
}

func queueChecklist(w *workload, check load.Check) load.Checklist {
	c := &queueChecker{workload: w, check: check, confirmed: w.confirmed.Load(), begun: w.begun.Load()}
	enqueue := load.Step{Operation: "enqueue", Try: c.enqueue, IsProven: true, IsSampled: true}
	dequeue := load.Step{Operation: "dequeue", Try: c.dequeue, IsProven: true, IsRead: true, Allowance: w.queue.RedeliveryTimeout()}
	if check.Occasion == load.BeforeLoad {
		enqueue.Try = check.Probe
		dequeue.Try = c.dequeueWarmUp
	}
	return load.Checklist{Steps: []load.Step{enqueue, dequeue}}
}

// enqueue makes room first once an enqueue has failed, because the check itself may have filled a bounded queue.
func (c *queueChecker) enqueue(ctx context.Context, node int) load.Attempt {
	if c.mayBeFull.Load() {
		c.take(ctx, node)
	}
	a := c.check.Probe(ctx, node)
	if a.Outcome != cluster.Acknowledged && !a.NotLeader {
		c.mayBeFull.Store(true)
		c.workload.queue.Declare(ctx, c.workload.Nodes[node], c.workload.Namespace) // a fault may have removed the whole queue
	}
	return a
}

// dequeue succeeds with a message whose acknowledgement is confirmed. The workload's consumers may take every message. So beside
// them, an empty queue counts too, if some message has made its way during the check.
func (c *queueChecker) dequeue(ctx context.Context, node int) load.Attempt {
	event, a := c.take(ctx, node)
	hasRivals := c.check.Occasion == load.DuringLoad || c.workload.begun.Load() > c.begun
	if event != history.DequeueEmpty || hasRivals && c.workload.confirmed.Load() > c.confirmed {
		return a
	}
	if q, ok := c.workload.queue.(consumerGroup); ok && !hasRivals {
		c.closeOnce.Do(q.CloseConsumers) // an idle member of a consumer group would keep its partitions
	}
	nodes := load.Env{Nodes: c.workload.Nodes, Serving: c.workload.Serving}.Remaining()
	if c.check.Probe(ctx, node).Outcome != cluster.Acknowledged {
		c.check.Probe(ctx, nodes[int(c.turns.Add(1))%len(nodes)].Index)
	}
	return load.Attempt{WriteResult: cluster.WriteResult{Err: errNotDelivered}}
}

// take consumes a message. After a delivery, the attempt has the result of the acknowledgement.
func (c *queueChecker) take(ctx context.Context, node int) (history.QueueEventType, load.Attempt) {
	var d delivery
	a := c.check.Do(ctx, node, func(load.Call) (load.Request, bool) {
		r := c.workload.dequeue(false)
		r.Send = func(ctx context.Context, n cluster.NodeConfig, _ func()) load.Result {
			d = c.workload.consume(ctx, n, false)
			return load.Result{WriteResult: d.fetch, Data: d.event.String()}
		}
		return r, true
	})
	if d.event.IsDelivery() {
		a.WriteResult = inStep("ack", d.ack)
	}
	return d.event.Type, a
}

// dequeueWarmUp finds out whether a node delivers at all. A standby may always find the queue empty.
func (c *queueChecker) dequeueWarmUp(ctx context.Context, node int) load.Attempt {
	w := c.workload
	queue := c.check.Namespace
	w.queue.Enqueue(ctx, w.Nodes[node], queue, fmt.Sprintf("%s/liveness-%d", queue, c.turns.Add(1)), nil)
	d := w.queue.Dequeue(ctx, w.Nodes[node], queue)
	switch {
	case d.Outcome != cluster.Acknowledged:
		return load.Attempt{WriteResult: d.WriteResult}
	case !d.Found:
		return load.Attempt{WriteResult: cluster.WriteResult{Err: errNotDelivered}}
	}
	return load.Attempt{WriteResult: d.Ack(ctx)}
}
