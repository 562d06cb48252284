package liveness

import (
	"context"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// Known holds the latencies of the operations that every node has served in an earlier cycle. Later cycles need not ask again.
type Known map[string]time.Duration

// baselineAttempts is the number of failures after which a node is taken not to serve an operation. A node that fails half of its
// requests rarely gets that far.
const baselineAttempts = 6

// baseline knows which nodes served each operation before the faults. That does not change after learn.
type baseline struct {
	config    *Config
	servers   map[string][]int
	latencies map[string]time.Duration
	// acknowledgers are those of the servers that did not just decline the operation.
	acknowledgers map[string][]int
	learned       int // the number of ended operations that Config.Usual reflects
}

func newBaseline(config *Config) *baseline {
	return &baseline{config: config, servers: map[string][]int{}, latencies: map[string]time.Duration{}, acknowledgers: map[string][]int{}}
}

func (b *baseline) learn(ctx context.Context, c *check) {
	writers := b.config.Writers
	if len(writers) == 0 {
		writers = b.config.Serving
	}
	for _, step := range slices.Concat(c.checklist().Steps, c.harnessSteps()) {
		name := step.Operation
		latency, isKnown := b.config.Known[name]
		switch {
		case isKnown && !step.IsSetup:
			b.servers[name] = b.allNodes(step)
			b.acknowledgers[name] = b.allNodes(step)
			b.latencies[name] = latency
		case step.IsRead:
			b.addWriters(step, writers, b.learnStep(ctx, c, step, b.allNodes(step)))
		default:
			b.addWriters(step, writers, b.learnStep(ctx, c, step, writers))
			if step.IsProven && len(b.config.Writers) == 0 && len(b.servers[name]) > 0 {
				writers = b.servers[name] // the others would cost their attempts for each change
			}
		}
	}
}

func (b *baseline) allNodes(step load.Step) []int {
	if step.Operation == readyOperation {
		all := history.Roles(nil).Serving(len(b.config.Nodes))
		return slices.DeleteFunc(all, func(node int) bool { return b.config.Nodes[node].Roles.Of(node).External })
	}
	return b.config.Serving
}

// learnStep returns the last attempt at each node.
func (b *baseline) learnStep(ctx context.Context, c *check, step load.Step, nodes []int) []result {
	results := make([]result, len(nodes))
	var running sync.WaitGroup
	for i, node := range nodes {
		running.Go(func() { results[i] = b.ask(ctx, step, node) })
	}
	running.Wait()
	name := step.Operation
	acknowledged := 0
	for _, r := range results {
		c.evidence.addResult(step, r)
		if r.outcome == served {
			acknowledged++
			b.acknowledgers[name] = append(b.acknowledgers[name], r.node)
		}
		if (r.outcome == served || r.outcome == declined) && !b.hasServed(step, r.node) {
			b.servers[name] = append(b.servers[name], r.node)
			b.latencies[name] = max(b.latencies[name], r.ended-r.began)
		}
	}
	if acknowledged == len(b.allNodes(step)) {
		b.config.Known[name] = b.latencies[name]
	}
	return results
}

// addWriters makes the writers that have failed a step owe it. If no node has served it, its description may be wrong instead.
func (b *baseline) addWriters(step load.Step, writers []int, results []result) {
	name := step.Operation
	if !step.IsOwedByWriters || len(b.servers[name]) == 0 {
		return
	}
	for _, r := range results {
		hasFailed := !r.isFinal() && r.outcome != redirected
		if hasFailed && slices.Contains(writers, r.node) {
			b.servers[name] = append(b.servers[name], r.node)
		}
	}
	slices.Sort(b.servers[name])
}

// ask returns the last attempt of a step at a node.
func (b *baseline) ask(ctx context.Context, step load.Step, node int) result {
	config := b.config
	deadline := config.Elapsed() + config.Limit
	for try := 1; ; try++ {
		r := attempt(ctx, config, step, node)
		if r.outcome == served && r.ended-r.began > config.Limit/10 && step.IsSampled && try == 1 {
			continue // a cold start is not the usual latency
		}
		if r.isFinal() || r.outcome == redirected {
			if config.IsPaced && r.outcome != skipped {
				wait.Sleep(ctx, config.Interval)
			}
			return r
		}
		hasTriedEnough := try >= baselineAttempts && r.outcome != throttled || r.began > deadline
		repeatsItself := step.Operation == readyOperation
		if hasTriedEnough || repeatsItself || !wait.Sleep(ctx, max(config.Interval, r.retryAfter)) {
			return r
		}
	}
}

// learnUsual adds the operations that have ended before the first fault to Config.Usual.
func (b *baseline) learnUsual(steps []load.Step) {
	firstFault := b.config.FirstFault()
	ended := b.config.Clients.Ended(0)[b.learned:]
	ended = slices.DeleteFunc(ended, func(op history.Operation) bool { return op.Returned >= firstFault })
	b.learned += len(ended)
	for _, step := range steps {
		b.config.Usual.learn(ended, step)
	}
}

func (b *baseline) hasServed(step load.Step, node int) bool {
	return slices.Contains(b.servers[step.Operation], node)
}

func (b *baseline) latency(step load.Step) time.Duration { return b.latencies[step.Operation] }

// debtors returns those of the owing nodes that must each serve a step, or only cluster.AnyNode if one of them is enough.
func (b *baseline) debtors(step load.Step, owing []int) []int {
	config := b.config
	servers := b.servers[step.Operation]
	if step.Operation == readyOperation {
		return each.Intersect(servers, owing)
	}
	if step.IsProven && !step.IsRead && len(config.Writers) > 0 {
		servers = config.Writers
	}
	candidates := each.Intersect(config.Serving, owing)
	if len(servers) == 0 && !step.IsProven && !b.wasAcknowledged(step) {
		return nil
	}
	if len(config.Serving) == 1 || len(candidates) == 0 {
		return candidates
	}
	remaining := each.Intersect(servers, owing)
	isLeadersJob := len(servers) == 1
	if step.IsShared || isLeadersJob || len(remaining) == 0 || config.Clients.IsRouted() {
		return []int{cluster.AnyNode}
	}
	return remaining
}

// wasAcknowledged finds the operations of an application that work only once it has data.
func (b *baseline) wasAcknowledged(step load.Step) bool {
	return slices.ContainsFunc(b.config.Clients.Ended(0), func(op history.Operation) bool {
		return op.ID == step.Operation && op.Outcome == history.OK
	})
}
