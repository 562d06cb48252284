package process

import (
	"context"
	"errors"
	"slices"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
)

// RollingRestart restarts nodes one after the other under load, as a deployment does.
func RollingRestart() fault.Kind {
	return fault.Kind{
		Spec: rolloutSpec("rolling_restart", "shut down and restart nodes one after the other, each once the service has recovered"),
		New:  func(p *fault.Params) fault.Injector { return readRollout(p) },
	}
}

func rolloutSpec(name, summary string) fault.Spec {
	return fault.Spec{
		Name: name, Summary: summary,
		Params: []fault.Param{
			fault.NodeSetParam("nodes", "all", "the nodes to restart, in a random order"), signalParam(), graceParam(),
			fault.DurationParam("down", "100ms", "how long each node stays down"),
			fault.DurationParam("interval", "100ms", "how long all nodes run at least before the next one is shut down"),
		},
		ConflictKey: "process",
		Coverage:    fault.Coverage{Overlap: true},
		Needs:       fault.Needs{Lab: []lab.Capability{lab.Signals}},
		Steps:       true,
	}
}

type rollout struct {
	nodes fault.NodeSet
	shutdown
	down, interval time.Duration
}

func readRollout(p *fault.Params) rollout {
	return rollout{p.NodeSet("nodes"), readShutdown(p), p.Duration("down"), p.Duration("interval")}
}

// Shares of the load, for all nodes together. A tenth remains for the time after the last one.
const (
	shareAtSignal = 0.1
	shareWhenDown = 0.2
	shareWhenUp   = 0.6
)

// Inject returns once the last node is back.
func (r rollout) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	nodes, err := r.selectRunning(t)
	if err != nil {
		return nil, err
	}
	w, err := r.run(ctx, t, nodes, func(int) {})
	if err != nil {
		return nil, err
	}
	return t.Active(w, nil), nil
}

// selectRunning leaves out the nodes that an earlier fault has removed.
func (r rollout) selectRunning(t fault.Target) ([]int, error) {
	selected, err := r.nodes.Select(t)
	if err != nil {
		return nil, err
	}
	isExternal := func(node int) bool { return node < len(t.Configs) && t.Configs[node].Roles.Of(node).External }
	running, err := t.RandomNodes(len(slices.DeleteFunc(t.Running(), isExternal)))
	if running = slices.DeleteFunc(running, func(node int) bool { return !slices.Contains(selected, node) }); err == nil && len(running) == 0 {
		err = fault.ErrNodeExited
	}
	return running, err
}

// run restarts the nodes in order. Like a deployment, it does not go on after a node that has not returned.
func (r rollout) run(ctx context.Context, t fault.Target, nodes []int, beforeStart func(node int)) (history.FaultWindow, error) {
	w := history.FaultWindow{Restarted: true, Facts: map[string]int64{"restarts": 0}}
	steps := float64(len(nodes))
	for _, number := range nodes {
		n := t.Node(number)
		releaseRequests(ctx, t, shareAtSignal/steps)
		if err := r.end(ctx, t, n, &w); err != nil {
			return w, interrupted(w, err)
		}
		t.Pacer.Release(shareWhenDown / steps)
		wait.Sleep(ctx, r.down)
		beforeStart(number)
		if err := n.Start(ctx); err != nil {
			return w, interrupted(w, err)
		}
		w.Facts["restarts"]++
		next := t.Elapsed() + r.interval
		t.Pacer.AwaitReleased(ctx)
		t.Pacer.AwaitService(ctx)
		t.Pacer.Release(shareWhenUp / steps)
		t.Pacer.AwaitReleased(ctx)
		wait.Sleep(ctx, next-t.Elapsed())
	}
	return w, nil
}

// interrupted returns nil if a fault has ended a node before an error. That cannot be undone, so the evidence must stay. The
// campaign restarts the nodes that are down, and its checkers report a node that crashed or did not start.
func interrupted(w history.FaultWindow, err error) error {
	if _, isUnhealed := errors.AsType[*fault.UnhealedError](err); isUnhealed || len(w.Nodes) == 0 {
		return err
	}
	w.Facts["interrupted"] = 1
	return nil
}

// releaseRequests returns when a request has just been sent, so that a signal meets it.
func releaseRequests(ctx context.Context, t fault.Target, share float64) {
	if t.Pacer.Release(share); t.Requests != nil {
		_ = t.Requests.AwaitRecentRequest(ctx) // the next step notices the end of ctx
	}
}
