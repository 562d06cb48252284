package nodedisk

import (
	"errors"
	"time"

	"chaosctl/cluster/disk/durable"
	"chaosctl/cluster/hook/callhook"
)

// layered is the disk model on a simulated drive. A power cut freezes both, and then the model discards the unsynced data.
//
// The model loses more than the drive. Take a store that renames snap/new to snap/current, and syncs only the parent of snap. The journal
// of ext4 commits all directories at once, so the drive keeps that rename, which XFS would lose. But the model sees only system calls.
// If it has missed a change, as one through io_uring, or if the drive has failed requests, the drive discards the data instead.
type layered struct {
	*mounted
	model *modelled

	isModelFrozen bool // by the last Freeze
}

// WithModel lets the disk model follow the directory of a node that has not started. The disk is nil if the directory has none so far.
func WithModel(disk Disk, hook *callhook.Node, dir string) Disk {
	switch d := disk.(type) {
	case nil:
		return onModel(hook, dir)
	case *mounted:
		return &layered{mounted: d, model: onModel(hook, dir)}
	}
	return disk
}

func (d *layered) Sync() error { return errors.Join(d.model.Sync(), d.mounted.Sync()) }

func (d *layered) Arm() error { return errors.Join(d.model.Arm(), d.mounted.Arm()) }

func (d *layered) Freeze(patience time.Duration, cut durable.Cut) (release func(), err error) {
	d.isModelFrozen = !d.MayHaveFailed()
	if !d.isModelFrozen {
		d.model.model.Load().Thaw() // a tear must meet a flush of the drive, which an armed model would hold back
		return d.mounted.Freeze(patience, cut)
	}
	deadline := time.Now().Add(patience)
	release, _ = d.model.Freeze(patience, cut) // it cannot fail
	_, err = d.mounted.Freeze(time.Until(deadline), cut)
	return release, err
}

func (d *layered) Restore(node int) (Outcome, error) {
	if d.isModelFrozen && !d.MayHaveFailed() && !d.HasAborted() {
		o, err := d.model.Restore(node)
		if err == nil && o.Limit == "" && d.mounted.Sync() == nil {
			return o, nil
		}
	}
	defer d.model.reset()
	return d.mounted.Restore(node)
}

func (d *layered) Close() error { return errors.Join(d.model.Close(), d.mounted.Close()) }
