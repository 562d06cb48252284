package queue

import (
	"context"
	"time"

	"chaosctl/cluster"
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
	ticker := time.NewTicker(timeout / pollsPerTimeout)
	defer ticker.Stop()
	// Timers of redelivery may have started again with a restart or an election, so the wait begins now at the earliest.
	d := drainer{workload: w, do: do, inDoubt: time.Now(), progressed: time.Now()}
	for time.Since(d.progressed) < max(giveUpAfter*timeout, w.Timeout+missingGrace*timeout) {
		wait := timeout
		if w.isMissing() {
			wait *= missingGrace
		}
		if d.round(ctx, time.Since(d.inDoubt) >= wait) {
			break
		}
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
	}
	return nil
}

type drainer struct {
	*workload
	do         func(load.Request) history.Operation
	inDoubt    time.Time // when a message was last left without a confirmed acknowledgement, or a node last failed
	progressed time.Time // when a message of a client was last consumed for the first time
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
	event, result := d.consume(ctx, n, false)
	if d.consumedCount() > before && d.wasEnqueued(event.Message) {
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

func (w *workload) wasEnqueued(message string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	_, found := w.enqueued[message]
	return found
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
