package process

import (
	"cmp"
	"context"
	"fmt"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
)

// LoseNodes kills nodes for good right after an acknowledgement: the one that sent it, and random others.
func LoseNodes() fault.Kind {
	return fault.Kind{
		Spec: fault.Spec{
			Name:    "lose_nodes",
			Summary: "kill nodes (SIGKILL) right after one of them has acknowledged a write; they never return",
			Params: []fault.Param{{
				Name: "count", Default: "max", Range: "max, or a number from 1 to 63",
				Help: "how many nodes are lost; max is one less than an acknowledged write has copies",
			}},
			ConflictKey: "process",
			Coverage:    fault.Coverage{Overlap: true},
			Needs:       fault.Needs{Lab: []lab.Capability{lab.Signals}},
		},
		New: func(p *fault.Params) fault.Injector {
			if p.Text("count") == "max" {
				return loseNodes{}
			}
			return loseNodes{p.Number("count", 1, 63)}
		},
	}
}

type loseNodes struct {
	count int // 0 for as many nodes as acknowledged writes survive
}

// CheckNodes implements fault.NodeChecker.
func (l loseNodes) CheckNodes(nodes int) error {
	if max(l.count, 1) < nodes {
		return nil
	}
	return &fault.ParameterError{Parameter: "count", Problem: fmt.Sprintf("leaves no node of a cluster of %d", nodes)}
}

// DisksLost implements fault.DiskLoser.
func (l loseNodes) DisksLost(quorum int) int {
	return cmp.Or(l.count, max(quorum-1, 1))
}

// Inject kills the nodes at the same time and returns once they have ended.
func (l loseNodes) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	node, err := t.AwaitAcked(ctx, 1)
	if err != nil {
		return nil, err
	}
	others, err := t.RandomNodes(l.DisksLost(t.Quorum)-1, node)
	if err != nil {
		return nil, err
	}
	w, err := t.Kill(ctx, append(others, node)...)
	if err != nil {
		return nil, err
	}
	w.Disk, w.Facts["nodes_lost"] = history.DiskGone, int64(len(w.Nodes))
	return t.Active(w, nil), nil
}
