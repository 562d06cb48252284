// Package overlay shows folders at their real paths, and discards all changes of them. It needs no root, but the namespaces of Isolate.
//
// The kernel lets an ordinary user cover only a folder without mounts below it. So each covered tree is a mount of its own, such as /home
// and /tmp. The upper layers hold the changes. They are in memory, and end with the last process of the namespace.
package overlay

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"chaosctl/internal/files/filetree"
	"chaosctl/internal/stdlib/each"
)

// View has the covered trees of this process. No other process may use them during Reset.
type View struct {
	layers *os.File // a folder; the trees may hide its path
	mounts []*mountinfo.Info
	trees  []*tree
	seeds  map[string]seed
	links  map[uint64][]string // the names of files with hard links, by inode; nil until they are needed

	isRootless bool // only CoverHost sets it

	resets   int
	isStale  bool
	revealed map[string]bool
}

// tree is a covered folder.
type tree struct {
	root  string
	lower *os.File // leads below the mount
	upper string   // empty until it is mounted
	// A replica has copies of the top files and folders in place of a lower layer. An ordinary user can mount it above other mounts.
	isReplica bool
}

// New returns a view that covers nothing yet. It keeps its layers at an empty folder.
func New(dir string) (*View, error) {
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return nil, os.NewSyscallError("mount", err)
	}
	return newView(dir)
}

func newView(dir string) (*View, error) {
	mounts, err := mountinfo.GetMounts(nil)
	if err != nil {
		return nil, err
	}
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "mode=0700"); err != nil {
		return nil, os.NewSyscallError("mount tmpfs", err)
	}
	if setOpaque(dir) != nil { // before Linux 6.6, only a disk has such attributes
		if err := errors.Join(unix.Unmount(dir, 0), setOpaque(dir)); err != nil {
			return nil, fmt.Errorf("set an extended attribute of %s: %w", dir, err)
		}
	}
	layers, err := os.Open(dir)
	return &View{layers: layers, mounts: mounts, seeds: map[string]seed{}}, err
}

func pathOf(file *os.File) string { return "/proc/self/fd/" + strconv.Itoa(int(file.Fd())) }

func contains(dir, path string) bool {
	return path == dir || strings.HasPrefix(path, strings.TrimSuffix(dir, "/")+"/")
}

// Cover adds the largest possible tree around a path, from the next Reset on. The path has no links, and its end need not exist.
func (v *View) Cover(path string) error {
	if v.treeOf(path) != nil {
		return nil
	}
	root := ""
	for dir := path; dir != "/" && !v.hasMountsBelow(dir); dir = filepath.Dir(dir) {
		root = dir
	}
	if root == "" || isOfKernel(path) {
		return fmt.Errorf("%s has mounts below it, or belongs to the kernel", path)
	}
	lower, err := os.OpenFile(root, unix.O_PATH|unix.O_DIRECTORY, 0)
	if err != nil {
		return err
	}
	t := &tree{root: root, lower: lower}
	if err := v.probe(t); err != nil {
		return errors.Join(err, lower.Close())
	}
	v.trees = append(v.trees, t)
	v.seedFolders(path)
	v.isStale = true
	return nil
}

func isOfKernel(path string) bool {
	return contains("/proc", path) || contains("/sys", path) || contains("/dev", path) && !contains("/dev/shm", path)
}

func (v *View) probe(t *tree) error {
	if err := v.mount(t, filepath.Join(pathOf(v.layers), "probe")); err != nil {
		return err
	}
	return t.unmount()
}

func (v *View) hasMountsBelow(dir string) bool {
	return slices.ContainsFunc(v.mounts, func(m *mountinfo.Info) bool { return m.Mountpoint != dir && contains(dir, m.Mountpoint) })
}

// ShareMount reports whether a rename between two paths can work on the host.
func (v *View) ShareMount(a, b string) bool {
	return !slices.ContainsFunc(v.mounts, func(m *mountinfo.Info) bool { return contains(m.Mountpoint, a) != contains(m.Mountpoint, b) })
}

func (v *View) treeOf(path string) *tree {
	for _, t := range v.trees {
		if contains(t.root, path) {
			return t
		}
	}
	return nil
}

// Root returns the top folder of the tree with a path, or "".
func (v *View) Root(path string) string {
	if t := v.treeOf(path); t != nil {
		return t.root
	}
	return ""
}

// Roots returns the top folders of all trees.
func (v *View) Roots() []string {
	return each.Map(v.trees, func(t *tree) string { return t.root })
}

// Discards reports whether a change of a path would now go to an upper layer.
func (v *View) Discards(path string) bool {
	t := v.treeOf(path)
	return t != nil && t.upper != ""
}

// Real returns the path by which this process reaches the host's file.
func (v *View) Real(path string) string {
	if t := v.treeOf(path); t != nil {
		return t.inLower(path)
	}
	return path
}

func (t *tree) inLower(path string) string {
	return pathOf(t.lower) + "/." + strings.TrimPrefix(path, t.root)
}

func (t *tree) inUpper(path string) string { return t.upper + strings.TrimPrefix(path, t.root) }

// IsStale reports whether the view has lacked something since the last Reset. A command must then run again.
func (v *View) IsStale() bool { return v.isStale }

// Reset discards all changes.
func (v *View) Reset() error {
	v.resets++
	v.isStale = false
	v.revealed = map[string]bool{}
	for i, t := range v.trees {
		if err := t.unmount(); err != nil {
			return err
		}
		// The former mount may live a moment longer, and two mounts must not share a layer.
		if err := v.mount(t, fmt.Sprintf("%s/%d-%d", pathOf(v.layers), i, v.resets)); err != nil {
			return err
		}
	}
	return nil
}

func (v *View) mount(t *tree, dir string) (err error) {
	defer func() {
		if err != nil {
			t.upper = ""
			err = errors.Join(fmt.Errorf("mount an overlay on %s: %w", t.root, err), filetree.Remove(dir))
		}
	}()
	var host unix.Statfs_t
	if err := unix.Fstatfs(int(t.lower.Fd()), &host); err != nil {
		return err
	}
	if host.Flags&unix.ST_RDONLY != 0 {
		return unix.EROFS
	}
	t.upper = dir + "/upper"
	if err := errors.Join(os.MkdirAll(dir+"/work", 0o700), v.plant(t)); err != nil {
		return err
	}
	lower := pathOf(t.lower)
	if t.isReplica {
		lower = dir + "/empty"
		if err := os.Mkdir(lower, 0o700); err != nil {
			return err
		}
	}
	// With xino, all files have the device of their folder. With volatile, an unmount does not sync a disk.
	options := fmt.Sprintf("lowerdir=%s,upperdir=%s,workdir=%s/work,userxattr,xino=on,volatile", lower, t.upper, dir)
	if err := unix.Mount("overlay", t.root, "overlay", uintptr(host.Flags&unix.ST_NOEXEC), options); err != nil {
		return err
	}
	// The kernel creates its folders there with the mode 0. They may lie in a project, where a test runner that looks for files would stop.
	return filepath.WalkDir(dir+"/work", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() {
			err = os.Chmod(path, 0o700)
		}
		return err
	})
}

func (t *tree) unmount() error {
	if t.upper == "" {
		return nil
	}
	if err := unix.Unmount(t.root, unix.MNT_DETACH); err != nil {
		return fmt.Errorf("unmount the overlay on %s: %w", t.root, err)
	}
	dir := filepath.Dir(t.upper)
	t.upper = ""
	return filetree.Remove(dir)
}

// Reveal lets a path lead to the host's socket or named pipe. Through an overlay, it would be another one, which no server reads.
func (v *View) Reveal(path string) {
	t := v.treeOf(path)
	if !v.Discards(path) || v.revealed[path] || exists(t.inUpper(path)) {
		return
	}
	v.revealed[path] = true
	_ = unix.Mount(t.inLower(path), path, "", unix.MS_BIND, "") // the command reports that no server responds
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
