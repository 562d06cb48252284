package process

import (
	"context"
	"sync"
	"syscall"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
)

// Pause stops all processes of a node and continues them later. Meanwhile, the node neither answers nor refuses.
func Pause() fault.Kind {
	return fault.Kind{
		Spec: fault.Spec{
			Name:    "pause",
			Summary: "stop one node (SIGSTOP) and continue it later (SIGCONT)",
			Params: []fault.Param{
				fault.NodeParam("node", "peer", "the node to stop; any is a random node, peer a random node other than the primary"),
				fault.DurationParam("for", "500ms", "how long the node stays stopped"),
			},
			ConflictKey: "process",
			Coverage:    fault.Coverage{Overlap: true},
			Needs:       fault.Needs{Lab: []lab.Capability{lab.Signals}},
		},
		Weight:  fault.Common,
		Tactics: []fault.Tactic{{Target: fault.OnAbsence}, {Target: fault.OnRole}, {Target: fault.OnLease}, {Target: fault.OnStall}},
		New:     func(p *fault.Params) fault.Injector { return pause{p.Node("node")} },
	}
}

type pause struct{ node fault.NodeChoice }

// Inject returns once all threads of the node have stopped.
func (p pause) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	n, err := p.node.Select(t)
	if err != nil {
		return nil, err
	}
	threads, err := n.Stop(ctx)
	if err != nil {
		return nil, err
	}
	facts := map[string]int64{"pid": int64(n.Process.PID()), "signal": int64(syscall.SIGSTOP), "threads_stopped": int64(threads)}
	var beforeFirstAttempt sync.Once
	heal := func(ctx context.Context, w *history.FaultWindow) error {
		beforeFirstAttempt.Do(func() {
			if threads, err := n.CheckStopped(); err != nil {
				w.Effective, w.Reason = false, err.Error()
			} else {
				w.Stopped, w.Facts["threads_stopped_at_heal"] = w.Nodes, int64(threads)
			}
		})
		return n.Resume(ctx)
	}
	return t.Active(history.FaultWindow{Effective: true, Nodes: []int{n.Number}, Facts: facts}, heal), nil
}
