package fault

import (
	"context"
	"errors"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"chaosctl/cluster/disk/durable"
	"chaosctl/cluster/disk/nodedisk"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/process/lifecycle"
	"chaosctl/internal/network/silence"
	"chaosctl/metrics/history"
)

// flushWait is how long a torn power cut waits for a flush. Between flushes, the cache of a drive is usually empty.
const flushWait = 50 * time.Millisecond

// CutPower cuts the power of nodes at the same time, and returns the evidence once their disks, which are given by node, are back.
// They have lost everything that was not flushed. If they are torn, a random part of those sectors survives.
func (t Target) CutPower(ctx context.Context, disks []*Disk, torn bool, nodes ...int) (history.FaultWindow, error) {
	if torn {
		return t.cutPower(ctx, disks, nodes, durable.Cut{State: durable.Torn})
	}
	return t.cutPower(ctx, disks, nodes, durable.Cut{})
}

// CutPowerInAppends is a torn CutPower after which files may also end in a part of their unsynced appends, or in zeros.
func (t Target) CutPowerInAppends(ctx context.Context, disks []*Disk, nodes ...int) (history.FaultWindow, error) {
	return t.cutPower(ctx, disks, nodes, durable.Cut{State: durable.Torn, TearsAppends: true})
}

// Silently returns a target whose power cuts send neither a FIN nor a reset. Other nodes get no response from a node until it starts
// again. It needs lab.Silence.
func (t Target) Silently() (Target, error) {
	t.silencer = silence.Of(t.Network)
	if t.silencer == nil {
		return t, &UnsupportedError{Reason: "the lab cannot " + string(lab.Silence), Remedy: "leave silent out, or use the sandbox"}
	}
	return t, nil
}

func (t Target) cutPower(ctx context.Context, disks []*Disk, nodes []int, cut durable.Cut) (history.FaultWindow, error) {
	var undo []func()
	defer func() {
		for _, step := range slices.Backward(undo) {
			step()
		}
	}()
	for node, d := range disks { // in one order for all power cuts
		if slices.Contains(nodes, node) {
			d.mu.Lock()
			undo = append(undo, d.mu.Unlock)
		}
	}
	thaw := func() {
		for _, node := range nodes {
			undo = append(undo, disks[node].disk.Suspend())
			_ = disks[node].disk.Thaw() // if the server of the drives has ended, no request waits
		}
	}
	releases, err := t.freeze(disks, nodes, cut)
	undo = append(undo, releases...)
	if err != nil {
		thaw()
		return history.FaultWindow{}, err
	}
	w, err := killMachines(ctx, t, nodes, func(killed []int) {
		for _, node := range killed { // before the thaw, which would confirm their writes
			awaitEnds, release := lifecycle.ControlsOf(t.Nodes[node]).Vacate()
			defer awaitEnds() //nolint:gocritic // they can end only after the thaw
			undo = append(undo, release)
		}
		thaw()
	})
	if err != nil {
		return w, err
	}
	var group errgroup.Group
	outcomes := make([]nodedisk.Outcome, len(w.Nodes))
	for i, node := range w.Nodes {
		group.Go(func() (err error) {
			outcomes[i], err = disks[node].restore(node)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return w, &UnhealedError{Nodes: w.Nodes, Err: err}
	}
	for _, o := range outcomes {
		o.AddTo(&w)
	}
	return w, nil
}

// freeze draws a seed for each node of a torn cut.
func (t Target) freeze(disks []*Disk, nodes []int, cut durable.Cut) (releases []func(), err error) {
	isTorn := cut.State == durable.Torn
	if isTorn {
		for _, node := range nodes {
			if err := disks[node].disk.Arm(); err != nil {
				return nil, err
			}
		}
	}
	deadline := time.Now().Add(flushWait)
	for _, node := range nodes {
		if isTorn {
			cut.Seed = t.Rand.Uint64()
		}
		release, err := disks[node].disk.Freeze(time.Until(deadline), cut)
		if err != nil {
			return releases, err
		}
		releases = append(releases, release)
	}
	return releases, nil
}

// Remount brings back a disk that has aborted. It kills the node, unless that has ended, and loses what was not flushed.
func (d *Disk) Remount(ctx context.Context, n Node) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	defer d.disk.Suspend()()
	if _, err := n.Kill(ctx); err != nil && !errors.Is(err, ErrNodeExited) {
		return err
	}
	awaitEnds, release := lifecycle.ControlsOf(n.Process).Vacate()
	defer release()
	awaitEnds()
	powerOn, err := d.disk.Freeze(0, durable.Cut{})
	if err != nil {
		return err
	}
	defer powerOn()
	thawErr := d.disk.Thaw()
	outcome, err := d.restore(n.Number)
	d.remounted.Store(&outcome)
	return errors.Join(thawErr, err)
}

// AddEvidence adds the facts, the lost files and the limit of the last Remount to a window.
func (d *Disk) AddEvidence(w *history.FaultWindow) {
	if outcome := d.remounted.Load(); outcome != nil {
		outcome.AddTo(w)
	}
}

func (d *Disk) restore(node int) (nodedisk.Outcome, error) {
	outcome, err := d.disk.Restore(node)
	if outcome.IsCut {
		d.cuts.Add(1)
	}
	return outcome, err
}
