// Package process has the faults that stop, kill or restart nodes.
package process

import (
	"context"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
)

// Kill ends a node with SIGKILL.
func Kill() fault.Kind {
	return fault.Kind{
		Spec: fault.Spec{
			Name:        "kill",
			Summary:     "kill one node (SIGKILL); it is restarted on its own data",
			Params:      []fault.Param{fault.NodeParam("node", "any", "the node to kill")},
			ConflictKey: "process",
			Coverage:    fault.Coverage{Overlap: true},
			Needs:       fault.Needs{Lab: []lab.Capability{lab.Signals}},
		},
		New: func(p *fault.Params) fault.Injector { return kill{p.Node("node")} },
	}
}

type kill struct{ node fault.NodeChoice }

// Inject kills the node and returns once it has ended.
func (k kill) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	n, err := k.node.Select(t)
	if err != nil {
		return nil, err
	}
	w, err := t.Kill(ctx, n.Number)
	if err != nil {
		return nil, err
	}
	return t.Active(w, nil), nil
}
