package cycle

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/input/bounded"
	"chaosctl/runner/event"
)

// Limits of the warm-up.
const (
	warmupWriteTimeout = 5 * time.Second // of one write, unless the system allows more
	maxWarmupTries     = 100_000         // more than fit into its time, so that the writes of all nodes have different numbers
	visibilityTimeout  = time.Second     // until every node shows it

	// A node is read-only once it has promptly refused writes for refusalTimeout, or promptly failed them for errorTimeout.
	refusalTimeout = time.Second
	errorTimeout   = 3 * time.Second
	promptResponse = 500 * time.Millisecond
)

// warmupLimits returns the time for one write, which may have to connect first, and for all attempts on a node.
func (r *Runner) warmupLimits() (write, total time.Duration) {
	write = max(warmupWriteTimeout, 2*r.RequestTimeout)
	return write, max(2*write, r.Settings.ReadyTimeout, r.Settings.MaxRecovery)
}

// warmUp writes to a separate namespace until one write is acknowledged, and waits until the nodes
// show it. A system that refuses the write would refuse the whole workload, so the campaign ends
// with the system's own message.
func (c *cycle) warmUp(ctx context.Context) error {
	if c.workload.WarmUp == nil {
		c.recordUsage(ctx)
		c.findWriters(ctx, "")
		c.warmedUp = true
		return nil
	}
	space := c.ownName(fmt.Sprintf("chaos-warmup-c%d", c.number))
	writeTimeout, timeout := c.warmupLimits()
	began := time.Now()
	deadline := began.Add(timeout)
	limited, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	var last cluster.WriteResult
	poll(limited, func(try int) bool {
		writeCtx, cancel := context.WithTimeout(limited, writeTimeout)
		defer cancel()
		node := c.nodes.Nodes()[c.leader(writeCtx, c.allNodes()[0])].Config()
		result := c.workload.WarmUp(writeCtx, node, space, try)
		if try > 1 && result.Outcome != cluster.Acknowledged && !time.Now().Before(deadline) {
			return true // the limit has interrupted it, so the attempt before says more about the system
		}
		last = result
		isFinal := isRefusal(last) && !last.NotLeader && try > 1 && time.Since(began) >= refusalTimeout || !c.isRunning(node.Index)
		return last.Outcome == cluster.Acknowledged || isFinal || bounded.Exceeded(last.Err)
	})
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case bounded.Exceeded(last.Err):
		return &event.StopReason{Code: event.HarnessFailed, Message: "the warm-up write: " + last.Err.Error()}
	case isRefusal(last):
		return &event.StopReason{Code: event.WriteRefused, Message: fmt.Sprintf(
			"the system refused the warm-up write (status %d): %s", last.Code, last.Body)}
	case last.Outcome != cluster.Acknowledged:
		return c.clusterFailed(fmt.Errorf("no warm-up write was acknowledged within %v: %s", timeout, describe(last)))
	}
	c.recordUsage(ctx)
	var visible sync.WaitGroup
	visible.Go(func() { c.awaitVisible(ctx, space) })
	c.findWriters(ctx, space)
	visible.Wait()
	c.sampling.Wait()
	c.warmedUp = true
	return nil
}

// findWriters finds the nodes that accept changes, if clients use no leader. Others may be read-only replicas.
func (c *cycle) findWriters(ctx context.Context, space string) {
	if leader, err := c.Server.Leader(ctx, c.configs()); err != nil || leader != cluster.AnyNode && c.Roles.Of(leader).Serves {
		return
	}
	accepts := make([]bool, c.Settings.Nodes)
	var nodes sync.WaitGroup
	serving := c.allNodes()
	for _, i := range serving {
		n := c.nodes.Nodes()[i].Config()
		if accepts[i] = i == serving[0] || c.workload.WarmUp == nil; accepts[i] { // it had the first warm-up write
			continue
		}
		nodes.Go(func() { accepts[i] = c.acceptsWrites(ctx, n, space) })
	}
	nodes.Wait()
	for node, ok := range accepts {
		if ok {
			c.history.Writers = append(c.history.Writers, node)
		}
	}
	c.lastWriters = c.history.Writers
}

// acceptsWrites writes to a node until it acknowledges or proves to be read-only. A slow failure proves nothing: the node may still
// be connecting to its peers.
func (c *cycle) acceptsWrites(ctx context.Context, n cluster.NodeConfig, space string) (accepts bool) {
	writeTimeout, timeout := c.warmupLimits()
	if c.lastWriters != nil && !slices.Contains(c.lastWriters, n.Index) { // an earlier cycle has waited in vain
		timeout = refusalTimeout
	}
	retrying, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	promptSince := time.Now()
	poll(retrying, func(try int) bool {
		limited, cancel := context.WithTimeout(ctx, writeTimeout)
		defer cancel()
		began := time.Now()
		result := c.workload.WarmUp(limited, n, space, n.Index*maxWarmupTries+try)
		if time.Since(began) > promptResponse && (try == 1 || !isRefusal(result)) {
			promptSince = time.Now()
		}
		accepts = result.Outcome == cluster.Acknowledged
		return accepts || time.Since(promptSince) >= errorTimeout || isRefusal(result) && time.Since(promptSince) >= refusalTimeout
	})
	return accepts
}

// isRefusal reports whether a node was reached and refused a write.
func isRefusal(r cluster.WriteResult) bool { return r.Outcome == cluster.Refused && r.Code != 0 }

// awaitVisible waits until every node shows the warm-up write. A node that never does is
// no error yet: the checkers judge it after the workload.
func (c *cycle) awaitVisible(ctx context.Context, space string) {
	if c.workload.Read == nil {
		return
	}
	limited, cancel := context.WithTimeout(ctx, visibilityTimeout)
	defer cancel()
	var nodes sync.WaitGroup
	for _, i := range c.allNodes() {
		n := c.nodes.Nodes()[i]
		nodes.Go(func() {
			poll(limited, func(int) bool {
				contents, err := c.readWithinLimits(limited, c.workload.Read, n.Config(), space)
				return err == nil && len(contents.Rows) > 0
			})
			if c.Sharded { // most nodes never get the key
				cancel()
			}
		})
	}
	nodes.Wait()
}

func describe(r cluster.WriteResult) string {
	if r.Err != nil {
		return r.Err.Error()
	}
	if r.Body != "" {
		return fmt.Sprintf("status %d: %s", r.Code, r.Body)
	}
	return fmt.Sprintf("status %d", r.Code)
}

// Interval between two polls.
const (
	minPollInterval = time.Millisecond
	maxPollInterval = 100 * time.Millisecond
)

// poll calls check at growing intervals until it returns true or ctx ends.
func poll(ctx context.Context, check func(try int) bool) {
	interval := minPollInterval
	timer := time.NewTimer(0)
	defer timer.Stop()
	for try := 1; ; try++ {
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		}
		if check(try) {
			return
		}
		timer.Reset(interval)
		interval = min(interval*3/2, maxPollInterval)
	}
}
