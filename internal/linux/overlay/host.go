package overlay

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"chaosctl/internal/linux/procs"
)

// Plan says which files of the host a thread gets a copy of. Its paths are absolute and have no links.
type Plan struct {
	Root   string   // the folder to cover; "/" also makes all that cannot be covered read-only
	Shared []string // changes of these reach the host
	Wanted []string // paths whose folders a user can change without root, whoever owns those above them
	Needed []string // likewise, but it is an error if they are neither covered nor shared
}

// source is a file or folder of the host, opened before a mount could hide it.
type source struct {
	path string
	file *os.File
}

// CoverHost gives the calling thread a mount namespace in which changes of the host's files are discarded. The thread must be locked, and
// end after Close. It keeps the layers at an empty folder. Mounts that appear in a shared folder later appear here too.
//
// Take a host with /home on a second disk, and the shared folder /home/ann/app/runs. Each top folder, such as /etc and /home, gets an
// overlay. That hides the mounts below it, so those follow from the top down. Then the real runs is bound over its place in the overlay.
// At last "/" becomes read-only, because an ordinary user cannot cover it.
func CoverHost(layers string, p Plan) (_ *View, err error) {
	if err := unix.Unshare(unix.CLONE_FS | unix.CLONE_NEWNS); err != nil {
		return nil, fmt.Errorf("create a mount namespace: %w", err)
	}
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_SLAVE, ""); err != nil {
		return nil, os.NewSyscallError("mount", err)
	}
	v, err := newView(layers)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			v.Close()
		}
	}()
	v.isRootless = procs.InUserNamespace()
	shared := openAll(p.Shared)
	defer closeAll(shared)
	uncovered, err := v.coverAll(p)
	if err != nil {
		return nil, err
	}
	for _, s := range shared {
		if p.Root != "/" && !v.Discards(s.path) {
			continue
		}
		if err := s.bind(); err != nil {
			return nil, err
		}
	}
	for _, path := range p.Needed {
		if !v.Discards(path) && !p.shares(path) {
			return nil, fmt.Errorf("cannot cover %s with an overlay", path)
		}
	}
	for _, path := range uncovered {
		if p.Root == "/" && !p.shares(path) {
			err = errors.Join(err, makeReadOnly(path))
		}
	}
	return v, err
}

func (p Plan) shares(path string) bool {
	return slices.ContainsFunc(p.Shared, func(dir string) bool { return contains(dir, path) })
}

// coverAll returns the mounts that still lead to the host's files.
func (v *View) coverAll(p Plan) (uncovered []string, _ error) {
	roots := []string{p.Root}
	if p.Root == "/" {
		roots = append(FoldersIn("/"), "/dev/shm")
		uncovered = []string{"/"}
	}
	for _, m := range v.mounts {
		if m.Mountpoint != "/" && contains(p.Root, m.Mountpoint) {
			roots = append(roots, m.Mountpoint)
		}
	}
	roots = slices.DeleteFunc(roots, func(path string) bool { return isOfKernel(path) || contains("/run", path) || p.shares(path) })
	slices.Sort(roots)
	pending := openAll(slices.Compact(roots))
	for i := 0; i < len(pending); i++ {
		s := pending[i]
		isHidden := v.Discards(s.path)
		needed := slices.Concat(p.Needed, p.Wanted)
		if v.coverNow(&tree{root: s.path, lower: s.file}, needed) == nil {
			continue
		}
		if v.hasMountsBelow(s.path) { // the kernel lets only root hide them
			below := slices.DeleteFunc(FoldersIn(s.path), func(path string) bool { return v.isMount(path) || p.shares(path) })
			pending = slices.Insert(pending, i+1, openAll(below)...)
			if slices.Contains(p.Needed, s.path) && v.coverNow(&tree{root: s.path, lower: s.file, isReplica: true}, needed) == nil {
				continue
			}
		}
		if isHidden {
			if err := s.bind(); err != nil {
				closeAll(pending[i:])
				return nil, err
			}
			v.trees = slices.Insert(v.trees, 0, &tree{root: s.path}) // it has no upper layer
		}
		if isHidden || v.isMount(s.path) {
			uncovered = append(uncovered, s.path)
		}
		s.file.Close()
	}
	return uncovered, nil
}

// coverNow mounts a tree, which then owns its lower file. It precedes the trees above it, so that treeOf finds the innermost.
func (v *View) coverNow(t *tree, needed []string) error {
	v.trees = slices.Insert(v.trees, 0, t)
	if t.isReplica {
		entries, _ := os.ReadDir(t.root) // what cannot be listed is hidden
		for _, entry := range entries {
			if path := filepath.Join(t.root, entry.Name()); entry.IsDir() {
				v.seedFolders(path)
			} else {
				v.addSeed(path, entryOnly)
			}
		}
	}
	for _, path := range needed {
		if contains(t.root, path) {
			v.seedFolders(path)
		}
	}
	if v.isRootless && t.root != "/usr" && t.root != "/etc" { // they have many folders, and none for the data of a user
		v.seedOwnFolders(t)
	}
	v.resets++
	err := v.mount(t, fmt.Sprint(pathOf(v.layers), "/", v.resets))
	if err != nil {
		v.trees = v.trees[1:]
	}
	return err
}

func (v *View) isMount(path string) bool {
	return slices.ContainsFunc(v.mounts, func(m *mountinfo.Info) bool { return m.Mountpoint == path })
}

// FoldersIn returns the paths of the folders in a folder, without the links to folders.
func FoldersIn(dir string) (paths []string) {
	entries, _ := os.ReadDir(dir) // what cannot be listed becomes read-only
	for _, entry := range entries {
		if entry.IsDir() {
			paths = append(paths, filepath.Join(dir, entry.Name()))
		}
	}
	return paths
}

// openAll leaves out the paths that are missing, or closed to this user.
func openAll(paths []string) (all []source) {
	for _, path := range paths {
		if file, err := os.OpenFile(path, unix.O_PATH|unix.O_NOFOLLOW, 0); err == nil {
			all = append(all, source{path, file})
		}
	}
	return all
}

func closeAll(all []source) {
	for _, s := range all {
		s.file.Close()
	}
}

// bind lets the path lead to the source again. Another program may have removed that meanwhile.
func (s source) bind() error {
	if err := unix.Mount(pathOf(s.file), s.path, "", unix.MS_BIND|unix.MS_REC, ""); err != nil && !errors.Is(err, unix.ENOENT) {
		return fmt.Errorf("bind %s: %w", s.path, err)
	}
	return nil
}

// makeReadOnly changes one mount. In a user namespace, it must repeat the flags that the host has set.
func makeReadOnly(path string) error {
	var stat unix.Statfs_t
	if unix.Statfs(path, &stat) != nil || stat.Flags&unix.ST_RDONLY != 0 {
		return nil //nolint:nilerr // a mount that this user cannot reach needs no protection
	}
	kept := uintptr(stat.Flags) & (unix.MS_NOSUID | unix.MS_NODEV | unix.MS_NOEXEC)
	err := unix.Mount("", path, "", unix.MS_REMOUNT|unix.MS_BIND|unix.MS_RDONLY|kept, "")
	if err != nil && !errors.Is(err, unix.EINVAL) { // another mount hides it
		return fmt.Errorf("make %s read-only: %w", path, err)
	}
	return nil
}

// IsCopy reports whether a process has created or changed the file at a path.
func (v *View) IsCopy(path string) bool { return v.Discards(path) && exists(v.CopyOf(path)) }

// CopyOf returns the path by which other threads and processes reach the changes at a covered path.
func (v *View) CopyOf(path string) string {
	return strings.Replace(v.treeOf(path).inUpper(path), "self", strconv.Itoa(os.Getpid()), 1)
}

// Close releases the trees, which end with the last process that uses them.
func (v *View) Close() {
	for _, t := range v.trees {
		t.lower.Close()
	}
	v.layers.Close()
}
