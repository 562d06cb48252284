package checksystem

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/wait"
)

// queue returns the name of the queue of a check. It differs from the namespace of the keys, because a system may store both in one place.
func (c *testCluster) queue() string { return c.space + "-queue" }

// maxUnanswered is the number of dequeues that may get no response. A busy broker may drop a poll that has expired.
const maxUnanswered = 3

// checkQueue enqueues messages and expects each of them, also the first one, which a consumer takes without an acknowledgement.
func (c *testCluster) checkQueue(ctx context.Context) (string, error) {
	if log := c.partitionedLog(); log != nil {
		return c.checkPartitions(ctx, log)
	}
	q, ok := c.system.(cluster.Queue)
	if !ok {
		return "", nil
	}
	node, err := c.primary(ctx)
	if err != nil {
		return "", err
	}
	if err := explain(q.Declare(ctx, node, c.queue())); err != nil {
		return "", fmt.Errorf("declare: %w", err)
	}
	missing := map[string]bool{}
	for _, message := range valuesOf("message " + hardToEncode) {
		if err := explain(q.Enqueue(ctx, node, c.queue(), message, nil)); err != nil {
			return "", fmt.Errorf("enqueue: %w", err)
		}
		missing[message] = true
	}
	began, abandoned, sent := time.Now(), "", maps.Clone(missing)
	ticks := time.Tick(readInterval)
	for unanswered := 0; len(missing) > 0; {
		switch d := q.Dequeue(ctx, node, c.queue()); {
		case d.Outcome == cluster.Unknown && errors.Is(d.Err, os.ErrDeadlineExceeded) && unanswered < maxUnanswered:
			began, unanswered = time.Now(), unanswered+1 // a message that it took must return
		case d.Outcome != cluster.Acknowledged:
			return "", fmt.Errorf("dequeue: %w", explain(d.WriteResult))
		case d.Found && !sent[d.Message]:
			d.Abandon()
			return "", fmt.Errorf("dequeue returned %.200q, which was not enqueued", d.Message)
		case d.Found && abandoned == "":
			d.Abandon()
			began, abandoned = time.Now(), d.Message
		case d.Found:
			if err := explain(d.Ack(ctx)); err != nil {
				return "", fmt.Errorf("ack: %w", err)
			}
			delete(missing, d.Message)
		}
		if limit := c.deliveryLimit(q.RedeliveryTimeout()); len(missing) > 0 && time.Since(began) > limit {
			if len(missing) == 1 && missing[abandoned] {
				return "", fmt.Errorf("a message without an acknowledgement did not return within %v: let close end the connection, or raise guarantees.redelivery", limit)
			}
			return "", fmt.Errorf("%q was not delivered within %v", slices.Min(slices.Collect(maps.Keys(missing))), limit)
		}
		if !wait.For(ctx, ticks) {
			return "", context.Cause(ctx)
		}
	}
	return fmt.Sprintf("%d messages were consumed; one without an acknowledgement was delivered again", checkedRows), nil
}

// deliveryLimit returns how long polls may be empty. A consumer group may rebalance first.
func (c *testCluster) deliveryLimit(redelivery time.Duration) time.Duration {
	return max(3*redelivery, c.MaxRecovery)
}
