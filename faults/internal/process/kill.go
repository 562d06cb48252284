// Package process has the faults that stop, kill or restart nodes.
package process

import (
	"context"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
)

// Kill ends nodes with SIGKILL.
func Kill() fault.Kind {
	return fault.Kind{
		Spec: fault.Spec{
			Name:        "kill",
			Summary:     "kill nodes (SIGKILL); they are restarted on their own data",
			Params:      []fault.Param{fault.NodesParam("node", "any", "the nodes to kill at the same time"), fault.DownParam()},
			ConflictKey: "process",
			Coverage:    fault.Coverage{Overlap: true},
			Needs:       fault.Needs{Lab: []lab.Capability{lab.Signals}},
		},
		Weight:  fault.Common,
		Tactics: []fault.Tactic{{Target: fault.OnRestart}, {Target: fault.OnAbsence}, {Target: fault.OnRole}},
		New:     func(p *fault.Params) fault.Injector { return kill{p.Nodes("node")} },
	}
}

type kill struct{ node fault.Nodes }

// Inject kills the nodes and returns once they have ended.
func (k kill) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	nodes, err := k.node.Select(t)
	if err != nil {
		return nil, err
	}
	w, err := t.Kill(ctx, nodes...)
	if err != nil {
		return nil, err
	}
	return t.Active(w, nil), nil
}
