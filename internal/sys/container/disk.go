package container

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/internal/sys/nodepath"
	"chaosctl/internal/sys/procs"
)

// disk is the folder of a node, with everything that its container writes.
type disk struct {
	dir          string
	canLosePower bool // it is a file system of its own
	isNew        bool
}

func openDisk(dir string) (*disk, error) {
	// Other users of the host must reach neither setuid programs nor folders that the container opens to all.
	if err := cmp.Or(os.MkdirAll(dir, 0o700), os.Chmod(dir, 0o700)); err != nil {
		return nil, err
	}
	dir, err := filepath.EvalSymlinks(dir)
	var own, parent unix.Stat_t
	if err := cmp.Or(err, unix.Stat(dir, &own), unix.Stat(filepath.Dir(dir), &parent)); err != nil {
		return nil, err
	}
	d := &disk{dir: dir, canLosePower: own.Dev != parent.Dev}
	return d, os.RemoveAll(filepath.Join(dir, nodepath.Scratch))
}

func (d *disk) path(name string) string { return filepath.Join(d.dir, nodepath.MountPrefix+name) }

// syncNew makes new folders survive a power cut, like those of a container that was created long ago.
func (d *disk) syncNew() error {
	if !d.isNew || !d.canLosePower {
		return nil
	}
	dir, err := os.Open(d.dir)
	if err != nil {
		return err
	}
	defer dir.Close()
	return os.NewSyscallError("syncfs", unix.Syncfs(int(dir.Fd())))
}

// overlay mounts a folder so that all changes go to the disk.
func (d *disk) overlay(lower, name, target string) error {
	upper, work := d.path(name), filepath.Join(d.dir, nodepath.Scratch, name)
	if err := cmp.Or(d.createUpper(upper, lower), os.MkdirAll(work, 0o700), os.MkdirAll(target, 0o755)); err != nil {
		return err
	}
	escape := strings.NewReplacer(`\`, `\\`, ",", `\,`, ":", `\:`).Replace
	options := fmt.Sprintf("lowerdir=%s,upperdir=%s,workdir=%s,index=off", escape(lower), escape(upper), escape(work))
	if procs.HasOneUser() {
		options += ",userxattr"
	}
	mount := func(more string) error { return unix.Mount("overlay", target, "overlay", unix.MS_NODEV, options+more) }
	// Without volatile, which Linux 5.10 added, the end of each container would sync the whole file system of the host.
	if d.canLosePower || mount(",volatile") != nil {
		if err := mount(""); err != nil {
			return fmt.Errorf("mount an overlay of %s: %w: --out must be on a file system such as ext4, XFS or tmpfs", lower, err)
		}
	}
	for _, dir := range []string{"work", "work/incompat", "work/incompat/volatile"} {
		_ = os.Chmod(filepath.Join(work, dir), 0o700) // with their mode 0, only root could remove the folder of a killed campaign
	}
	if errors.Is(unix.Access(target, unix.W_OK), unix.EROFS) { // it would stay so after the fault
		return fmt.Errorf("the disk of the node is full or failing: %w", unix.EROFS)
	}
	return nil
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
	disks, ok := nodepath.Below(lower, filepath.Dir(d.dir))
	if above, _, found := strings.Cut(disks, "/.work/"); found {
		disks = above + "/.work"
	}
	if !ok || disks == "." {
		return nil
	}
	return cmp.Or(os.MkdirAll(filepath.Join(upper, filepath.Dir(disks)), 0o755), unix.Mknod(filepath.Join(upper, disks), unix.S_IFCHR, 0))
}

// makeLike creates a folder with the owner and the mode of another one.
func makeLike(dir, model string) error {
	var stat unix.Stat_t
	err := cmp.Or(unix.Stat(model, &stat), os.Mkdir(dir, 0o755))
	if err == nil && !procs.HasOneUser() {
		err = os.Chown(dir, int(stat.Uid), int(stat.Gid))
	}
	return cmp.Or(err, unix.Chmod(dir, stat.Mode&0o7777))
}

var errNoSource = errors.New("the source does not exist")

// copyOnWrite returns a path with the content of a folder or file of the user. Even a read-only mount needs it, because mount
// points may be created below it.
func (d *disk) copyOnWrite(source, name string) (string, error) {
	info, err := os.Stat(source)
	if errors.Is(err, os.ErrNotExist) {
		return "", errNoSource
	} else if err == nil {
		source, err = filepath.EvalSymlinks(source)
	}
	switch target := filepath.Join(bundle, name); {
	case err != nil:
		return "", err
	case info.IsDir():
		return target, d.overlay(source, name, target)
	case info.Mode().IsRegular():
		return filepath.Join(target, filepath.Base(source)), d.overlay(filepath.Dir(source), name, target)
	case source == os.DevNull:
		return target, os.WriteFile(target, nil, 0o644)
	}
	return "", fmt.Errorf("%s is neither a folder nor a file", source)
}

// createVolume gives a new volume the files and the owner of a folder of the image, if that exists.
func (d *disk) createVolume(dir, seed string, isShared bool) error {
	info, _ := os.Stat(seed)
	hasSeed := info != nil && info.IsDir()
	if isShared {
		return createShared(dir, seed, hasSeed)
	}
	if _, err := os.Stat(dir); err == nil {
		return nil
	}
	if d.isNew = true; !hasSeed {
		return os.MkdirAll(dir, 0o755)
	}
	unfinished := filepath.Join(d.dir, nodepath.Scratch, filepath.Base(dir)) // the node may be killed meanwhile
	if err := cmp.Or(os.MkdirAll(unfinished, 0o755), copyTree(seed, unfinished), d.syncNew()); err != nil {
		return err
	}
	return os.Rename(unfinished, dir)
}

// createShared fills a volume in place, because a node whose image lacks the folder may have mounted it already.
func createShared(dir, seed string, hasSeed bool) error {
	if err := os.MkdirAll(dir, 0o755); err != nil || !hasSeed {
		return err
	}
	mark, err := os.OpenFile(dir+" seeded", os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer mark.Close()
	if err := unix.Flock(int(mark.Fd()), unix.LOCK_EX); err != nil {
		return err
	}
	entries, err := os.ReadDir(dir)
	if isSeeded, _ := mark.Read([]byte{0}); err != nil || isSeeded > 0 || len(entries) > 0 {
		return err
	}
	return cmp.Or(copyTree(seed, dir), mark.Truncate(1))
}

func copyTree(from, to string) error {
	if output, err := exec.Command("cp", "-a", from+"/.", to).CombinedOutput(); err != nil {
		return fmt.Errorf("copy the files of the image: %w: %s", err, output)
	}
	return nil
}
