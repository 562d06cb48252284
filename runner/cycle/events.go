package cycle

import (
	"context"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/runner/cycle/nodelog"
	"chaosctl/runner/schedule"
)

// How often a waiting fault looks for its event.
const (
	localInterval  = 3 * time.Millisecond
	leaderInterval = 40 * time.Millisecond
	remoteInterval = 250 * time.Millisecond // for the logs of an existing service
)

// detector finds an event that has happened since its creation.
type detector struct {
	interval time.Duration
	find     func(ctx context.Context) (node int, found bool)
}

// await returns the node of the event, or false if ctx ends first.
func (d detector) await(ctx context.Context) (node int, found bool) {
	for !found && wait.Sleep(ctx, d.interval) {
		node, found = d.find(ctx)
	}
	return node, found
}

func newDetector(ctx context.Context, set *nodeSet, w schedule.Wait, isAttached bool) detector {
	nodes := set.all()
	runs := each.Map(nodes, countRuns)
	hasRestarted := func(node int) bool { return countRuns(nodes[node]) > runs[node] }
	switch w.Event {
	case schedule.OnLeader:
		former := set.askLeader(ctx)
		return detector{leaderInterval, func(ctx context.Context) (int, bool) {
			leader := set.askLeader(ctx)
			if leader == cluster.AnyNode {
				return leader, false
			}
			return leader, leader != former || hasRestarted(leader)
		}}
	case schedule.OnLog:
		tails := each.Map(nodes, nodelog.NewTail)
		interval := localInterval
		if isAttached {
			interval = remoteInterval
		}
		return detectAtAnyNode(len(nodes), interval, func(node int) bool { return tails[node].Matches(w.Pattern) })
	}
	return detectAtAnyNode(len(nodes), localInterval, hasRestarted)
}

func detectAtAnyNode(nodes int, interval time.Duration, hasHappened func(node int) bool) detector {
	return detector{interval, func(context.Context) (int, bool) {
		for node := range nodes {
			if hasHappened(node) {
				return node, true
			}
		}
		return 0, false
	}}
}

// countRuns returns how often a node has been started.
func countRuns(n lab.Node) int {
	for {
		ended := len(n.Exits())
		isRunning := n.Running()
		switch {
		case ended != len(n.Exits()):
		case isRunning:
			return ended + 1
		default:
			return ended
		}
	}
}
