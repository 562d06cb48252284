package fault

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/internal/sys/durable"
	"chaosctl/internal/sys/lifecycle"
	"chaosctl/internal/sys/procs"
	"chaosctl/internal/sys/silence"
	"chaosctl/internal/sys/simdisk"
	"chaosctl/internal/sys/simdisk/drive"
	"chaosctl/metrics/history"
)

// Shared holds the disks and filters that the faults of one cluster use, and knows what was done with them. The zero value is
// ready for use.
type Shared struct {
	pool    *simdisk.Pool
	disks   map[int]*Disk       // by node
	filters map[int]*DiskFilter // by node
	values  map[any]any         // of Once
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

// FailingRules returns how many rules with an error the DiskFilter of a node has been given.
func (s *Shared) FailingRules(node int) int {
	if f := s.filters[node]; f != nil {
		return f.hook.FailingRules()
	}
	return 0
}

// Disk is a file system on the directory of a node, whose power can be cut.
type Disk struct {
	disk *simdisk.Disk
	dir  string
	cuts atomic.Int64

	mu     sync.Mutex // held during a power cut, in which the directory has no working file system
	filler io.Closer  // of the last Fill

	unsynced atomic.Pointer[[]history.UnsyncedFile] // by the last Remount; a slice would make Disk incomparable
}

// DiskProgram returns the program that simulates the drives of Disks.
func DiskProgram() cluster.Program { return simdisk.Program() }

// CheckSimulatedDisks returns why Disks cannot have simulated drives on this host, or nil.
func CheckSimulatedDisks(ctx context.Context) error {
	return cmp.Or(checkMountsArePrivate(), simdisk.CheckSimulation(ctx))
}

// checkMountsArePrivate fails in the plain lab, where a mount would outlive chaosctl.
func checkMountsArePrivate() error {
	if _, isMarked := procs.OwnFamily(); isMarked && os.Getpid() != 1 {
		return errors.New("only a sandbox can mount disks")
	}
	return nil
}

// Disks gives each wanted node a disk of its own, and returns the disks by node. That needs root, loop devices, mkfs.ext4,
// lab.LocalFiles, and DiskProgram among the Programs of the Kind. Without simulated drives, the disks have no write cache.
func (s Setup) Disks(ctx context.Context, wanted func(node int) bool) ([]*Disk, error) {
	if s.Shared.pool == nil {
		if err := checkMountsArePrivate(); err != nil {
			return nil, err
		}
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

// flushWait is how long a torn power cut waits for a flush. Between flushes, the cache of a drive is usually empty.
const flushWait = 50 * time.Millisecond

// CutPower cuts the power of nodes at the same time, and returns the evidence once their disks, which are given by node, are back.
// They have lost everything that was not flushed. If they are torn, a random part of those sectors survives.
func (t Target) CutPower(ctx context.Context, disks []*Disk, torn bool, nodes ...int) (history.FaultWindow, error) {
	return t.cutPower(ctx, disks, nodes, torn, nil)
}

// CutPowerInAppends is a torn CutPower after which files may also end in a part of their unsynced appends, or in zeros.
func (t Target) CutPowerInAppends(ctx context.Context, disks []*Disk, nodes ...int) (history.FaultWindow, error) {
	return t.cutPower(ctx, disks, nodes, true, new(t.Rand.Uint64()))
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

// cutPower tears appends if it gets a seed for that.
func (t Target) cutPower(ctx context.Context, disks []*Disk, nodes []int, torn bool, appendSeed *uint64) (history.FaultWindow, error) {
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
	var loss drive.Loss
	thaw := func() {
		for _, node := range nodes {
			undo = append(undo, disks[node].disk.Suspend())
			_ = disks[node].disk.Thaw() // if the server of the drives has ended, no request waits
		}
	}
	err := t.freeze(disks, torn, nodes, &loss)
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
	lost, tornFiles := make([]bool, len(w.Nodes)), make([][]string, len(w.Nodes))
	unsynced := make([][]history.UnsyncedFile, len(w.Nodes))
	for i, node := range w.Nodes {
		group.Go(func() (err error) {
			var tails simdisk.Tails
			if appendSeed != nil {
				tails = disks[node].disk.Tails()
			}
			before := disks[node].disk.Inventory()
			if lost[i], err = disks[node].restore(); err != nil {
				return err
			}
			unsynced[i] = before.Undone(disks[node].disk.Inventory(), node)
			if appendSeed != nil {
				tornFiles[i], err = disks[node].disk.AppendTorn(tails, *appendSeed+uint64(node))
			}
			unsynced[i] = durable.WithTorn(unsynced[i], tornFiles[i], node)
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
	w.Unsynced = slices.Concat(unsynced...)
	if appendSeed != nil {
		if w.Facts["appends_torn"] = int64(len(slices.Concat(tornFiles...))); w.Facts["appends_torn"] > 0 {
			w.Limit = "a power cut tore an append, as ext4 can with data=writeback; chaosctl minimize shows whether a failure needs that"
		}
	}
	if disks[nodes[0]].disk.IsSimulated() {
		w.Facts["cached_sectors_lost"], w.Facts["cached_sectors_kept"] = int64(loss.Lost), int64(loss.Kept)
	} else {
		w.Limit = "the disks had no write cache, which needs " + simdisk.FUSEDevice + ": writes with O_DIRECT survive without a flush"
		w.Facts[history.Weakened] = 1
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
	d.mu.Lock()
	defer d.mu.Unlock()
	defer d.disk.Suspend()()
	if _, err := n.Kill(ctx); err != nil && !errors.Is(err, ErrNodeExited) {
		return err
	}
	awaitEnds, release := lifecycle.ControlsOf(n.Process).Vacate()
	defer release()
	awaitEnds()
	if _, err := d.disk.Freeze(0, drive.Tear{}); err != nil {
		return err
	}
	thawErr := d.disk.Thaw()
	before := d.disk.Inventory()
	if err := errors.Join(thawErr, d.disk.Restore()); err != nil {
		return err
	}
	d.unsynced.Store(new(before.Undone(d.disk.Inventory(), n.Number)))
	d.cuts.Add(1)
	return nil
}

// Unsynced returns what the last Remount has taken from the disk.
func (d *Disk) Unsynced() []history.UnsyncedFile {
	if files := d.unsynced.Load(); files != nil {
		return *files
	}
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
