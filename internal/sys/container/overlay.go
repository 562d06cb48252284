package container

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/internal/sys/nodepath"
	"chaosctl/internal/sys/privatetmp"
	"chaosctl/internal/sys/procs"
)

// overlay mounts a folder so that all changes go to the disk.
func (d *disk) overlay(lower, name, target string) error {
	upper, work := d.path(name), filepath.Join(d.dir, nodepath.Scratch, name)
	if err := cmp.Or(d.createUpper(upper, lower), os.MkdirAll(work, 0o700), os.MkdirAll(target, 0o755)); err != nil {
		return err
	}
	escape := strings.NewReplacer(`\`, `\\`, ",", `\,`, ":", `\:`).Replace
	options := fmt.Sprintf("lowerdir=%s,upperdir=%s,workdir=%s,index=off", escape(privatetmp.OnHost(lower)), escape(upper), escape(work))
	if procs.InUserNamespace() {
		options += ",userxattr"
	} else if target != root { // Docker can rename the folders of a bind mount, but not those of an image
		options += ",redirect_dir=on"
	}
	var err error
	if d.canLosePower {
		err = d.mountPersistent(target, options)
	} else if mountOverlay(target, options+",volatile") != nil { // since Linux 5.10; otherwise its unmount syncs the host's file system
		err = mountOverlay(target, options)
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

func mountOverlay(target, options string) error {
	return unix.Mount("overlay", target, "overlay", unix.MS_NODEV, options)
}

// mountPersistent mounts an overlay that ends with the disk: see nodepath.Overlays. Each start needs a new one, because faults change
// the files below it. With index=off the kernel allows that, and it is safe because no process uses the earlier ones.
func (d *disk) mountPersistent(target, options string) error {
	dir, err := nodepath.OverlaysOf(d.dir)
	if err := cmp.Or(err, os.MkdirAll(dir, 0o700)); err != nil {
		return err
	}
	if dir, err = os.MkdirTemp(dir, ""); err != nil {
		return err
	}
	tree, done := -1, make(chan struct{})
	go func() { // only the locked thread of the caller has left the mount namespace of the sandbox
		defer close(done)
		if err = mountOverlay(dir, options); err == nil {
			tree, err = unix.OpenTree(unix.AT_FDCWD, dir, unix.OPEN_TREE_CLONE|unix.OPEN_TREE_CLOEXEC)
		}
	}()
	if <-done; err != nil {
		return err
	}
	return cmp.Or(unix.MoveMount(tree, "", unix.AT_FDCWD, target, unix.MOVE_MOUNT_F_EMPTY_PATH), unix.Close(tree))
}
