package describe

import (
	"cmp"
	"context"
	"time"

	"chaosctl/cluster"
)

// Values of Guarantees.Delivery.
const (
	atLeastOnce = "at-least-once"
	exactlyOnce = "exactly-once"
	bestEffort  = "best-effort"
)

const (
	queueWorkload     = "queue"
	defaultRedelivery = 5 * time.Second
	maxRedelivery     = time.Hour
)

// checkQueue sets the defaults of a service with queues, and finds the mistakes about them.
func checkQueue(d *Definition, m *mistakes) {
	g := &d.Guarantees
	_, hasRedelivery := m.positions["guarantees.redelivery"]
	if d.Queue != nil {
		completeLog(d, m)
	}
	if d.Queue != nil || g.Ordered || hasRedelivery || d.Defaults.Workload == queueWorkload {
		if isPromised, isStated := g.statement().Get(atLeastOnce); isStated && !isPromised {
			g.Delivery = bestEffort
		}
		g.Delivery = cmp.Or(g.Delivery, atLeastOnce)
	}
	if g.Delivery == "" {
		return
	}
	if d.Client == nil && d.Queue == nil {
		m.add("client", "it is missing: queues need a client with enqueue, dequeue and ack, or the section queue")
	}
	if hasRedelivery && (g.Redelivery <= 0 || g.Redelivery > maxRedelivery) {
		m.add("guarantees.redelivery", "%v must be above 0 and at most 1h", g.Redelivery)
	}
}

// queueAdapter is an adapter for a service with queues.
type queueAdapter struct{ *clientAdapter }

var _ cluster.Queue = queueAdapter{}

// CloseConsumers closes the idle connections, each of which may be a member of a consumer group.
func (a queueAdapter) CloseConsumers() { a.program.CloseAllIdle() }

// Declare implements cluster.Queue.
func (a queueAdapter) Declare(ctx context.Context, n cluster.NodeConfig, queue string) cluster.WriteResult {
	return a.program.Declare(ctx, n.Index, queue)
}

// Enqueue implements cluster.Queue.
func (a queueAdapter) Enqueue(ctx context.Context, n cluster.NodeConfig, queue, message string, sent func()) cluster.WriteResult {
	return a.ledger.record("enqueue", queue, message, func() cluster.WriteResult { return a.program.Enqueue(ctx, n.Index, queue, message, sent) })
}

// Dequeue implements cluster.Queue.
func (a queueAdapter) Dequeue(ctx context.Context, n cluster.NodeConfig, queue string) cluster.Delivery {
	return a.program.Dequeue(ctx, n.Index, queue)
}

// RedeliveryTimeout implements cluster.Queue.
func (a queueAdapter) RedeliveryTimeout() time.Duration {
	return a.redelivery
}
