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

	"chaosctl/cluster/disk/simdisk/drive"
)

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
	if _, err := exec.LookPath(mkfsProgram); err != nil {
		return fmt.Errorf("%s is not installed", mkfsProgram)
	}
	return nil
}

// Pool creates disks. It is safe for concurrent use.
type Pool struct {
	server *server
	layout drive.Layout
	empty  drive.Blocks
}

// NewPool returns a pool of simulated drives. It fails if CheckAccess does.
func NewPool(ctx context.Context) (r *Pool, err error) {
	if err := CheckAccess(); err != nil {
		return nil, err
	}
	r = &Pool{}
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
func (r *Pool) Create(dir string) (d *Disk, err error) {
	d = &Disk{dir: dir, pool: r}
	err = d.Load(r.empty)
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
func (r *Pool) Close() { r.server.close() }
