package fault

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"chaosctl/cluster/disk/nodedisk"
	"chaosctl/cluster/disk/simdisk"
	"chaosctl/cluster/hook/callhook"
	"chaosctl/cluster/hook/diskcalls"
	"chaosctl/internal/linux/procs"
	"chaosctl/metrics/history"
)

// Shared holds the disks and filters that the faults of one cluster use, and knows what was done with them. The zero value is
// ready for use.
type Shared struct {
	pool    *simdisk.Pool
	disks   map[int]*Disk          // by node
	filters map[int]*callhook.Node // by node
	values  map[any]any            // of Once
}

// Once returns the result of build, which it calls once per cluster and key. A cluster may be prepared for hundreds of faults, which
// share their proxies and wrappers in this way. The key should have a private type, like that of a context.
func Once[K comparable, V any](s Setup, key K, build func() (V, error)) (V, error) {
	if s.Shared == nil {
		return build()
	}
	if value, ok := s.Shared.values[key].(V); ok {
		return value, nil
	}
	if s.Running {
		var none V
		return none, unprepared()
	}
	value, err := build()
	if err != nil {
		return value, err
	}
	if s.Shared.values == nil {
		s.Shared.values = map[any]any{}
	}
	s.Shared.values[key] = value
	return value, nil
}

func unprepared() error {
	return &UnsupportedError{Reason: "the nodes have started without a part that it needs", Remedy: "check --without, and chaosctl doctor"}
}

// WithWorkingDisk runs a function that uses the files of a node. Other faults do not make its Disk
// fail meanwhile, and a filled one gets its space back. The receiver may be nil.
func (s *Shared) WithWorkingDisk(node int, do func() error) error {
	if s == nil || s.disks[node] == nil {
		return do()
	}
	d := s.disks[node]
	d.mu.Lock()
	defer d.mu.Unlock()
	defer d.disk.Suspend()()
	if d.filler != nil {
		_ = d.filler.Close() // its fault may have closed it
	}
	return do()
}

// SyncDisk makes all files on the Disk of a node durable, if it has one. The receiver may be nil.
func (s *Shared) SyncDisk(node int) {
	if s != nil && s.disks[node] != nil {
		_ = s.disks[node].disk.Sync() // it also reports the errors that earlier faults have injected
	}
}

// PowerCuts returns how often the Disk of a node has lost its unsynced data.
func (s *Shared) PowerCuts(node int) int {
	if d := s.disks[node]; d != nil {
		return int(d.cuts.Load())
	}
	return 0
}

// FailingRules returns how many rules with an error the filter of a node has been given.
func (s *Shared) FailingRules(node int) int {
	if f := s.filters[node]; f != nil {
		return f.FailingRules()
	}
	return 0
}

// Disk holds the directory of a node, and its power can be cut. It is a file system on a simulated drive, a model of the
// node's synced data, or both.
type Disk struct {
	disk nodedisk.Disk
	cuts atomic.Int64

	mu     sync.Mutex // held during a power cut, in which the directory has no working file system
	filler io.Closer  // of the last Fill

	remounted atomic.Pointer[nodedisk.Outcome] // of the last Remount; its slices would make Disk incomparable
}

// CheckSimulatedDisks returns why Disks cannot have simulated drives on this host, or nil.
func CheckSimulatedDisks() error {
	return cmp.Or(checkMountsArePrivate(), simdisk.CheckAccess())
}

// checkMountsArePrivate fails in the plain lab, where a mount would outlive chaosctl.
func checkMountsArePrivate() error {
	if _, isMarked := procs.OwnFamily(); isMarked && os.Getpid() != 1 {
		return errors.New("only a sandbox can mount disks")
	}
	return nil
}

// Disks gives each wanted node a disk whose power can be cut, and returns the disks by node. That needs lab.LocalFiles.
// The disk model follows each of them, unless a reproducer has failed only on the drive. They can be filled only if there are Drives.
func (s Setup) Disks(ctx context.Context, wanted func(node int) bool) ([]*Disk, error) {
	if s.Running {
		return s.existingDisks(wanted)
	}
	hooks := s.hooks()
	if hooks.Control.Filter != diskcalls.WithoutRules { // the control without rules must lose no data, so it gets no drive
		drives, err := s.Drives(ctx, wanted)
		if err != nil || drives != nil && hooks.Disk == history.DriveDisk {
			return drives, err
		}
	}
	disks := make([]*Disk, len(s.Nodes))
	for i, node := range s.Nodes {
		if wanted(i) {
			if err := os.MkdirAll(node.Dir, 0o755); err != nil {
				return nil, err
			}
			d := s.diskOf(i)
			d.disk = nodedisk.WithModel(d.disk, hooks.Node(i, node.Dir, node.WrapCommand), node.Dir)
		}
		disks[i] = s.Shared.disks[i]
	}
	return disks, nil
}

// Drives puts the directory of each wanted node on a simulated drive, and returns the disks by node. It returns nil unless
// CheckSimulatedDisks passes, and for a reproducer that has failed only on the disk model.
func (s Setup) Drives(ctx context.Context, wanted func(node int) bool) ([]*Disk, error) {
	usesDrives := s.hooks().Disk != history.ModelDisk && CheckSimulatedDisks() == nil
	switch {
	case !usesDrives:
		return nil, nil
	case s.Running:
		return s.existingDisks(wanted)
	case s.Shared.pool == nil:
		pool, err := simdisk.NewPool(ctx)
		if err != nil {
			return nil, err
		}
		s.Shared.pool = pool
		s.Cleanup(func(context.Context) error { pool.Close(); return nil })
	}
	created := make([]*simdisk.Disk, len(s.Nodes))
	var group errgroup.Group
	for i, node := range s.Nodes {
		if s.Shared.disks[i] == nil && wanted(i) {
			group.Go(func() (err error) {
				if err = os.MkdirAll(node.Dir, 0o755); err == nil {
					created[i], err = s.Shared.pool.Create(node.Dir)
				}
				return err
			})
		}
	}
	err := group.Wait()
	disks := make([]*Disk, len(s.Nodes))
	for i, disk := range created {
		if disk != nil {
			s.diskOf(i).disk = nodedisk.OnDrive(disk, s.Nodes[i].Dir)
		}
		disks[i] = s.Shared.disks[i]
	}
	return disks, err
}

// existingDisks creates none, because a new disk would not know what its node has synced.
func (s Setup) existingDisks(wanted func(node int) bool) ([]*Disk, error) {
	disks := make([]*Disk, len(s.Nodes))
	for i := range disks {
		disks[i] = s.Shared.disks[i]
		if disks[i] == nil && wanted(i) {
			return nil, unprepared()
		}
	}
	return disks, nil
}

// diskOf adds an empty Disk for a node that has none.
func (s Setup) diskOf(node int) *Disk {
	if s.Shared.disks == nil {
		s.Shared.disks = map[int]*Disk{}
	}
	if s.Shared.disks[node] == nil {
		d := &Disk{}
		s.Shared.disks[node] = d
		s.Cleanup(func(context.Context) error { return d.disk.Close() })
	}
	return s.Shared.disks[node]
}

func (s Setup) hooks() *callhook.Cluster {
	hooks, err := Once(s, callhook.Key{}, callhook.Builder(s.Cleanup))
	if err != nil { // the nodes have started without any
		return &callhook.Cluster{}
	}
	return hooks
}

// Fill takes all free space of the disk, until the filler is closed. It returns how much that is.
func (d *Disk) Fill() (filler io.Closer, bytes int64, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.filler, bytes, err = d.disk.Fill()
	return d.filler, bytes, err
}

// HasAborted reports whether the file system has given up after an error. Only a power cut brings it back.
func (d *Disk) HasAborted() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.disk.HasAborted()
}
