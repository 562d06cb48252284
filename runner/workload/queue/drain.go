package queue

import (
	"context"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

const (
	// giveUpAfter is the number of redelivery timeouts without progress after which the drain ends without a proof.
	giveUpAfter = 10
	// missingGrace is the number of redelivery timeouts that a missing message gets. Only a cycle that is about to fail waits so long.
	missingGrace = 3
	// pollsPerTimeout is how often an empty queue is asked during one redelivery timeout.
	pollsPerTimeout = 10
)

// drain consumes messages until the remaining nodes find the queue empty in one round that began after every redelivery was due. It marks the
// last dequeue of that round. Without the mark, the checkers are inconclusive.
func (w *workload) drain(ctx context.Context, do func(load.Request) history.Operation) error {
	timeout := max(w.queue.RedeliveryTimeout(), time.Millisecond)
	if q, ok := w.queue.(consumerGroup); ok {
		q.CloseConsumers() // an idle member of a consumer group would keep its partitions
	}
	// Timers of redelivery may have started again with a restart or an election, so the wait begins now at the earliest.
	d := drainer{workload: w, do: do, inDoubt: time.Now(), progressed: time.Now()}
	isOverdue := func() bool { return time.Since(d.progressed) >= drainLimit(w.Env, timeout) }
	for ticks := time.Tick(timeout / pollsPerTimeout); len(w.Remaining()) > 0; {
		isLast, isDue := isOverdue(), time.Since(d.inDoubt) >= timeout
		if w.isMissing() {
			isDue = time.Since(d.inDoubt) >= missingGrace*timeout && d.hasReachedEnd(ctx, isLast) && time.Since(d.progressed) >= timeout
		}
		if d.round(ctx, isDue) || isLast && isOverdue() || !wait.For(ctx, ticks) {
			break
		}
	}
	return nil
}

// drainLimit returns how long a drain goes on without progress.
func drainLimit(env load.Env, redelivery time.Duration) time.Duration {
	return max(giveUpAfter*redelivery, env.Timeout+missingGrace*redelivery)
}

type drainer struct {
	*workload
	do         func(load.Request) history.Operation
	inDoubt    time.Time // when a message was last left without a confirmed acknowledgement, or a node last failed
	progressed time.Time // when a message of a client was last consumed for the first time
	awaited    []string  // the acknowledged markers
}

// hasReachedEnd sends markers and reports whether they have arrived, because a group that rebalances finds a full queue empty.
// If only some arrive, a partition may still be unassigned. Once the time for that is over, the queue has lost the others too.
func (d *drainer) hasReachedEnd(ctx context.Context, isOverdue bool) bool {
	if nodes := d.Remaining(); len(d.awaited) == 0 {
		d.queue.Declare(ctx, nodes[d.markers.failed%len(nodes)], d.Namespace) // a fault may have removed the whole queue
	}
	for len(d.awaited) < markersAtOnce && !isOverdue {
		message, op := d.markers.send(d.Env, d.do, d.enqueueMessage)
		if op.Outcome != history.OK {
			return false
		}
		d.awaited = append(d.awaited, message)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if isOverdue {
		return slices.ContainsFunc(d.awaited, func(marker string) bool { return d.consumed[marker] })
	}
	return !slices.ContainsFunc(d.awaited, func(marker string) bool { return !d.consumed[marker] })
}

// round empties one node after the other. It reports whether that proved the queue to be empty.
func (d *drainer) round(ctx context.Context, isDue bool) (isProof bool) {
	isQuiet, hasAnswer := isDue, false
	nodes := d.Remaining()
	for i, node := range nodes {
		for hasMore := true; hasMore && ctx.Err() == nil; {
			r := d.dequeue(false)
			r.Route = load.To(node.Index)
			r.Send = func(ctx context.Context, n cluster.NodeConfig, _ func()) load.Result {
				event, result := d.take(ctx, n)
				isEmpty := event.Type == history.DequeueEmpty
				isQuiet, hasAnswer = isQuiet && (isEmpty || result.NotLeader), hasAnswer || isEmpty
				if isProof = isQuiet && hasAnswer && i == len(nodes)-1; isProof {
					result.ID = history.FinalRead
				}
				// A queue may repeat a message forever.
				hasMore = event.IsDelivery() && time.Since(d.progressed) < d.queue.RedeliveryTimeout()
				return load.Result{WriteResult: result, Data: event.String()}
			}
			d.do(r)
		}
	}
	return isProof
}

// take consumes one message, and records progress and doubt.
func (d *drainer) take(ctx context.Context, n cluster.NodeConfig) (history.QueueEvent, cluster.WriteResult) {
	before := d.consumedCount()
	taken := d.consume(ctx, n, false)
	event, result := taken.event, taken.fetch
	if d.consumedCount() > before && d.isProgress(event.Message) {
		d.progressed = time.Now()
	}
	if event.Type == history.DequeueEmpty || event.Type == history.Consumed || result.NotLeader {
		return event, result
	}
	if !event.IsDelivery() {
		d.queue.Declare(ctx, n, d.Namespace) // a fault may have removed the whole queue, which only an empty one can show
	}
	d.inDoubt = time.Now()
	return event, result
}

func (w *workload) consumedCount() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.consumed)
}

// isProgress leaves out markers without an acknowledgement, of which the drain may send any number.
func (w *workload) isProgress(message string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	isAcked, isSent := w.enqueued[message]
	return isAcked || isSent && !strings.HasSuffix(message, markerSuffix)
}

// isMissing reports whether an acknowledged message has not been consumed.
func (w *workload) isMissing() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	for message, isAcked := range w.enqueued {
		if isAcked && !w.consumed[message] {
			return true
		}
	}
	return false
}

// consumerGroup is a cluster.Queue whose idle connections may be members of a consumer group.
type consumerGroup interface{ CloseConsumers() }
