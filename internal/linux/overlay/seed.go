package overlay

import (
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"
)

// seed says how much of a path is copied into the upper layer before each mount.
//
// An overlay differs from a disk in three ways. It cannot rename a folder of the lower layer, it separates hard links at the first write,
// and without root it cannot change a file of another user or group. None of that applies to the upper layer. So when a command renames
// build to build.old, the view notes build as a seed and becomes stale. The next run finds build in the upper layer, and the rename works.
type seed int

const (
	entryOnly seed = iota + 1 // a file, or a folder that still shows the lower one's content
	wholeTree
)

const opaqueAttribute = "user.overlay.opaque"

func setOpaque(dir string) error { return unix.Setxattr(dir, opaqueAttribute, []byte("y"), 0) }

func isOpaque(dir string) bool {
	var value [1]byte
	_, err := unix.Lgetxattr(dir, opaqueAttribute, value[:])
	return err == nil && value[0] == 'y'
}

// seedFolders adds the folders on the way to a path. Those above a user's own mostly belong to root.
func (v *View) seedFolders(path string) {
	for root := v.Root(path); contains(root, path); path = filepath.Dir(path) {
		if info, err := os.Lstat(v.Real(path)); err == nil && info.IsDir() && v.seeds[path] == 0 {
			v.seeds[path] = entryOnly
			v.isStale = true
		}
	}
}

// seedOwnFolders adds the ways to the folders of this user that lie below those of others, such as /var/lib/shop. It searches the
// upper levels of a tree first, and gives up on a large one.
func (v *View) seedOwnFolders(t *tree) {
	const maxFolders = 500
	pending := []string{t.root}
	for i := 0; i < min(len(pending), maxFolders); i++ {
		entries, _ := os.ReadDir(t.inLower(pending[i])) // a folder that is closed holds nothing that the user could change
		for _, entry := range entries {
			path := filepath.Join(pending[i], entry.Name())
			if !entry.IsDir() || v.isMount(path) {
				continue
			}
			info, err := entry.Info()
			isOwn := err == nil && int(statOf(info).Uid) == os.Geteuid()
			if !isOwn {
				pending = append(pending, path)
			}
			hasCopiedParent := i == 0 && isOwn
			if !hasCopiedParent && unix.Access(t.inLower(path), unix.W_OK) == nil {
				v.seedFolders(path)
			}
		}
	}
}

func (v *View) addSeed(path string, s seed) {
	v.seedFolders(filepath.Dir(path))
	if v.seeds[path] < s && unix.Access(v.Real(path), unix.R_OK) == nil {
		v.seeds[path] = s
		v.isStale = true
	}
}

// CopyUp precedes the change of a file, or of the names in a folder. The inode may change with the copy, but not afterwards.
func (v *View) CopyUp(path string) {
	if !v.Discards(path) || exists(v.treeOf(path).inUpper(path)) {
		return
	}
	if err := unix.Lchown(path, -1, -1); err != nil && !errors.Is(err, unix.ENOENT) {
		v.seedFolders(path)
		v.addSeed(path, entryOnly)
	}
}

// PrepareMove precedes the rename of a folder.
func (v *View) PrepareMove(dir string) {
	if !v.Discards(dir) {
		return
	}
	t := v.treeOf(dir)
	for above := dir; above != t.root; above = filepath.Dir(above) {
		if isOpaque(t.inUpper(above)) {
			return
		}
	}
	if exists(t.inLower(dir)) {
		v.addSeed(dir, wholeTree)
	}
}

// KeepLinks precedes a write to a file with hard links. It knows only those within one folder, as Links does.
func (v *View) KeepLinks(path, within string) {
	if !v.Discards(path) || exists(v.treeOf(path).inUpper(path)) {
		return
	}
	if names := v.Links(path, within); len(names) > 1 && slices.Contains(names, path) {
		for _, name := range names {
			v.addSeed(name, entryOnly)
		}
	}
}

// Links returns the names within a folder of a host's file with hard links. It reads that folder once, so each call must name the same.
func (v *View) Links(path, within string) []string {
	info, err := os.Lstat(v.Real(path))
	if err != nil || !hasLinks(info) || !v.ShareMount(path, within) {
		return nil
	}
	if v.links == nil {
		v.links = map[uint64][]string{}
		v.walkReal(within, func(name string, other fs.FileInfo) {
			if hasLinks(other) {
				v.links[statOf(other).Ino] = append(v.links[statOf(other).Ino], name)
			}
		})
	}
	return v.links[statOf(info).Ino]
}

func hasLinks(info fs.FileInfo) bool { return info.Mode().IsRegular() && statOf(info).Nlink > 1 }

func statOf(info fs.FileInfo) *syscall.Stat_t { return info.Sys().(*syscall.Stat_t) }

// walkReal visits the host's files at and below a path, each folder before its content. It leaves out what the user cannot read.
func (v *View) walkReal(path string, visit func(string, fs.FileInfo)) {
	info, err := os.Lstat(v.Real(path))
	if err != nil {
		return
	}
	visit(path, info)
	if !info.IsDir() {
		return
	}
	entries, _ := os.ReadDir(v.Real(path))
	for _, entry := range entries {
		v.walkReal(filepath.Join(path, entry.Name()), visit)
	}
}

// plant creates the upper layer of a tree with its seeds.
func (v *View) plant(t *tree) (err error) {
	entries := map[string]fs.FileInfo{}
	add := func(path string, info fs.FileInfo) { entries[path] = info }
	for path, s := range v.seeds {
		if !contains(t.root, path) {
			continue
		}
		if s == wholeTree {
			v.walkReal(path, add)
		} else if info, err := os.Lstat(t.inLower(path)); err == nil { // the user may have removed it meanwhile
			add(path, info)
		}
	}
	if entries[t.root], err = os.Stat(t.inLower(t.root)); err != nil {
		return err
	}
	paths := slices.Sorted(maps.Keys(entries))
	copies := map[uint64]string{} // by inode
	for _, path := range paths {
		inode := statOf(entries[path]).Ino
		if first := copies[inode]; first != "" && entries[path].Mode().IsRegular() {
			err = errors.Join(err, os.Link(first, t.inUpper(path)))
			continue
		}
		copies[inode] = t.inUpper(path)
		copyErr := copyEntry(t.inLower(path), t.inUpper(path), entries[path])
		if errors.Is(copyErr, fs.ErrNotExist) { // Another program has removed it or its folder meanwhile, as happens in /tmp.
			continue
		}
		err = errors.Join(err, copyErr)
		if v.seeds[path] == wholeTree {
			err = errors.Join(err, setOpaque(t.inUpper(path)))
		}
	}
	for _, path := range paths {
		copyAttributes(t.inLower(path), t.inUpper(path), entries[path])
	}
	return err
}

// copyEntry creates a folder without its content. It skips sockets and devices.
func copyEntry(from, to string, info fs.FileInfo) error {
	switch info.Mode().Type() {
	case fs.ModeDir:
		return os.Mkdir(to, info.Mode().Perm())
	case fs.ModeNamedPipe:
		return unix.Mkfifo(to, uint32(info.Mode().Perm()))
	case fs.ModeSymlink:
		target, err := os.Readlink(from)
		if err != nil {
			return err
		}
		return os.Symlink(target, to)
	case 0:
		return copyFile(from, to, info.Mode().Perm())
	}
	return nil
}

func copyFile(from, to string, mode fs.FileMode) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_TRUNC|unix.O_NOFOLLOW, mode)
	if err != nil {
		return err
	}
	_, err = io.Copy(target, source)
	return errors.Join(err, target.Close())
}

// copyAttributes gives the owner of a copy the rights that this user has to the original, because it may stay the user's.
func copyAttributes(from, to string, info fs.FileInfo) {
	const ownerShift = 6
	stat := statOf(info)
	mode := stat.Mode &^ unix.S_IFMT
	_ = unix.Lchown(to, int(stat.Uid), int(stat.Gid)) // only root can give it away
	for _, right := range []uint32{unix.R_OK, unix.W_OK, unix.X_OK} {
		if os.Geteuid() == 0 {
			break
		}
		mode &^= right << ownerShift
		if unix.Access(from, right) == nil {
			mode |= right << ownerShift
		}
	}
	if info.Mode().Type() != fs.ModeSymlink {
		_ = unix.Chmod(to, mode) // a socket has no copy
	}
	times := []unix.Timespec{unix.Timespec(stat.Atim), unix.Timespec(stat.Mtim)}
	_ = unix.UtimesNanoAt(unix.AT_FDCWD, to, times, unix.AT_SYMLINK_NOFOLLOW) // the same
}
