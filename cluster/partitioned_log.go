package cluster

import (
	"context"
	"time"
)

// Log is a Server whose queues have partitions, offsets and consumer groups. The workload queue prefers it to Queue.
type Log interface {
	// LogSettings describes each log. Settings without partitions mean that the system has no logs.
	LogSettings() LogSettings
	// DeclareLog creates a log with its partitions, unless it exists.
	DeclareLog(ctx context.Context, n NodeConfig, log string) WriteResult
	// Produce appends a message to a partition, and returns its offset or NoOffset. It calls sent, which may be nil, after the
	// last byte of the request.
	Produce(ctx context.Context, n NodeConfig, log string, partition int, message string, sent func()) (int64, WriteResult)
	// NewConsumer returns a new member of a group, which joins with its first poll. A new group starts at the oldest records.
	NewConsumer(log, group string) Consumer
}

// NoOffset is the offset of a record whose producer does not learn it.
const NoOffset = -1

// LogSettings describes the logs of a system.
type LogSettings struct {
	Partitions int           // numbered from 0
	Groups     int           // each must get every record; 0 means 1
	Redelivery time.Duration // how long a healthy cluster may need to reassign the partitions of a closed consumer
}

// Consumer is a member of a consumer group. Its calls never overlap. It is closed after a poll with an unknown outcome, and
// whenever records remain uncommitted.
type Consumer interface {
	// Poll returns the next records of the member's partitions, or none. It waits at most briefly.
	Poll(ctx context.Context, n NodeConfig) ([]Record, WriteResult)
	// Commit stores that the group has consumed a partition up to and including an offset.
	Commit(ctx context.Context, n NodeConfig, partition int, offset int64) WriteResult
	// Close ends the member without a commit. It must not block.
	Close()
}

// Record is a message at its position in a log.
type Record struct {
	Partition int
	Offset    int64
	Message   string
}
