// Package disk has the faults that lose the data of nodes, or disturb the operations on it.
package disk

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
)

// Lose kills a node right after an acknowledgement and removes its data.
func Lose() fault.Kind {
	return fault.Kind{
		Spec: fault.Spec{
			Name:        "lose_disk",
			Summary:     "kill one node (SIGKILL) right after an acknowledgement; it returns with an empty disk",
			Params:      []fault.Param{fault.NodeParam("node", "any", "the node that loses its disk")},
			ConflictKey: "process",
			Coverage:    fault.Coverage{Overlap: true},
			Needs:       dataLossNeeds(),
		},
		Tactics: []fault.Tactic{{Target: fault.OnRejoin}, {Target: fault.OnRole}},
		New:     func(p *fault.Params) fault.Injector { return lose{node: p.Node("node")} },
	}
}

func dataLossNeeds(programs ...string) fault.Needs {
	return fault.Needs{
		Lab: []lab.Capability{lab.Signals, lab.LocalFiles}, System: []system.Capability{system.RejoinsAfterDataLoss}, Programs: programs,
	}
}

type lose struct {
	node   fault.NodeChoice
	shared *fault.Shared // nil unless prepared
}

// Prepare finds the disks of other faults.
func (l lose) Prepare(_ context.Context, s fault.Setup) (fault.Injector, error) {
	l.shared = s.Shared
	return l, nil
}

// DisksLost implements fault.DiskLoser.
func (lose) DisksLost(int) int { return 1 }

// Inject kills the node and returns once its data is removed.
func (l lose) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	n, err := l.node.Select(t)
	if err != nil {
		return nil, err
	}
	if _, err := t.AwaitAcked(ctx, 1); err != nil {
		return nil, err
	}
	return replaceDisk(ctx, t, l.shared, n, history.DiskEmpty, func() error { return nil })
}

// replaceDisk kills a node, removes its data and puts other data in its place.
func replaceDisk(
	ctx context.Context, t fault.Target, shared *fault.Shared, n fault.Node, state history.DiskState, restore func() error,
) (fault.Injection, error) {
	w, err := t.Kill(ctx, n.Number)
	if err != nil {
		return nil, err
	}
	removed := 0
	err = shared.WithWorkingDisk(n.Number, func() (err error) {
		defer shared.SyncDisk(n.Number) // or a later fault would damage files that the node had synced
		removed, err = emptyDir(n.Dir)
		return errors.Join(err, restore())
	})
	if err != nil {
		return nil, &fault.UnhealedError{Nodes: w.Nodes, Err: fmt.Errorf("replace the data of the killed node: %w", err)}
	}
	w.Disk, w.Facts["files_removed"] = state, int64(removed)
	if removed == 0 {
		w.Effective, w.Reason = false, "the node had stored no data"
	}
	return t.Active(w, nil), nil
}

// emptyDir removes everything in a directory, but not the directory itself, which may be a mount point. It returns the number
// of removed entries.
func emptyDir(dir string) (removed int, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return 0, err
	}
	for _, entry := range entries {
		if err := os.RemoveAll(filepath.Join(dir, entry.Name())); err != nil {
			return removed, err
		}
		removed++
	}
	return removed, nil
}
