package checksystem

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/runner/workload/queue"
)

// partitionedLog returns nil for a system without logs.
func (c *testCluster) partitionedLog() cluster.Log {
	if log, ok := c.server.(cluster.Log); ok && log.LogSettings().Partitions > 0 {
		return log
	}
	return nil
}

// checkPartitions appends to each partition, and expects each record in each group.
func (c *testCluster) checkPartitions(ctx context.Context, log cluster.Log) (string, error) {
	node, err := c.primary(ctx)
	if err != nil {
		return "", err
	}
	if err := explain(log.DeclareLog(ctx, node, c.queue())); err != nil {
		return "", fmt.Errorf("declare: %w", err)
	}
	rounds, sent := 1, map[string]cluster.Record{}
	if c.Guarantees.ExactlyOnce { // the second shows whether the commits of the first have worked
		rounds = 2
	}
	for range rounds {
		added, err := c.produceToAll(ctx, log, node, len(sent))
		maps.Copy(sent, added)
		for i := 0; i < max(log.LogSettings().Groups, 1) && err == nil; i++ {
			err = c.checkGroup(ctx, log, node, fmt.Sprintf("%s-g%d", c.queue(), i), sent, maps.Clone(added))
		}
		if err != nil {
			return "", err
		}
	}
	return fmt.Sprintf("each group consumed %d records; those without a commit were delivered again", len(sent)), nil
}

// produceToAll appends two records to each partition, and returns them by their messages.
func (c *testCluster) produceToAll(ctx context.Context, log cluster.Log, node cluster.NodeConfig, first int) (map[string]cluster.Record, error) {
	partitions, sent := log.LogSettings().Partitions, map[string]cluster.Record{}
	for i := range 2 * partitions {
		r := cluster.Record{Partition: i % partitions, Message: fmt.Sprintf("message %s %d", hardToEncode, first+i)}
		var result cluster.WriteResult
		r.Offset, result = log.Produce(ctx, node, c.queue(), r.Partition, r.Message, nil)
		if err := explain(result); err != nil {
			return nil, fmt.Errorf("produce: %w", err)
		}
		sent[r.Message] = r
	}
	return sent, nil
}

// checkGroup replaces the first member that gets records before it commits them.
func (c *testCluster) checkGroup(ctx context.Context, log cluster.Log, node cluster.NodeConfig, group string, sent, missing map[string]cluster.Record) error {
	consumer := log.NewConsumer(c.queue(), group)
	defer func() { consumer.Close() }()
	isReplaced, limit := false, c.deliveryLimit(log.LogSettings().Redelivery)
	for progressed, ticks := time.Now(), time.Tick(readInterval); len(missing) > 0; {
		records, result := consumer.Poll(ctx, node)
		if err := explain(result); err != nil && (result.Outcome != cluster.Refused || time.Since(progressed) > limit) {
			return fmt.Errorf("poll: %w", err)
		}
		if len(records) > 0 && !isReplaced {
			consumer.Close()
			consumer, isReplaced, progressed = log.NewConsumer(c.queue(), group), true, time.Now()
			continue
		}
		before := len(missing)
		if err := c.tickOff(records, sent, missing); err != nil {
			return err
		}
		if err := explain(queue.Commit(ctx, node, consumer, records)); err != nil {
			return fmt.Errorf("commit: %w", err)
		}
		if len(missing) < before {
			progressed = time.Now()
		}
		if time.Since(progressed) > limit {
			return fmt.Errorf("%q was not delivered to group %s within %v: start new groups at the oldest record, turn off automatic commits, "+
				"or raise guarantees.redelivery", slices.Min(slices.Collect(maps.Keys(missing))), group, limit)
		}
		if !wait.For(ctx, ticks) {
			return context.Cause(ctx)
		}
	}
	return nil
}

// tickOff removes the records of a poll from the missing ones.
func (c *testCluster) tickOff(records []cluster.Record, sent, missing map[string]cluster.Record) error {
	for _, r := range records {
		if err := compareRecord(r, sent); err != nil {
			return err
		}
		if _, isNew := missing[r.Message]; !isNew && c.Guarantees.ExactlyOnce {
			return fmt.Errorf("poll returned %q again: if the service expects the next offset in a commit, add 1 to it", r.Message)
		}
		delete(missing, r.Message)
	}
	return nil
}

func compareRecord(got cluster.Record, sent map[string]cluster.Record) error {
	switch want, isSent := sent[got.Message]; {
	case !isSent:
		return fmt.Errorf("poll returned %.200q, which was not produced", got.Message)
	case got.Partition != want.Partition:
		return fmt.Errorf("poll returned %q in partition %d, but it was sent to partition %d", got.Message, got.Partition, want.Partition)
	case want.Offset >= 0 && got.Offset != want.Offset:
		return fmt.Errorf("poll returned %q at offset %d, but produce returned %d", got.Message, got.Offset, want.Offset)
	}
	return nil
}
