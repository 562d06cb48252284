package queue_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics"
)

const partitions = 3

// partitionedLog has offsets with gaps, and groups whose members keep their partitions until they are closed. Then the group
// rebalances for longer than it promises.
type partitionedLog struct {
	*broker
	records [partitions][]cluster.Record
	next    [partitions]int64
	groups  map[string]*consumerGroup
}

type consumerGroup struct {
	owners    [partitions]*consumer
	committed [partitions]int // records
	stableAt  time.Time
}

type consumer struct {
	*partitionedLog
	*consumerGroup
	name     string // of the group
	position [partitions]int
}

func (*partitionedLog) LogSettings() cluster.LogSettings {
	return cluster.LogSettings{Partitions: partitions, Groups: 2, Redelivery: redelivery}
}

func (l *partitionedLog) DeclareLog(ctx context.Context, n cluster.NodeConfig, log string) cluster.WriteResult {
	return l.Declare(ctx, n, log)
}

func (l *partitionedLog) Produce(_ context.Context, _ cluster.NodeConfig, _ string, p int, message string, _ func()) (int64, cluster.WriteResult) {
	var offset int64
	result := l.request(true, func() {
		if offset = l.next[p]; l.shows("truncates") {
			return
		}
		if l.next[p] += 2; !l.shows("drops") && !l.shows("drops and sticks") {
			l.records[p] = append(l.records[p], cluster.Record{Partition: p, Offset: offset, Message: message})
		}
		if l.shows("copies") {
			l.records[p] = append(l.records[p], cluster.Record{Partition: p, Offset: offset + 1, Message: message})
		}
	})
	if result.Outcome != cluster.Acknowledged || l.defect == "hides offsets" {
		return cluster.NoOffset, result
	}
	if l.defect == "renumbers" {
		offset++
	}
	return offset, result
}

func (l *partitionedLog) NewConsumer(_, group string) cluster.Consumer {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.groups[group] == nil {
		l.groups[group] = &consumerGroup{}
	}
	return &consumer{partitionedLog: l, consumerGroup: l.groups[group], name: group}
}

func (c *consumer) Poll(_ context.Context, n cluster.NodeConfig) (records []cluster.Record, result cluster.WriteResult) {
	if c.defect == "follower" && n.Index == 1 {
		return nil, cluster.WriteResult{Outcome: cluster.Refused, NotLeader: true}
	}
	result = c.request(false, func() {
		for p := range partitions {
			isStuck := p == 0 && (c.defect == "sticks" || c.defect == "drops and sticks")
			if c.owners[p] == nil && time.Now().After(c.stableAt) && !isStuck && c.rand.IntN(2) == 0 {
				c.owners[p], c.position[p] = c, c.committed[p]
			}
			if c.owners[p] == c {
				batch := c.records[p][c.position[p]:min(c.position[p]+3, len(c.records[p]))]
				c.position[p] += len(batch)
				records = append(records, batch...)
			}
		}
		if c.defect == "skips in one group" && c.name == "q-g1" {
			records = slices.DeleteFunc(records, func(r cluster.Record) bool { return r.Offset == 8 })
		}
		if c.defect == "reverses" {
			slices.Reverse(records)
		}
	})
	return records, result
}

func (c *consumer) Commit(_ context.Context, _ cluster.NodeConfig, p int, offset int64) cluster.WriteResult {
	return c.request(true, func() {
		c.committed[p] = max(c.committed[p], 1+slices.IndexFunc(c.records[p], func(r cluster.Record) bool { return r.Offset == offset }))
		if c.shows("rewinds") {
			c.position[p] = max(0, c.position[p]-2)
		}
	})
}

func (c *consumer) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for p, owner := range c.owners {
		if owner == c {
			if c.owners[p] = nil; c.rand.IntN(4) == 0 {
				c.stableAt = time.Now().Add(7 * redelivery)
			}
		}
	}
}

func TestDefectsOfLogs(t *testing.T) {
	t.Parallel()
	asLog := func(b *broker) cluster.Server { return &partitionedLog{broker: b, groups: map[string]*consumerGroup{}} }
	expectVerdicts(t, asLog, map[string]verdicts{
		"none":               {},
		"follower":           {},
		"hides offsets":      {},
		"drops":              {"lost_messages": metrics.Fail},
		"skips in one group": {"lost_messages": metrics.Fail},
		"truncates":          {"lost_messages": metrics.Fail, "offset_conflicts": metrics.Fail},
		"renumbers":          {"offset_conflicts": metrics.Fail},
		"copies":             {"repeated_messages": metrics.Fail},
		"rewinds":            {"repeated_messages": metrics.Fail},
		"reverses":           {"reordered_messages": metrics.Fail},
		"sticks":             {"lost_messages": metrics.Inconclusive, "repeated_messages": metrics.Inconclusive},
		"drops and sticks":   {"lost_messages": metrics.Fail, "repeated_messages": metrics.Inconclusive},
	})
}
