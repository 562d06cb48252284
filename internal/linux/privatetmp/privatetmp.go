// Package privatetmp gives each cluster of a sandbox its own /tmp, so that its sockets and lock files do not meet those of others.
//
// The entries of the host appear there, because programs, descriptions and results may lie among them. The files that a cluster
// leaves are copied to the host, where other clusters do not see them.
package privatetmp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/internal/stdlib/wait"
)

const (
	privateDir = "/tmp"
	hostDir    = "/run/host-tmp"

	// mirrorInterval is the least time between two searches for new entries.
	mirrorInterval = 200 * time.Millisecond
	// mirrorRest is the ratio of a pause to the search before it. It limits the cost of a crowded /tmp.
	mirrorRest = 50
)

// Dir is the /tmp of a sandbox. The methods of a nil Dir do nothing.
type Dir struct {
	stopMirror func()
	mirroring  sync.WaitGroup

	mu       sync.Mutex // guards the fields below; the keys of the maps are the names of entries
	imports  map[string]hostEntry
	exported map[string]bool // by mirror, for the current cluster
	modified time.Time       // of the folder, after this package last changed it
	isUsed   bool            // the current cluster has added or removed an entry
	wasUsed  bool            // the cluster before it has
	isShared bool            // Share has uncovered the /tmp of the host
}

// Mount covers /tmp in the mount namespace of a sandbox. It returns nil if the host has no /tmp that can be listed.
func Mount() (*Dir, error) {
	if !canList(privateDir) {
		return nil, nil //nolint:nilnil // a nil Dir is valid
	}
	if err := cmp.Or(os.Mkdir(hostDir, 0o755), unix.Mount(privateDir, hostDir, "", unix.MS_BIND|unix.MS_REC, "")); err != nil {
		return nil, fmt.Errorf("bind the host's /tmp: %w", err)
	}
	if err := unix.Mount("tmpfs", privateDir, "tmpfs", unix.MS_NOSUID|unix.MS_NODEV, "mode=1777"); err != nil {
		return nil, fmt.Errorf("mount a new /tmp: %w", err)
	}
	// The temporary files of this process and its plugins may have to outlast a cluster.
	if err := os.Setenv("TMPDIR", OnHost(os.TempDir())); err != nil {
		return nil, err
	}
	d := &Dir{imports: map[string]hostEntry{}, exported: map[string]bool{}}
	if err := d.importNew(0); err != nil {
		return nil, err
	}
	d.ignoreChanges()
	ctx, cancel := context.WithCancel(context.Background())
	d.stopMirror = cancel
	d.mirroring.Go(func() {
		for pause := mirrorInterval; wait.Sleep(ctx, pause); {
			began := time.Now()
			d.mirror()
			pause = max(mirrorInterval, mirrorRest*time.Since(began))
		}
	})
	return d, nil
}

// OnHost returns the path at which a sandbox finds a folder of the host. Only that of /tmp itself differs.
func OnHost(dir string) string {
	if filepath.Clean(dir) == privateDir && lstat(hostDir) != nil {
		return hostDir
	}
	return dir
}

// mirror passes on marker files while a cluster runs: those that the host creates or removes, and those that the cluster creates.
func (d *Dir) mirror() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.noteUse()
	defer d.ignoreChanges()
	onHost := names(hostDir)
	for name, entry := range d.imports {
		if !onHost[name] && !entry.isCurrent() && entry.isIntact() {
			_ = d.remove(name) // Reset reports a lasting problem
		}
	}
	_ = d.importNew(mirrorInterval) // likewise
	for name := range names(privateDir) {
		if _, isImported := d.imports[name]; isImported || d.exported[name] {
			continue
		}
		if info := lstat(privatePath(name)); isSmallFile(info) && !wasWrittenWithin(info, mirrorInterval) {
			export(name)
			d.exported[name] = true
		}
	}
}

// Reset gives the files of a cluster that has ended to the host, and prepares /tmp for the next one.
func (d *Dir) Reset() (err error) {
	if d == nil {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.isShared {
		return nil
	}
	d.noteUse()
	defer d.ignoreChanges()
	d.wasUsed = d.isUsed
	d.isUsed = false
	for name, entry := range d.imports {
		if !entry.isIntact() {
			entry.writeBack()
		} else if entry.isCurrent() {
			continue
		}
		err = errors.Join(err, d.remove(name))
	}
	present := names(privateDir)
	for name := range d.exported {
		if !present[name] && isLeftover(hostPath(name)) {
			_ = os.Remove(hostPath(name)) // another cluster may have done so
		}
	}
	clear(d.exported)
	for name := range present {
		if _, isImported := d.imports[name]; !isImported {
			export(name)
			err = errors.Join(err, d.remove(name))
		}
	}
	return errors.Join(err, d.importNew(0))
}

// Close gives the last files to the host. The mounts end with the sandbox.
func (d *Dir) Close() error {
	if d == nil {
		return nil
	}
	d.stopMirror()
	d.mirroring.Wait()
	return d.Reset()
}

// remove takes an entry out of the private /tmp.
func (d *Dir) remove(name string) error {
	if err := removeUnmounted(privatePath(name)); err != nil {
		return fmt.Errorf("empty the /tmp of a cluster: %w", err)
	}
	delete(d.imports, name)
	return nil
}

// removeUnmounted is like os.RemoveAll, but it detaches mounts instead of entering them. They hold the files of the host.
func removeUnmounted(path string) error {
	err := os.Remove(path)
	switch {
	case errors.Is(err, os.ErrNotExist):
		return nil
	case errors.Is(err, unix.EBUSY):
		if err := unix.Unmount(path, unix.MNT_DETACH|unix.UMOUNT_NOFOLLOW); err != nil {
			return fmt.Errorf("unmount %s: %w", path, err)
		}
		return removeUnmounted(path)
	case errors.Is(err, unix.ENOTEMPTY):
		for name := range names(path) {
			if err := removeUnmounted(filepath.Join(path, name)); err != nil {
				return err
			}
		}
		return os.Remove(path)
	}
	return err
}

func canList(dir string) bool { return unix.Access(dir, unix.R_OK) == nil }

func privatePath(name string) string { return filepath.Join(privateDir, name) }
func hostPath(name string) string    { return filepath.Join(hostDir, name) }

// lstat returns nil for a file that is missing or out of reach.
func lstat(path string) os.FileInfo {
	info, _ := os.Lstat(path)
	return info
}

// names returns the entries of a folder, as far as they can be read.
func names(dir string) map[string]bool {
	entries, _ := os.ReadDir(dir)
	set := make(map[string]bool, len(entries))
	for _, entry := range entries {
		set[entry.Name()] = true
	}
	return set
}

func wasWrittenWithin(info os.FileInfo, period time.Duration) bool {
	return time.Since(info.ModTime()).Abs() < period
}
