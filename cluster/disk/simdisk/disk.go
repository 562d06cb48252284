package simdisk

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/disk/simdisk/drive"
	"chaosctl/internal/files/nodepath"
)

// mountOptions keep the kernel from writing data before the node syncs it: ext4 would commit every 5 s, and write
// a file that replaces another one. The journal keeps the order of data and metadata, as on every ext4.
//
// Without dioread_lock, ext4 marks new blocks as unwritten until their write-back succeeds. Some kernels keep that mark after a failed
// write-back, and then lose data that is later written to the same block and synced. With it, a new block whose write fails
// keeps its old contents, so discard erases those of deleted files.
const (
	commitInterval = "commit=3600"
	mountOptions   = commitInterval + ",noauto_da_alloc,noinit_itable,data=ordered,dioread_lock,discard,errors=remount-ro"
)

// Disk is mounted on a directory until Close. It is safe for concurrent use.
type Disk struct {
	dir  string
	pool *Pool

	calling sync.Mutex // guards drive
	drive   uint64     // each mount has a new one

	mu        sync.Mutex // held while the mount changes
	mounted   bool
	mountedAt time.Time
	overlays  string // the folder with those of containers on this mount

	hasFailedWrites atomic.Bool // since it was mounted
	failedSyncs     failedSyncs
	failingRules    atomic.Int64 // those with an error that apply now
}

func (d *Disk) call(request drive.Request) (drive.Response, error) {
	d.calling.Lock()
	defer d.calling.Unlock()
	request.Drive = d.drive
	response, err := d.pool.server.call(request)
	if err == nil && (request.Verb == drive.Create || request.Verb == drive.Restore) {
		d.drive = response.ID
	}
	return response, err
}

// mount attaches a file to a new loop device, of which the kernel has cached nothing, and mounts it.
func (d *Disk) mount(file int) error {
	device, err := attach(file, "/dev")
	if err != nil {
		return err
	}
	defer device.Close()
	if err := unix.Mount(device.Name(), d.dir, "ext4", unix.MS_NOSUID|unix.MS_NODEV|unix.MS_NOATIME, mountOptions); err != nil {
		return fmt.Errorf("mount %s: %w", device.Name(), err)
	}
	d.mounted = true
	d.mountedAt = time.Now()
	d.hasFailedWrites.Store(false)
	d.overlays, err = nodepath.OverlaysOf(d.dir)
	return err
}

// ext4 accepts the request of XFS (fs/ext4/ext4.h: EXT4_IOC_SHUTDOWN, EXT4_GOING_FLAGS_NOLOGFLUSH).
const (
	shutdownRequest         = 0x8004587d
	shutdownWithoutLogFlush = 2
)

// unmount first stops the file system. So it writes nothing more, even if a dying process still has a file open.
func (d *Disk) unmount() error {
	if !d.mounted {
		return nil
	}
	// A failure does no harm, because the next mount has another drive.
	_ = d.onRoot(func(fd int) error { return unix.IoctlSetPointerInt(fd, shutdownRequest, shutdownWithoutLogFlush) })
	if err := unix.Unmount(d.dir, unix.MNT_DETACH); err != nil {
		return fmt.Errorf("unmount %s: %w", d.dir, err)
	}
	d.mounted = false
	return nodepath.ReleaseOverlays(d.overlays)
}

func (d *Disk) onRoot(do func(fd int) error) error {
	fd, err := unix.Open(d.dir, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd) //nolint:errcheck // nothing was written
	return do(fd)
}

// Sync makes everything durable that was written.
func (d *Disk) Sync() error { return d.onRoot(unix.Syncfs) }

// Arm lets Freeze wait for the next flush.
func (d *Disk) Arm() error {
	_, err := d.call(drive.Request{Verb: drive.Arm})
	return err
}

// Freeze is the moment of a power cut: it decides what Restore will find. Requests wait until Thaw, so that the node can be killed
// before it learns anything more.
func (d *Disk) Freeze(wait time.Duration, tear drive.Tear) (drive.Loss, error) {
	response, err := d.call(drive.Request{Verb: drive.Freeze, Wait: wait, Tear: tear})
	return response.Loss, err
}

// Thaw answers the requests that wait since Freeze, so that a killed process can end.
func (d *Disk) Thaw() error {
	_, err := d.call(drive.Request{Verb: drive.Thaw})
	return err
}

// Restore mounts the disk again, as the last Freeze has left it. The node must have ended.
func (d *Disk) Restore() error { return d.replaceDrive(drive.Request{Verb: drive.Restore}) }

// Load mounts the disk again, with other contents.
func (d *Disk) Load(contents drive.Blocks) error {
	return d.replaceDrive(drive.Request{Verb: drive.Create, Layout: d.pool.layout, Blocks: contents})
}

func (d *Disk) replaceDrive(request drive.Request) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	created, err := d.call(request)
	if err != nil {
		return err
	}
	file, err := d.pool.server.open(created.ID)
	if err != nil {
		return err
	}
	defer unix.Close(file) //nolint:errcheck // the loop device keeps it open
	if err := d.unmount(); err != nil {
		return err
	}
	return d.mount(file)
}

// Apply replaces the rule of the drive, until remove ends it. It outlasts power cuts.
func (d *Disk) Apply(r drive.Rule) (remove func() (drive.Hits, error), err error) {
	applied, err := d.call(drive.Request{Verb: drive.Apply, Rule: r})
	endFailing := func() {}
	if r.Errno != 0 {
		d.failingRules.Add(1)
		endFailing = sync.OnceFunc(func() { d.failingRules.Add(-1) })
	}
	return func() (drive.Hits, error) {
		defer endFailing()
		removed, err := d.call(drive.Request{Verb: drive.Remove, RuleID: applied.ID})
		if r.Operation == drive.Write && r.Errno != 0 && removed.Hits.Affected > 0 {
			d.hasFailedWrites.Store(true)
		}
		return removed.Hits, err
	}, err
}

// MayHaveFailed reports whether the drive may have failed a write since it was mounted.
func (d *Disk) MayHaveFailed() bool { return d.failingRules.Load() > 0 || d.hasFailedWrites.Load() }

// Suspend ends the delays of the rule, and keeps rules from affecting requests until resume is called.
func (d *Disk) Suspend() (resume func()) {
	_, _ = d.call(drive.Request{Verb: drive.Suspend}) // without a server, there is no rule
	return func() { _, _ = d.call(drive.Request{Verb: drive.Resume}) }
}

// RecordedBytes returns the size of the recording so far.
func (d *Disk) RecordedBytes() (int64, error) {
	response, err := d.call(drive.Request{Verb: drive.Recorded})
	return response.Bytes, err
}

// Record records all that the drive stores until end is called.
func (d *Disk) Record() (end func() (drive.Recording, error), err error) {
	_, err = d.call(drive.Request{Verb: drive.Record})
	return func() (drive.Recording, error) {
		response, err := d.call(drive.Request{Verb: drive.EndRecording})
		return response.Recording, err
	}, err
}

// Close removes the disk and its contents. It can be called again.
func (d *Disk) Close() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.mounted {
		d.Suspend()
		_ = d.Thaw() // if the server has ended, no request waits
	}
	return d.unmount()
}
