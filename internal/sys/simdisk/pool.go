// Package simdisk gives directories disks of their own, which can lose power and fail. A disk is ext4 on a loop device over a
// simulated drive. That needs root.
//
// The memory of the disks belongs to processes, and the kernel frees a loop device with its last mount. So nothing remains if this
// process and its mount namespace end.
package simdisk

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/internal/sys/programs"
	"chaosctl/internal/sys/simdisk/drive"
)

// CheckSimulation returns an error if this process cannot simulate drives.
func CheckSimulation(ctx context.Context) error {
	if err := CheckAccess(); err != nil {
		return err
	}
	if !programs.Has(ctx, programName) {
		return fmt.Errorf("this executable does not run the command %s", programName)
	}
	return nil
}

// CheckAccess returns an error if this user lacks a right, a device or a program that simulated drives need.
func CheckAccess() error {
	if users, err := os.ReadFile("/proc/self/uid_map"); os.Geteuid() != 0 || err == nil && !strings.Contains(string(users), "4294967295") {
		return errors.New("the user is not root")
	}
	for _, path := range []string{ControlDevice, FUSEDevice} {
		fd, err := unix.Open(path, unix.O_RDWR|unix.O_CLOEXEC, 0)
		if err != nil {
			return fmt.Errorf("open %s: %w", path, err)
		}
		_ = unix.Close(fd)
	}
	if _, err := exec.LookPath(MkfsProgram); err != nil {
		return fmt.Errorf("%s is not installed", MkfsProgram)
	}
	return nil
}

// Pool creates disks. It is safe for concurrent use.
type Pool struct {
	server *server // nil for plain disks
	layout drive.Layout
	empty  drive.Blocks
}

// NewPool returns a pool of simulated drives. If CheckSimulation fails, its disks are plain memory instead. They have no cache, so
// a power cut removes only what the kernel has not written, and they can do nothing else.
func NewPool(ctx context.Context) (r *Pool, err error) {
	if r = (&Pool{}); CheckSimulation(ctx) != nil {
		return r, nil //nolint:nilerr // plain disks need no simulation
	}
	if r.server, err = startServer(); err != nil {
		return nil, err
	}
	if r.layout, r.empty, err = emptyImage(ctx); err != nil {
		r.Close()
		return nil, err
	}
	return r, nil
}

// Create mounts an empty disk on a directory.
func (r *Pool) Create(ctx context.Context, dir string) (d *Disk, err error) {
	d = &Disk{dir: dir, pool: r}
	if r.server != nil {
		err = d.Load(r.empty)
	} else if d.memory, err = format(ctx); err == nil {
		err = d.mount(int(d.memory.Fd()))
	}
	if err == nil {
		err = os.Remove(filepath.Join(dir, "lost+found")) // many servers refuse a directory with files
	}
	if err == nil {
		err = d.Sync()
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("create a disk for %s: %w", dir, err), d.Close())
	}
	return d, nil
}

// Close ends the drives. Close their disks first.
func (r *Pool) Close() {
	if r.server != nil {
		r.server.close()
	}
}
