package fault

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"chaosctl/cluster"
	"chaosctl/internal/sys/simdisk"
	"chaosctl/internal/sys/simdisk/drive"
	"chaosctl/metrics/history"
)

// Shared holds the disks and filters that several faults of one cycle use, and knows what was done with them. The zero value is
// ready for use.
type Shared struct {
	pool    *simdisk.Pool
	disks   map[int]*Disk       // by node
	filters map[int]*DiskFilter // by node
}

// PowerCuts returns how often the Disk of a node has lost its unsynced data.
func (s *Shared) PowerCuts(node int) int {
	if d := s.disks[node]; d != nil {
		return int(d.cuts.Load())
	}
	return 0
}

// FailingRules returns how many rules with an error the DiskFilter of a node has been given.
func (s *Shared) FailingRules(node int) int {
	if f := s.filters[node]; f != nil {
		return int(f.failingRules.Load())
	}
	return 0
}

// Disk is a file system on the directory of a node, whose power can be cut.
type Disk struct {
	disk *simdisk.Disk
	dir  string
	cuts atomic.Int64
}

// DiskProgram returns the program that simulates the drives of Disks.
func DiskProgram() cluster.Program { return simdisk.Program() }

// CheckSimulatedDisks returns why Disks cannot have simulated drives on this host, or nil.
func CheckSimulatedDisks(ctx context.Context) error { return simdisk.CheckSimulation(ctx) }

// Disks gives each wanted node a disk of its own, and returns the disks by node. That needs root, loop devices, mkfs.ext4,
// lab.LocalFiles, and DiskProgram among the Programs of the Kind. Without simulated drives, the disks have no write cache.
func (s Setup) Disks(ctx context.Context, wanted func(node int) bool) ([]*Disk, error) {
	if s.Shared.pool == nil {
		pool, err := simdisk.NewPool(ctx)
		if err != nil {
			return nil, err
		}
		s.Shared.pool, s.Shared.disks = pool, map[int]*Disk{}
		s.Cleanup(func(context.Context) error { pool.Close(); return nil })
	}
	created := make([]*simdisk.Disk, len(s.Nodes))
	group, limited := errgroup.WithContext(ctx)
	for i, node := range s.Nodes {
		if s.Shared.disks[i] == nil && wanted(i) {
			group.Go(func() (err error) {
				if err = os.MkdirAll(node.Dir, 0o755); err == nil {
					created[i], err = s.Shared.pool.Create(limited, node.Dir)
				}
				return err
			})
		}
	}
	err := group.Wait()
	disks := make([]*Disk, len(s.Nodes))
	for i, disk := range created {
		if disk != nil {
			s.Shared.disks[i] = &Disk{disk: disk, dir: s.Nodes[i].Dir}
			s.Cleanup(func(context.Context) error { return disk.Close() })
		}
		disks[i] = s.Shared.disks[i]
	}
	return disks, err
}

// Fill takes all free space of the disk, until the filler is closed. It returns how much that is.
func (d *Disk) Fill() (filler io.Closer, bytes int64, err error) { return d.disk.Fill() }

// HasAborted reports whether the file system has given up after an error. Only a power cut brings it back.
func (d *Disk) HasAborted() bool { return d.disk.HasAborted() }

// flushWait is how long a torn power cut waits for a flush. Between flushes, the cache of a drive is usually empty.
const flushWait = 50 * time.Millisecond

// CutPower cuts the power of nodes at the same time, and returns the evidence once their disks, which are given by node, are back.
// They have lost everything that was not flushed. If they are torn, a random part of those sectors survives.
func (t Target) CutPower(ctx context.Context, disks []*Disk, torn bool, nodes ...int) (history.FaultWindow, error) {
	var loss drive.Loss
	thaw := func() {
		for _, node := range nodes {
			_ = disks[node].disk.Thaw() // if the server of the drives has ended, no request waits
		}
	}
	err := t.freeze(disks, torn, nodes, &loss)
	if err != nil {
		thaw()
		return history.FaultWindow{}, err
	}
	w, err := t.kill(ctx, nodes, thaw)
	if err != nil {
		return w, err
	}
	var group errgroup.Group
	lost := make([]bool, len(w.Nodes))
	for i, node := range w.Nodes {
		group.Go(func() (err error) {
			lost[i], err = disks[node].restore()
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return w, &UnhealedError{Nodes: w.Nodes, Err: err}
	}
	if slices.Contains(lost, false) {
		w.Effective, w.Reason = false, "a file that was never synced survived the power cut"
	}
	w.Facts[history.DisksCut] = int64(len(w.Nodes))
	if disks[nodes[0]].disk.IsSimulated() {
		w.Facts["cached_sectors_lost"], w.Facts["cached_sectors_kept"] = int64(loss.Lost), int64(loss.Kept)
	} else {
		w.Limit = "the disks had no write cache, which needs " + simdisk.FUSEDevice + ": writes with O_DIRECT survive without a flush"
	}
	return w, nil
}

func (t Target) freeze(disks []*Disk, torn bool, nodes []int, total *drive.Loss) error {
	for _, node := range nodes {
		if torn {
			disks[node].disk.StartWriteBack()
			if err := disks[node].disk.Arm(); err != nil {
				return err
			}
		}
	}
	deadline := time.Now().Add(flushWait)
	for _, node := range nodes {
		tear := drive.Tear{IsTorn: torn}
		if torn {
			tear.Seed = t.Rand.Uint64()
		}
		loss, err := disks[node].disk.Freeze(time.Until(deadline), tear)
		if err != nil {
			return err
		}
		total.Kept, total.Lost = total.Kept+loss.Kept, total.Lost+loss.Lost
	}
	return nil
}

// Remount brings back a disk that has aborted. It kills the node, unless that has ended, and loses what was not flushed.
func (d *Disk) Remount(ctx context.Context, n Node) error {
	if _, err := n.Kill(ctx); err != nil && !errors.Is(err, ErrNodeExited) {
		return err
	}
	if _, err := d.disk.Freeze(0, drive.Tear{}); err != nil {
		return err
	}
	if err := errors.Join(d.disk.Thaw(), d.disk.Restore()); err != nil {
		return err
	}
	d.cuts.Add(1)
	return nil
}

// restore mounts the disk of a node that has ended as the power cut has left it. It reports whether a file that was not synced is lost.
func (d *Disk) restore() (lost bool, err error) {
	unsynced := filepath.Join(d.dir, ".unsynced")
	if err := os.WriteFile(unsynced, nil, 0o600); err != nil && !d.disk.IsSimulated() { // another fault may have broken the disk
		return false, err
	}
	if err := d.disk.Restore(); err != nil {
		return false, err
	}
	if _, err := os.Stat(unsynced); !errors.Is(err, fs.ErrNotExist) {
		return false, os.Remove(unsynced)
	}
	d.cuts.Add(1)
	return true, nil
}
