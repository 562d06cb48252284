package liveness

import (
	"context"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/owed"
	"chaosctl/runner/load"
)

// lane takes the steps of one node in order, or those that any node may serve.
type lane struct {
	check *check
	node  int
	// from is the start of the limit, which the steps share. It advances while the service works, so that slow steps do not add up.
	from       time.Duration
	lastServer int // or cluster.AnyNode
}

func newLane(c *check, node int) *lane {
	return &lane{check: c, node: node, from: c.from, lastServer: cluster.AnyNode}
}

// run stops at the first step that is not served, and then finds out how far the outage goes.
func (l *lane) run(ctx context.Context, steps []load.Step) {
	config := l.check.config
	for i, step := range steps {
		if ctx.Err() != nil {
			return
		}
		began := config.Elapsed()
		t := newStepRetrier(l.check, task{step, l.node}, l.from, l.candidates(step))
		last, isServed := t.run(ctx)
		if t.hasFailed && l.lastServer != cluster.AnyNode {
			l.check.evidence.addRelapse(step.Operation)
		}
		if !isServed {
			l.survey(ctx, t, steps, i)
			return
		}
		t.record(last)
		if last.outcome != skipped {
			l.lastServer = last.node
		}
		if config.IsPaced && last.outcome != skipped {
			wait.Sleep(ctx, config.Interval)
		}
		if len(t.wait.Attempts) < owed.MinAttempts {
			l.from += config.Elapsed() - began
			continue
		}
		spent := min(t.wait.Until, last.began) - t.wait.From - t.wait.Allowance
		l.from = config.Elapsed() - max(0, spent)
	}
}

// survey records the retries of a step that was given up. If the node serves another independent step, the outage is not total, and
// each later one that fails gets a retrier of its own. Otherwise a known outage of one operation would hide that of the next.
func (l *lane) survey(ctx context.Context, givenUp *stepRetrier, steps []load.Step, failed int) {
	config := l.check.config
	outcomes := make([]outcome, len(steps))
	if steps[failed].IsIndependent && ctx.Err() == nil {
		brief, cancel := context.WithTimeout(ctx, config.Limit/5)
		var attempts sync.WaitGroup
		for i, step := range steps {
			if step.IsIndependent && step.Operation != steps[failed].Operation {
				attempts.Go(func() { outcomes[i] = attempt(brief, config, step, l.candidates(step)[0]).outcome })
			}
		}
		givenUp.wait.OfUser = l.check.servesOtherUser(brief, steps[failed], givenUp.nodes[0])
		attempts.Wait()
		cancel()
		servesInOtherLanes := l.node == cluster.AnyNode && l.check.evidence.hasServedAt(l.check.servers())
		givenUp.wait.Total = !slices.Contains(outcomes, served) && !servesInOtherLanes && !givenUp.wait.OfUser
	}
	givenUp.record(result{})
	var retriers sync.WaitGroup
	for i, step := range steps {
		if i > failed && step.IsIndependent && slices.Contains(outcomes, served) && !(result{outcome: outcomes[i]}).isFinal() {
			retriers.Go(func() {
				t := newStepRetrier(l.check, task{step, l.node}, config.Elapsed(), l.candidates(step))
				last, _ := t.run(ctx)
				t.wait.Total = false
				t.record(last)
			})
		}
	}
	retriers.Wait()
}

// candidates returns the nodes to try in turn, the most promising one first.
func (l *lane) candidates(step load.Step) []int {
	if l.node != cluster.AnyNode {
		return []int{l.node}
	}
	nodes := l.check.servers()
	first := slices.Index(nodes, l.lastServer)
	if first < 0 {
		first = max(0, slices.IndexFunc(nodes, func(node int) bool { return l.check.baseline.hasServed(step, node) }))
	}
	return slices.Concat(nodes[first:], nodes[:first])
}
