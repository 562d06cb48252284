package clients

import (
	"context"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

const (
	// leaderTimeout is how long a client looks for a node that accepts its change.
	leaderTimeout = 10 * time.Second
	// leaderInterval is the time between two attempts.
	leaderInterval = 20 * time.Millisecond
)

// change sends a change. If the system has a leader, and another node could not take the change, it sends it to the leader, as client
// libraries do. It gives up if no node can be reached.
func (l *Load) change(ctx context.Context, r request) load.Result {
	began := l.config.Elapsed()
	for attempt, unreachable := 1, 0; ; attempt++ {
		result := r.Send(ctx, l.config.Nodes[r.node], func() { l.recordSent(r.index) })
		isUnreachable := result.Outcome == cluster.Refused && result.Code == 0
		if unreachable++; !isUnreachable {
			unreachable = 0
		}
		hasAnswered, isLate := !isUnreachable && !result.NotLeader, l.config.Elapsed()-began > leaderTimeout
		isLeaderless := l.recordSearch(hasAnswered, isLate)
		isOver := unreachable == len(l.serving()) || isLate || isLeaderless && attempt >= len(l.serving())
		if l.config.Leader == nil || hasAnswered || isOver {
			return result
		}
		if !l.awaitRetry(ctx, r) {
			return result
		}
		leader := cluster.AnyNode
		if result.NotLeader {
			leader = l.config.Leader(ctx)
		}
		r.node = l.redirect(r.index, leader)
	}
}

// awaitRetry returns false if the client is to give up. The clients of a timed round share one rate of attempts, because a storm of
// them can keep a service from recovering.
func (l *Load) awaitRetry(ctx context.Context, r request) bool {
	interval := leaderInterval
	if r.giveUp != nil && !r.isProbe {
		interval *= 2 * time.Duration(l.searching.Add(1))
		defer l.searching.Add(-1)
	}
	select {
	case <-time.After(interval):
		return true
	case <-r.giveUp:
	case <-ctx.Done():
	}
	return false
}

// recordSearch records whether a client found the leader, or searched for too long. It reports whether the cluster has none until
// a killed node returns.
func (l *Load) recordSearch(hasAnswered, isLate bool) (isLeaderless bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.isLeaderless = !hasAnswered && (l.isLeaderless || isLate && l.config.ManualFailover)
	return l.isLeaderless
}

// redirect moves an operation and those after it to the leader, or to the next node if no leader is known.
func (l *Load) redirect(index, leader int) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	op := &l.operations[index]
	if leader == cluster.AnyNode {
		leader = nextNode(l.writers(), op.Node)
	}
	if op.Sent != history.Never && !op.Probe {
		l.sent--
		delete(l.unanswered, index)
	}
	if op.Node, op.Sent = leader, history.Never; !op.Probe {
		l.primary = leader
	}
	return leader
}
