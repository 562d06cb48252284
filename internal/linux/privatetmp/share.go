package privatetmp

import (
	"errors"
	"fmt"
	"syscall"

	"golang.org/x/sys/unix"
)

// The values of the key tmp of a description.
const (
	Private = "private"
	Host    = "host"
)

// Share gives all further clusters the /tmp of the host. Call it between clusters.
func (d *Dir) Share() error {
	if err := d.Close(); err != nil || d == nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.isShared {
		return nil
	}
	if err := unix.Unmount(privateDir, unix.MNT_DETACH); err != nil {
		return fmt.Errorf("uncover the host's /tmp: %w", err)
	}
	d.isShared = true
	return nil
}

// BlocksRenamesTo reports whether a file can be renamed from the /tmp of the host into a folder, but not from the private one. The
// kernel renames and links only within one mount.
func (d *Dir) BlocksRenamesTo(dir string) bool {
	if d == nil {
		return false
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	var onHost, target syscall.Stat_t
	return !d.isShared && errors.Join(syscall.Stat(hostDir, &onHost), syscall.Stat(dir, &target)) == nil && onHost.Dev == target.Dev
}

// WasUsed reports whether the last cluster that has ended added or removed an entry of /tmp.
func (d *Dir) WasUsed() bool {
	if d == nil {
		return false
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.wasUsed
}

func (d *Dir) noteUse() {
	if info := lstat(privateDir); info != nil && !info.ModTime().Equal(d.modified) {
		d.isUsed = true
	}
}

func (d *Dir) ignoreChanges() {
	if info := lstat(privateDir); info != nil {
		d.modified = info.ModTime()
	}
}
