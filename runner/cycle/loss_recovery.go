package cycle

import (
	"context"
	"errors"
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// minReconnect is the least time that the other nodes get to serve again, after a control has restarted those with data.
const minReconnect = 5 * time.Second

// lossRecovery brings a service back after the loss of a control.
//
// A front end that remembers the lost rows may fail each change for good, as when it refers to the last message of a room. A campaign
// would notice such a loss by its outage. So instead of waiting out the recovery limit, the control restarts the other nodes, as an
// operator does after restoring a backup. That also empties their caches, which may hide losses. It is only sound if the loss has caused
// the outage, so the service must then survive a plain kill in the same time.
type lossRecovery struct {
	plan     *plan
	rec      *recorder
	liveness *livenessChecker
	killer   *killer

	restartsOthers bool
}

// stages returns the stages that follow the loss at some nodes.
func (r *lossRecovery) stages(lost []int, restart stage) []stage {
	others := r.others()
	kill := func(nodes []int) stage {
		return stage{name: "kill", run: func(ctx context.Context) error { return r.killer.killPlainly(ctx, nodes) }}
	}
	await := func(run func(context.Context) error) stage { return stage{name: history.RecoverStage, run: run} }
	if len(others) == 0 {
		return []stage{restart, await(r.awaitChange)}
	}
	rescue := []stage{kill(others), restart, await(r.awaitChange), kill(lost), restart, await(r.confirmCause)}
	for i := range rescue {
		rescue[i].isNeeded = func() bool { return r.restartsOthers && !r.killer.staysDown }
	}
	return append([]stage{restart, await(r.awaitReconnect)}, rescue...)
}

// others returns the nodes that the control may restart although they have lost nothing.
func (r *lossRecovery) others() (nodes []int) {
	e := r.plan.experiment
	for node := range r.plan.Settings.Nodes {
		if !e.reconnectsSlowly && !r.plan.System.Roles.Of(node).External && !slices.Contains(slices.Concat(e.Kills...), node) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// reconnectTime returns how long the other nodes get to reconnect. That is the length of the cluster's start, because after it, a restart
// would have been quicker than waiting.
func (r *lossRecovery) reconnectTime() time.Duration {
	start := r.rec.history.Stages[0]
	return min(max(minReconnect, start.Ended-start.Began), r.plan.Settings.RecoveryLimit())
}

func (r *lossRecovery) awaitReconnect(ctx context.Context) error {
	r.restartsOthers = !r.liveness.awaitChange(ctx, r.reconnectTime())
	return nil
}

func (r *lossRecovery) awaitChange(ctx context.Context) error {
	r.killer.staysDown = !r.liveness.awaitChange(ctx, r.plan.Settings.RecoveryLimit())
	return nil
}

func (r *lossRecovery) confirmCause(ctx context.Context) error {
	if r.liveness.awaitChange(ctx, r.reconnectTime()) {
		return nil
	}
	r.killer.reconnectsSlowly = true
	return errors.New("the service is also slow to serve after a plain kill")
}
