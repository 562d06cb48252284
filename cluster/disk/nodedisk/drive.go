package nodedisk

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"chaosctl/cluster/disk/durable"
	"chaosctl/cluster/disk/simdisk"
	"chaosctl/cluster/disk/simdisk/drive"
	"chaosctl/cluster/hook/diskcalls"
)

// mounted is ext4 on a loop device.
type mounted struct {
	*simdisk.Disk
	dir string

	cut  durable.Cut // of the last Freeze
	loss drive.Loss
}

// OnDrive returns the disk that is mounted on a directory.
func OnDrive(disk *simdisk.Disk, dir string) Disk { return &mounted{Disk: disk, dir: dir} }

func (d *mounted) Arm() error {
	d.StartWriteBack()
	return d.Disk.Arm()
}

func (d *mounted) Freeze(patience time.Duration, cut durable.Cut) (release func(), err error) {
	d.cut = cut
	d.loss, err = d.Disk.Freeze(patience, drive.Tear{IsTorn: cut.State == durable.Torn, Seed: cut.Seed})
	return func() {}, err
}

func (d *mounted) Restore(node int) (o Outcome, err error) {
	var tails simdisk.Tails
	if d.cut.TearsAppends {
		tails = d.Tails()
	}
	before := d.Inventory()
	cached := d.TakeFailedSyncs(before)
	keyed := findKeys(d.dir)
	if o.IsCut, err = d.remount(); err != nil {
		return o, err
	}
	if !o.IsCut {
		o.Problem = "a file that was never synced survived the power cut"
	}
	o.Unsynced = append(cached.Lost(node), before.Undone(d.Inventory(), node)...)
	o.Facts = map[string]int64{}
	if d.cut.TearsAppends {
		var torn []string
		torn, err = d.AppendTorn(tails, d.cut.Seed)
		o.Unsynced = durable.WithTorn(o.Unsynced, torn, node)
		o.Facts[appendsTorn] = int64(len(torn))
	}
	keyed.mark(o.Unsynced)
	o.Facts[sectorsLost] = int64(d.loss.Lost)
	o.Facts[sectorsKept] = int64(d.loss.Kept)
	return o, err
}

// remount reports whether a file that was not synced is lost.
func (d *mounted) remount() (isLost bool, err error) {
	unsynced := filepath.Join(d.dir, ".unsynced")
	_ = os.WriteFile(unsynced, nil, 0o600) // another fault may have broken the disk
	if err := d.Disk.Restore(); err != nil {
		return false, err
	}
	if _, err := os.Stat(unsynced); !errors.Is(err, fs.ErrNotExist) {
		return false, os.Remove(unsynced)
	}
	return true, nil
}

func (d *mounted) Fill() (filler io.Closer, bytes int64, err error) { return d.Disk.Fill() }

func (d *mounted) Drive() diskcalls.Drive { return d.Disk }
