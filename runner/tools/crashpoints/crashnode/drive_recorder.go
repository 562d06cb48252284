package crashnode

import (
	"context"
	"time"

	"chaosctl/cluster/disk/durable"
	"chaosctl/cluster/disk/simdisk"
	"chaosctl/cluster/disk/simdisk/drive"
	"chaosctl/metrics/history"
)

// driveRecorder records a node on the simulated drive. It serves nodes whose changes the disk model cannot see.
type driveRecorder struct {
	disk   *simdisk.Disk
	origin time.Duration // the start of the history, on the clock of the drive
	files  fileSampler

	finish    func() (drive.Recording, error)
	lengths   simdisk.Lengths // the length of each file before the flush number lengthsAt; nil if unknown
	lengthsAt int
}

func (d *driveRecorder) sync() error { return d.disk.Sync() }

func (d *driveRecorder) record() (err error) {
	d.finish, err = d.disk.Record()
	return err
}

func (d *driveRecorder) delayFlushes() (speedUp func() error, err error) {
	remove, err := d.disk.Apply(drive.Rule{Operation: drive.Sync, Delay: flushDelay})
	return func() error {
		_, err := remove()
		return err
	}, err
}

func (d *driveRecorder) watch(ctx context.Context) (stop func()) { return d.files.start(ctx) }

func (d *driveRecorder) hasRoom(maxBytes int64) bool {
	size, err := d.disk.RecordedBytes() // the end of the recording reports an error
	return err == nil && size < maxBytes
}

// mark offers only the state after a power cut. It cannot offer the state after a kill, because the drive does not see the page cache.
func (d *driveRecorder) mark(int) durable.Flush {
	return durable.Flush{At: d.files.elapsed(), States: []durable.State{durable.OnlySynced}}
}

func (d *driveRecorder) save(*Recording) error { return nil }

func (d *driveRecorder) end(r *Recording) (err error) {
	r.Disk, err = d.finish()
	for i := range r.Disk.Flushes {
		r.Disk.Flushes[i].At -= d.origin
	}
	return err
}

// load puts the state after a crash on the disk. A journal commit of ext4 writes a single block, which cannot be torn. So a torn cut at
// such a commit tears the appends to files instead.
func (d *driveRecorder) load(r *Recording, at Moment, cut durable.Cut) (crashState, error) {
	flush := at.Flush
	tear := drive.Tear{IsTorn: cut.State == durable.Torn, Seed: cut.Seed}
	if tear.IsTorn && cut.TearsAppends && r.Disk.IsCommit(flush) {
		return d.loadTornAppends(r.Disk, flush, cut.Seed)
	}
	loss, err := d.mount(r.Disk, flush, tear)
	return crashState{loss: loss, unsynced: func() ([]history.UnsyncedFile, error) {
		_, err := d.mount(r.Disk, flush, tear) // the restart may have repaired the files
		return d.files.undone(at.At), err
	}}, err
}

// loadTornAppends lets the new lengths of files survive, but only a part of the appended data.
func (d *driveRecorder) loadTornAppends(r drive.Recording, flush int, seed uint64) (crashState, error) {
	if d.lengths == nil || d.lengthsAt != flush {
		if _, err := d.mount(r, flush, drive.Tear{}); err != nil {
			return crashState{}, err
		}
	}
	committed, _ := r.Cut(flush+1, drive.Tear{})
	if err := d.disk.Load(committed); err != nil {
		return crashState{}, err
	}
	files, err := d.disk.TearAppends(d.lengths, seed)
	return crashState{
		tornAppends:      files,
		unsynced:         func() ([]history.UnsyncedFile, error) { return durable.WithTorn(nil, files, 0), nil },
		loadWholeAppends: func() ([]history.UnsyncedFile, error) { return nil, d.disk.Load(committed) },
	}, err
}

// mount mounts the disk as a power cut in a flush leaves it.
func (d *driveRecorder) mount(r drive.Recording, flush int, tear drive.Tear) (drive.Loss, error) {
	image, loss := r.Cut(flush, tear)
	err := d.disk.Load(image)
	if err == nil && !tear.IsTorn && r.IsCommit(flush) { // this saves loadTornAppends a mount
		d.lengthsAt = flush
		d.lengths, err = d.disk.Lengths()
	}
	return loss, err
}
