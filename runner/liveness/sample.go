package liveness

import (
	"context"
	"fmt"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/runner/load"
)

// Retries would forgive a service that fails a large share of its requests. So a node must also serve a sample: at most maxFailures
// of sampleSize requests in a row may fail.
const (
	sampleSize  = 40
	maxFailures = 5
)

// A sample ends early while none of its requests has failed.
const (
	minCleanSize = 12
	maxCleanTime = time.Second // for all operations of a node
	keysPerShard = 10          // such a sample misses a shard once in 22,000 times
)

// samples returns a task for the sample of each operation and node. isSuspect says that a request has failed since the recovery.
func samples(c *Config, tasks []task, isSuspect bool) []task {
	tasks = slices.DeleteFunc(slices.Clone(tasks), func(t task) bool { return !t.IsSampled })
	nodesOf := map[string]int{}
	for _, t := range tasks {
		nodesOf[t.Operation]++
	}
	for i, t := range tasks {
		s := &sample{config: c, step: t.Step, isShared: t.node == cluster.AnyNode, isSuspect: isSuspect}
		s.cleanSize = max(minCleanSize, sampleSize/len(tasks))
		s.cleanTime = maxCleanTime / time.Duration(len(nodesOf))
		if c.Traits.Sharded {
			s.cleanSize = max(s.cleanSize, keysPerShard*len(c.Nodes)/nodesOf[t.Operation])
			s.cleanTime = max(s.cleanTime, c.Limit)
		}
		tasks[i].Try = s.take
		tasks[i].IsPatient = true
	}
	return tasks
}

// sample repeats an operation. Its attempts do not overlap.
type sample struct {
	config    *Config
	step      load.Step
	isShared  bool
	isSuspect bool
	cleanSize int
	cleanTime time.Duration
	hasFailed bool // in any attempt
}

// take fails if too many requests do. Refusals do not count.
func (s *sample) take(ctx context.Context, node int) load.Attempt {
	began := s.config.Elapsed()
	var sent, failures int
	var problem string
	var isServed bool
	for failures <= maxFailures && !s.isComplete(sent, s.config.Elapsed()-began) && ctx.Err() == nil {
		r := s.send(ctx, node)
		sent++
		isWrongNode := r.outcome == redirected || r.outcome == refused && s.isShared && isReplica(s.config, node)
		switch {
		case isWrongNode && sent == 1:
			return load.Attempt{WriteResult: cluster.WriteResult{NotLeader: true, Body: r.problem}}
		case r.outcome == throttled, r.outcome == skipped:
			return load.Attempt{IsSkipped: true}
		case r.outcome == served:
			isServed = true
		case r.outcome == failed:
			failures++
			problem = r.problem
			s.hasFailed = true
		}
		if s.config.IsPaced {
			wait.Sleep(ctx, s.config.Interval)
		}
	}
	if failures*sampleSize > maxFailures*sent {
		return FromError(fmt.Errorf("%d of %d requests in a row failed: %s", failures, sent, problem))
	}
	if !isServed {
		return load.Attempt{IsSkipped: true}
	}
	return FromError(nil)
}

// send waits for a rate limit only if requests have failed. Otherwise the sample is not worth the time.
func (s *sample) send(ctx context.Context, node int) result {
	deadline := s.config.Elapsed() + s.config.Limit
	for {
		r := attempt(ctx, s.config, s.step, node)
		mayWait := (s.isSuspect || s.hasFailed) && r.began < deadline
		if r.outcome != throttled || !mayWait || !wait.Sleep(ctx, max(r.retryAfter, s.config.Interval)) {
			return r
		}
	}
}

func (s *sample) isComplete(sent int, took time.Duration) bool {
	if !s.hasFailed {
		return sent >= s.cleanSize || took >= s.cleanTime && !s.isSuspect
	}
	return sent >= max(sampleSize, s.cleanSize)
}
