package checksystem

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/sys/wait"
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
	settings, sent := log.LogSettings(), map[string]cluster.Record{}
	for i := range 2 * settings.Partitions {
		r := cluster.Record{Partition: i % settings.Partitions, Message: fmt.Sprintf("message %s %d", hardToEncode, i)}
		var result cluster.WriteResult
		r.Offset, result = log.Produce(ctx, node, c.queue(), r.Partition, r.Message, nil)
		if err := explain(result); err != nil {
			return "", fmt.Errorf("produce: %w", err)
		}
		sent[r.Message] = r
	}
	for i := range max(settings.Groups, 1) {
		if err := c.checkGroup(ctx, log, node, fmt.Sprintf("%s-g%d", c.queue(), i), sent); err != nil {
			return "", err
		}
	}
	return fmt.Sprintf("each group consumed %d records; those without a commit were delivered again", len(sent)), nil
}

// checkGroup replaces the first member that gets records before it commits them.
func (c *testCluster) checkGroup(ctx context.Context, log cluster.Log, node cluster.NodeConfig, group string, sent map[string]cluster.Record) error {
	consumer := log.NewConsumer(c.queue(), group)
	defer func() { consumer.Close() }()
	missing, isReplaced, limit := maps.Clone(sent), false, c.deliveryLimit(log.LogSettings().Redelivery)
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
		for _, r := range records {
			if err := compareRecord(r, sent); err != nil {
				return err
			}
			if err := explain(consumer.Commit(ctx, node, r.Partition, r.Offset)); err != nil {
				return fmt.Errorf("commit: %w", err)
			}
			if _, isNew := missing[r.Message]; isNew {
				progressed = time.Now()
			}
			delete(missing, r.Message)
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
