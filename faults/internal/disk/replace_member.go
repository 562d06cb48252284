package disk

import (
	"context"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
)

// leaveTimeout bounds the removal under load, which other faults may prevent. The next start of the node completes it.
const leaveTimeout = 3 * time.Second

// ReplaceMember replaces a node as an operator does after the loss of a host. It has no parameter down, because a new member may
// refuse to start while other faults hide its peers.
func ReplaceMember() fault.Kind {
	return fault.Kind{
		Spec: fault.Spec{
			Name:        "replace_member",
			Summary:     "kill one node and remove it from the cluster; it joins as a new member with an empty disk",
			Params:      []fault.Param{fault.NodeParam("node", "any", "the node to replace")},
			ConflictKey: "process",
			Coverage:    fault.Coverage{Overlap: true},
			Needs: fault.Needs{
				Lab: []lab.Capability{lab.Signals, lab.LocalFiles}, System: []system.Capability{system.ReplaceableMembers}, Service: true,
			},
		},
		New: func(p *fault.Params) fault.Injector { return replaceMember{node: p.Node("node")} },
	}
}

type replaceMember lose

// Prepare finds the disks of other faults.
func (r replaceMember) Prepare(_ context.Context, s fault.Setup) (fault.Injector, error) {
	r.shared = s.Shared
	return r, nil
}

// DisksLost implements fault.DiskLoser.
func (replaceMember) DisksLost(int) int { return 1 }

// CheckNodes implements fault.NodeChecker.
func (replaceMember) CheckNodes(nodes int) error {
	if nodes < 3 {
		return &fault.ParameterError{Parameter: "node", Problem: "needs a cluster of at least 3 nodes"}
	}
	return nil
}

// Inject kills the node first, because a member may exit when it learns of its removal.
func (r replaceMember) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	n, err := r.node.Select(t)
	switch {
	case err != nil:
		return nil, err
	case t.Replace == nil:
		return nil, &fault.UnsupportedError{Reason: "the system or the lab cannot replace members", Remedy: "implement cluster.Membership"}
	case len(t.Running()) < len(t.Nodes): // the other one may have lost its data, too
		return t.Active(history.FaultWindow{Reason: "a node was down"}, nil), nil
	case t.Quorum > (len(t.Nodes)-1)/2+1:
		return t.Active(history.FaultWindow{Reason: "a majority of the other nodes has fewer copies than guaranteed: use an odd number of nodes"}, nil), nil
	}
	killed, err := replaceDisk(ctx, t, r.shared, n, history.DiskEmpty, func() error { return nil })
	if err != nil {
		return nil, err
	}
	// The removal is a part of the heal, so that the window shows when the node was killed.
	w := killed.Window()
	w.Effective = true // also for a node without files
	return t.Active(w, func(ctx context.Context, w *history.FaultWindow) error {
		ctx, cancel := context.WithTimeout(ctx, leaveTimeout)
		defer cancel()
		if t.Replace(ctx, n.Number) == nil {
			w.Facts["left_at_once"] = 1
		}
		return nil
	}), nil
}
