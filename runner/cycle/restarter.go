package cycle

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/attach"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/leases"
)

// restarter brings back the nodes that are down after a round.
type restarter struct {
	scope
	observer *observer
	cleanup  *cleanupStack
	past     *pastCycles

	hasRestarted bool // killed nodes were restarted in this round, also by another program
}

// restartKilled restarts the killed nodes on their own data, cut off from the others, reads the
// contents of their disks, and reconnects them. Nodes that cannot be read on their own stay connected.
func (r *restarter) restartKilled(ctx context.Context) error {
	killed := r.nodes.killed()
	r.rec.withHistory(func(h *history.History) { r.hasRestarted = len(killed) > 0 || metrics.NeedsSecondSettling(h) })
	for _, node := range killed {
		if err := attach.AwaitLaunch(ctx, r.nodes.node(node)); err != nil {
			return err
		}
	}
	wait.Sleep(ctx, r.backoff(killed))
	var connected []int
	for _, node := range killed {
		if r.needsOthers(node) {
			connected = append(connected, node)
		} else if err := r.restart(ctx, node); err != nil {
			return err
		}
	}
	for _, group := range leases.StartOrder(r.plan.Server, r.nodes.all(), connected) {
		if err := r.restartTogether(ctx, group); err != nil {
			return err
		}
	}
	return r.awaitSupervisors(ctx)
}

// needsOthers reports whether a node cannot be started and read on its own.
func (r *restarter) needsOthers(node int) bool {
	role := r.plan.System.Roles.Of(node)
	hasDependencies := len(cluster.Dependencies(r.plan.Server, node)) > 0
	startsLast := leases.FollowsBackEnds(r.plan.Server, r.nodes.node(node))
	return r.plan.Settings.NeedsPeers || !role.Serves || role.Restarts || hasDependencies || startsLast
}

// restart restarts one node. If the node does not become ready, that is a failure of the system and
// not an error of the harness.
func (r *restarter) restart(ctx context.Context, node int) error {
	err := r.plan.Lab.Isolate(node)
	if errors.Is(err, errors.ErrUnsupported) {
		return r.restartTogether(ctx, []int{node})
	}
	if err != nil {
		return fmt.Errorf("cut off %s before its restart: %w", r.nodes.label(node), err)
	}
	r.cleanup.push(func(context.Context) error { return r.plan.Lab.Rejoin(node) })
	restart := history.Restart{Node: node, Started: r.rec.elapsed(), Ready: history.Never, Rejoined: history.Never}
	defer func() { r.rec.addRestarts(restart) }()
	ready, cancel := r.plan.Settings.RestartContext(ctx)
	defer cancel()
	if err := r.nodes.node(node).Start(ready); err != nil {
		restart.Error = err.Error()
		restart.TimedOut = ready.Err() != nil
		return context.Cause(ctx)
	}
	restart.Ready = r.rec.elapsed()
	r.readFirst(ctx, node)
	if err := r.plan.Lab.Rejoin(node); err != nil {
		return fmt.Errorf("reconnect %s: %w", r.nodes.label(node), err)
	}
	restart.Rejoined = r.rec.elapsed()
	return nil
}

// readFirst reads a restarted node while it is cut off from the others. The node may still be loading its data, so it gets the recovery
// limit. If one such wait has failed, the service needs its peers to be read, and later cycles do not wait.
func (r *restarter) readFirst(ctx context.Context, node int) {
	deadline := r.rec.elapsed() + r.plan.Settings.RecoveryLimit()
	isDamaged := slices.Contains(r.rec.history.CorruptedNodes(), node)
	isFollower := func(readings []history.Observation) bool { return r.rec.history.ListsAtLeader && readings[0].Routed }
	var readings []history.Observation
	wait.Poll(ctx, func(int) bool {
		readings = r.observer.read(ctx, history.AtFirst, []int{node})
		if !anyUnreadable(readings) || isDamaged || isFollower(readings) || !r.nodes.isRunning(node) {
			return true
		}
		r.past.needsPeersToRead = r.past.needsPeersToRead || r.rec.elapsed() > deadline
		return r.past.needsPeersToRead
	})
	r.rec.addObservations(readings...)
}

// restartTogether restarts nodes that need each other to become ready.
func (r *restarter) restartTogether(ctx context.Context, nodes []int) error {
	ready, cancel := r.plan.Settings.RestartContext(ctx)
	defer cancel()
	restarts := make([]history.Restart, len(nodes))
	var group sync.WaitGroup
	for i, node := range nodes {
		group.Go(func() {
			restarts[i] = r.nodes.startJoined(ready, node)
			restarts[i].Patient = r.plan.System.Roles.Of(node).Restarts
		})
	}
	group.Wait()
	r.rec.addRestarts(restarts...)
	return context.Cause(ctx)
}
