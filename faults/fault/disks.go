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
	"chaosctl/internal/linux/procs"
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

// Disk holds the directory of a node, and its power can be cut. It is a file system on a simulated drive, or else a model of what
// the node has synced.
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

// Disks gives each wanted node a disk of its own, and returns the disks by node. That needs lab.LocalFiles.
// Unless CheckSimulatedDisks passes, the disks are models, which cannot be filled.
// They are models, too, for a reproducer that has failed only on those.
func (s Setup) Disks(ctx context.Context, wanted func(node int) bool) ([]*Disk, error) {
	if s.Running {
		return s.existingDisks(wanted)
	}
	create, err := s.diskMaker(ctx)
	if err != nil {
		return nil, err
	}
	created := make([]nodedisk.Disk, len(s.Nodes))
	var group errgroup.Group
	for i, node := range s.Nodes {
		if s.Shared.disks[i] == nil && wanted(i) {
			group.Go(func() (err error) {
				if err = os.MkdirAll(node.Dir, 0o755); err == nil {
					created[i], err = create(i)
				}
				return err
			})
		}
	}
	err = group.Wait()
	if s.Shared.disks == nil {
		s.Shared.disks = map[int]*Disk{}
	}
	disks := make([]*Disk, len(s.Nodes))
	for i, disk := range created {
		if disk != nil {
			s.Shared.disks[i] = &Disk{disk: disk}
			s.Cleanup(func(context.Context) error { return disk.Close() })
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

// diskMaker prefers the drive, which also sees io_uring and AIO.
func (s Setup) diskMaker(ctx context.Context) (func(node int) (nodedisk.Disk, error), error) {
	hooks, _ := Once(s, callhook.Key{}, callhook.Builder(s.Cleanup)) // it cannot fail
	usesDrive := !hooks.PrefersModel && CheckSimulatedDisks() == nil
	if !usesDrive {
		return func(node int) (nodedisk.Disk, error) {
			n := s.Nodes[node]
			return nodedisk.OnModel(hooks.Node(node, n.Dir, n.WrapCommand), n.Dir), nil
		}, nil
	}
	if s.Shared.pool == nil {
		pool, err := simdisk.NewPool(ctx)
		if err != nil {
			return nil, err
		}
		s.Shared.pool = pool
		s.Cleanup(func(context.Context) error { pool.Close(); return nil })
	}
	return func(node int) (nodedisk.Disk, error) {
		disk, err := s.Shared.pool.Create(s.Nodes[node].Dir)
		if err != nil {
			return nil, err
		}
		return nodedisk.OnDrive(disk, s.Nodes[node].Dir), nil
	}, nil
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
