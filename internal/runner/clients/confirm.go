package clients

import (
	"context"
	"slices"
	"time"

	"chaosctl/internal/sys/outage"
	"chaosctl/internal/sys/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

const (
	maxSampleTime = time.Second          // for the sample of a service that shows no failure
	maxBurst      = 3 * outage.MinStreak // changes that do not wait for the rate of the probes
	keysPerNode   = 10                   // of a sharded service; such a sample misses a shard once in 22,000 times
	readsPerNode  = 4
	maxRechecks   = 8 // failed requests that are tried again
)

// confirmation is the state of Confirm.
type confirmation struct {
	*Probes
	since, limit time.Duration
	seen         int // of Load.ended
	acks         int
	servers      []int // the nodes that have acknowledged a change
	trackers     map[int]*outage.Tracker
	failed       []history.Operation // planned requests that failed after the first acknowledgement
}

// Confirm follows AwaitService, because one acknowledgement is no recovery. It sends changes until the nodes that have failed some
// since a time have recovered, or have exceeded the limit. With takesSample, it sends some in any case. Then it tries again what has
// failed, and each kind of request at each node.
func (p *Probes) Confirm(ctx context.Context, since, limit time.Duration, takesSample bool) {
	if p.interval == 0 {
		return
	}
	c := confirmation{Probes: p, since: since, limit: limit, trackers: map[int]*outage.Tracker{}}
	for _, node := range p.load.serving() {
		if !slices.Contains(p.load.writers(), node) && p.isRunning(node) { // it may accept changes by now
			p.load.probe(ctx, c.client(), node, p.stop)
		}
	}
	if !c.sendChanges(ctx, takesSample) || p.load.config.Workload.Recheck == nil {
		return
	}
	requests := slices.Clone(c.failed[max(0, len(c.failed)-maxRechecks):])
	for _, node := range c.readers() {
		requests = append(requests, slices.Repeat([]history.Operation{{Node: node, Kind: history.Read}}, readsPerNode)...)
	}
	for _, node := range c.servers { // an overwrite, a conditional one, and a delete
		requests = append(requests, []history.Operation{{Node: node}, {Node: node, Expected: "any"}, {Node: node, Kind: history.Delete}}...)
		for _, id := range p.load.config.Workload.IDs {
			requests = append(requests, history.Operation{Node: node, ID: id})
		}
	}
	for _, op := range requests {
		if !c.recheck(ctx, op) {
			return
		}
	}
}

// sendChanges reports whether the service has recovered.
func (c *confirmation) sendChanges(ctx context.Context, takesSample bool) bool {
	l := c.load
	began, sample, sampleTime := l.config.Elapsed(), outage.MinStreak, maxSampleTime
	if l.config.Traits.Sharded {
		takesSample, sample, sampleTime = true, max(sample, keysPerNode*len(l.config.Nodes)), max(sampleTime, c.limit)
	}
	for sent := 0; ctx.Err() == nil; sent++ {
		c.follow()
		var open []int
		c.servers = slices.DeleteFunc(c.servers, func(node int) bool { return !c.isRunning(node) })
		for _, node := range c.servers {
			if t := c.trackers[c.server(node)]; t.IsOverdue() || t.IsStuck() {
				return false
			} else if t.IsOpen() {
				open = append(open, node)
			}
		}
		took := l.config.Elapsed() - began
		if len(open) == 0 && takesSample && c.acks < sample && took < sampleTime {
			open = c.servers
		}
		if len(open) == 0 || took > time.Minute+3*c.limit {
			return len(c.servers) > 0
		}
		node := open[sent%len(open)]
		op := l.probe(ctx, c.client(), node, c.stop)
		if op.Node != node && !l.isRouted() { // it no longer leads
			c.servers = slices.DeleteFunc(c.servers, func(other int) bool { return other == node })
		}
		if op.Outcome != history.OK || sent >= max(maxBurst, sample) || l.config.Rate > 0 {
			c.pause(ctx)
		}
	}
	return false
}

// client returns the first number of Load.Do, which does not run at the same time.
func (c *confirmation) client() int { return c.load.probeClient() + len(c.load.config.Nodes) }

// server returns the same number for all nodes if drivers choose among them.
func (c *confirmation) server(node int) int {
	if c.load.isRouted() {
		return 0
	}
	return node
}

// follow adds the responses that all clients have got since the last call.
func (c *confirmation) follow() {
	l := c.load
	l.mu.Lock()
	defer l.mu.Unlock()
	for ; c.seen < len(l.ended); c.seen++ {
		op := &l.operations[l.ended[c.seen]]
		isOK := op.Outcome == history.OK
		if op.Invoked < c.since || op.NotFound || op.Mismatch || !c.isRunning(op.Node) {
			continue
		}
		if !isOK && (!op.Probe || l.config.Traits.Sharded) && c.acks > 0 { // a small shard fails too few changes for an outage
			c.failed = append(c.failed, *op)
		}
		if op.Kind == history.Read || op.Outcome == history.Refused && l.config.MayRefuse {
			continue
		}
		if c.trackers[c.server(op.Node)] == nil {
			c.trackers[c.server(op.Node)] = &outage.Tracker{Limit: c.limit + c.limit/20} // the verdict may count from a little later
		}
		if c.trackers[c.server(op.Node)].Add(op.Invoked, op.Returned, isOK); isOK {
			if c.acks++; !slices.Contains(c.servers, op.Node) {
				c.servers = append(c.servers, op.Node)
			}
		}
	}
}

// readers returns the nodes that acknowledge changes, and those that have answered reads beside another node.
func (c *confirmation) readers() []int {
	l := c.load
	l.mu.Lock()
	defer l.mu.Unlock()
	var nodes []int
	for i := range l.operations {
		if op := &l.operations[i]; op.Kind == history.Read && op.Outcome == history.OK && !slices.Contains(nodes, op.Node) {
			nodes = append(nodes, op.Node)
		}
	}
	if len(nodes) < 2 && l.config.Leader != nil {
		nodes = nil
	}
	return slices.Compact(slices.Sorted(slices.Values(append(nodes, c.servers...))))
}

// recheck sends requests like an operation until one is served. It returns false if they have failed for longer than the limit.
func (c *confirmation) recheck(ctx context.Context, like history.Operation) bool {
	l, began := c.load, history.Unbounded
	isOwed := slices.Contains(c.servers, like.Node) || like.Kind == history.Read && slices.Contains(c.readers(), like.Node)
	for try := 1; isOwed && ctx.Err() == nil && c.isRunning(like.Node); try++ {
		l.mu.Lock()
		r, ok := l.config.Workload.Recheck(like)
		l.mu.Unlock()
		if !ok {
			break
		}
		r.Route = load.To(like.Node)
		op := l.Do(ctx, r)
		if op.Outcome == history.OK || op.NotFound || op.Mismatch {
			break
		}
		if began = min(began, op.Invoked); op.Returned-began > c.limit && try >= outage.MinTries {
			return false
		}
		like.Namespace, like.Key, like.Outcome, like.Code = op.Namespace, op.Key, op.Outcome, op.Code
		c.pause(ctx)
	}
	return true
}

// pause keeps the rate of the probes, but not if that would leave gaps in the evidence.
func (c *confirmation) pause(ctx context.Context) {
	wait.Sleep(ctx, min(c.interval, c.limit/outage.MinStreak))
}

func (l *Load) isRouted() bool {
	isRouted, _ := l.config.Routing.IsRouted() // the cycle reports the error
	return isRouted
}
