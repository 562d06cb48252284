package container

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/internal/files/nodepath"
	"chaosctl/internal/linux/procs"
)

// overlay mounts a folder so that all changes go to the disk.
func (d *disk) overlay(lower, name, target string) error {
	upper := d.path(name)
	if err := cmp.Or(d.createUpper(upper, lower), makeDirs(target)); err != nil {
		return err
	}
	mount := func(at string) error { return d.mountOverlay(lower, upper, at, target == root) }
	if d.canLosePower || d.isShared {
		return d.mountPersistent(name, target, mount)
	}
	return mount(target)
}

func (d *disk) mountOverlay(lower, upper, target string, isImage bool) error {
	work, err := d.scratchFolder()
	if err != nil {
		return err
	}
	escape := strings.NewReplacer(`\`, `\\`, ",", `\,`, ":", `\:`).Replace
	options := fmt.Sprintf("lowerdir=%s,upperdir=%s,workdir=%s,index=off", escape(lower), escape(upper), escape(work))
	if procs.InUserNamespace() {
		options += ",userxattr"
	} else if !isImage { // Docker can rename the folders of a bind mount, but not those of an image
		options += ",redirect_dir=on"
	}
	mount := func(options string) error { return unix.Mount("overlay", target, "overlay", unix.MS_NODEV, options) }
	if d.canLosePower || mount(options+",volatile") != nil { // since Linux 5.10; otherwise its unmount syncs the host's file system
		err = mount(options)
	}
	if err != nil {
		return fmt.Errorf("mount an overlay of %s: %w: --out must be on a file system such as ext4, XFS or tmpfs", lower, err)
	}
	for _, dir := range []string{"work", "work/incompat", "work/incompat/volatile"} {
		_ = os.Chmod(filepath.Join(work, dir), 0o700) // with their mode 0, only root could remove the folder of a killed campaign
	}
	if errors.Is(unix.Access(target, unix.W_OK), unix.EROFS) { // it would stay so after the fault
		return fmt.Errorf("the disk of the node is full or failing: %w", unix.EROFS)
	}
	return nil
}

// mountPersistent mounts an overlay that outlives the container: see nodepath.Overlays.
func (d *disk) mountPersistent(name, target string, mount func(at string) error) (err error) {
	tree := -1
	done := make(chan struct{})
	go func() { // only the locked thread of the caller has left the mount namespace of the sandbox
		defer close(done)
		var dir string
		if dir, err = d.persistentOverlay(name, mount); err == nil {
			tree, err = unix.OpenTree(unix.AT_FDCWD, dir, unix.OPEN_TREE_CLONE|unix.OPEN_TREE_CLOEXEC)
		}
	}()
	<-done
	if err != nil {
		return err
	}
	return cmp.Or(unix.MoveMount(tree, "", unix.AT_FDCWD, target, unix.MOVE_MOUNT_F_EMPTY_PATH), makePrivate(target), unix.Close(tree))
}

// makePrivate keeps later mounts below a path from appearing in the sandbox, whose mounts are shared.
func makePrivate(path string) error { return unix.Mount("", path, "", unix.MS_REC|unix.MS_PRIVATE, "") }

// persistentOverlay returns the overlay that other containers use, or else a new one, because faults change the files below it. With
// index=off the kernel allows that, and it is safe because no process uses the earlier ones.
func (d *disk) persistentOverlay(name string, mount func(at string) error) (string, error) {
	record := filepath.Join(sharedOverlays(d.dir), name)
	if inUse, err := os.ReadFile(record); err == nil && isMountPoint(string(inUse)) {
		return string(inUse), nil
	}
	parent, err := nodepath.OverlaysOf(d.dir)
	if err := cmp.Or(err, os.MkdirAll(parent, 0o700)); err != nil {
		return "", err
	}
	dir, err := os.MkdirTemp(parent, "")
	if err == nil {
		err = mount(dir)
	}
	if err != nil || !d.isShared {
		return dir, err
	}
	return dir, cmp.Or(makeDirs(filepath.Dir(record)), os.WriteFile(record, []byte(dir), 0o600))
}

// sharedOverlays returns the folder that names the shared overlays of a disk.
func sharedOverlays(disk string) string {
	return filepath.Join(stateFolder, shortHash(ResolveLinks(disk))+".shared")
}

// RenewShared has the next container mount the shared folders of a disk anew. None may use them any more.
func RenewShared(disk string) { os.RemoveAll(sharedOverlays(disk)) }

// ReleaseShared unmounts the shared folders of a cluster, given the folder with its disks. A simulated disk releases its own.
func ReleaseShared(dir string) error {
	overlays, err := nodepath.OverlaysOf(dir)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return cmp.Or(err, nodepath.ReleaseOverlays(overlays))
}
