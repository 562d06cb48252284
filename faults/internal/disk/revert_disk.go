package disk

import (
	"context"
	"errors"
	"os"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/lab/feature"
	"chaosctl/faults/fault"
	"chaosctl/internal/files/filetree"
	"chaosctl/metrics/history"
)

// Revert kills a node right after an acknowledgement and restores an older copy of its data, like a virtual machine that
// returns to a snapshot.
func Revert() fault.Kind {
	return fault.Kind{
		Spec: fault.Spec{
			Name:    "revert_disk",
			Summary: "kill one node (SIGKILL) right after an acknowledgement; it returns with an older copy of its disk",
			Params: []fault.Param{
				fault.NodeParam("node", "any", "the node whose disk is reverted"),
				{
					Name: "writes", Default: "10", Range: "a number from 1 to 100000",
					Help: "how many acknowledged writes the copy is older than the disk; fewer if the clients finish before",
				},
			},
			Requirements: []string{"the program cp"},
			ConflictKey:  "process",
			Coverage:     fault.Coverage{Overlap: true},
			Needs:        dataLossNeeds("cp"),
		},
		Variants: []string{"", "writes=1", "writes=100"},
		New: func(p *fault.Params) fault.Injector {
			return revert{node: p.Node("node"), writes: p.Number("writes", 1, 100_000)}
		},
	}
}

type revert struct {
	node   fault.NodeChoice
	writes int           // acknowledged by the cluster between the copy and the kill
	shared *fault.Shared // nil unless prepared
}

// Preflight implements fault.Preflighter.
func (revert) Preflight(ctx context.Context, host lab.Host) error {
	return feature.Require(ctx, host, feature.CopyFiles)
}

// Prepare finds the disks of other faults.
func (r revert) Prepare(_ context.Context, s fault.Setup) (fault.Injector, error) {
	r.shared = s.Shared
	return r, nil
}

// DisksLost implements fault.DiskLoser.
func (revert) DisksLost(int) int { return 1 }

// Inject copies the node's data, waits for the acknowledgements, kills the node and restores the copy.
func (r revert) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	n, err := r.node.Select(t)
	if err != nil {
		return nil, err
	}
	if n.Dir == "" { // the paths below would be the root directory
		return nil, errors.New("the target has no data directories")
	}
	snapshot, err := os.MkdirTemp(n.Dir+"/..", "snapshot-*")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(snapshot)
	// A copy of a stopped node is as consistent as the data after a kill.
	err = r.shared.WithWorkingDisk(n.Number, func() error { // first, because a thread that waits for a slow disk cannot stop
		return n.WhileStopped(ctx, func() error { return filetree.Copy(ctx, n.Dir, snapshot) })
	})
	if err != nil {
		return nil, err
	}
	if _, err := t.AwaitAcked(ctx, r.writes); err != nil {
		return nil, err
	}
	return replaceDisk(ctx, t, r.shared, n, history.DiskReverted, func() error { return filetree.Copy(context.WithoutCancel(ctx), snapshot, n.Dir) })
}
