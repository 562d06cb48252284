package container

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/internal/files/nodepath"
	"chaosctl/internal/linux/procs"
)

// disk is the folder of a node, with everything that its container writes.
type disk struct {
	dir          string
	canLosePower bool // it is a file system of its own
	isNew        bool
	isShared     bool              // other containers use the folders that are mounted through this value
	binds        map[string]string // the results of copyOnWrite by source, because a container may mount one twice
}

func openDisk(dir string) (*disk, error) {
	// Other users of the host must reach neither setuid programs nor folders that the container opens to all.
	if err := cmp.Or(os.MkdirAll(dir, 0o700), os.Chmod(dir, 0o700)); err != nil {
		return nil, err
	}
	dir, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return nil, err
	}
	return &disk{dir: dir, canLosePower: isMountPoint(dir), binds: map[string]string{}}, nil
}

func isMountPoint(dir string) bool {
	var own, parent unix.Stat_t
	return unix.Stat(dir, &own) == nil && unix.Stat(filepath.Dir(dir), &parent) == nil && own.Dev != parent.Dev
}

func (d *disk) path(name string) string { return filepath.Join(d.dir, nodepath.MountPrefix+name) }

// workDir returns the folder with the disks of all nodes of the campaign.
func (d *disk) workDir() string {
	if i := strings.LastIndex(d.dir, "/.work/"); i >= 0 {
		return d.dir[:i] + "/.work"
	}
	return filepath.Dir(d.dir)
}

// syncNew makes new folders survive a power cut, like those of a container that was created long ago.
func (d *disk) syncNew() error {
	if !d.isNew || !d.canLosePower {
		return nil
	}
	return SyncDisk(d.dir)
}

// SyncDisk makes the folder of a node survive a power cut, if it is on a disk that can have one.
func SyncDisk(disk string) error {
	if !isMountPoint(disk) {
		return nil
	}
	dir, err := os.Open(disk)
	if err != nil {
		return err
	}
	defer dir.Close()
	return os.NewSyscallError("syncfs", unix.Syncfs(int(dir.Fd())))
}

func (d *disk) createUpper(upper, lower string) error {
	if _, err := os.Stat(upper); err == nil {
		return nil
	}
	d.isNew = true
	if err := makeLike(upper, lower); err != nil {
		return err
	}
	// The disks of the nodes may lie in the user's folder. A whiteout hides them, because overlayfs fails where it meets itself.
	disks, ok := nodepath.Below(lower, d.workDir())
	if !ok || disks == "." {
		return nil
	}
	return cmp.Or(os.MkdirAll(filepath.Join(upper, filepath.Dir(disks)), 0o755), unix.Mknod(filepath.Join(upper, disks), unix.S_IFCHR, 0))
}

// makeLike creates a folder with the owner and the mode of another one.
func makeLike(dir, model string) error {
	var stat unix.Stat_t
	if err := unix.Stat(model, &stat); err != nil {
		return fmt.Errorf("%s: %w", model, err)
	}
	err := makeDirs(dir)
	if err == nil && !procs.HasOneUser() {
		err = os.Chown(dir, int(stat.Uid), int(stat.Gid))
	}
	return cmp.Or(err, unix.Chmod(dir, stat.Mode&0o7777))
}

// scratchFolder returns a new folder. The next start of the disk's container removes it, unless other containers may still use it.
func (d *disk) scratchFolder() (string, error) {
	parent := filepath.Join(d.dir, nodepath.Scratch)
	if d.isShared {
		parent += "-shared"
	}
	if err := os.MkdirAll(parent, 0o700); err != nil {
		return "", err
	}
	return os.MkdirTemp(parent, "")
}
