package nodepath

import (
	"errors"
	"path/filepath"
	"strconv"

	"golang.org/x/sys/unix"
)

// maxMountKeys limits the cache of a Finder, which would otherwise grow with each thread.
const maxMountKeys = 4096

// mountKey identifies the mount that has a path, without the table of mounts. Reading that table costs far more than the hooked call,
// and a runtime such as Erlang's tries tens of thousands of paths while it starts.
//
// The kernel reuses the ID of a mount: the root of a container may have 512, and its volume after a restart. So a key holds for one
// thread only. It also has the root of that thread, because a new root moves all mount points.
type mountKey struct {
	thread               int
	rootMount, rootInode uint64
	mount                uint64
}

// findMountKey fails if the thread has ended, a folder is unreadable, or the kernel is older than 5.8.
func findMountKey(thread int, path string) (mountKey, bool) {
	root, err := unix.Open("/proc/"+strconv.Itoa(thread)+"/root", unix.O_PATH|unix.O_CLOEXEC, 0)
	if err != nil {
		return mountKey{}, false
	}
	defer unix.Close(root) //nolint:errcheck // nothing was written
	file, err := openNearest(root, filepath.Clean(path))
	if err != nil {
		return mountKey{}, false
	}
	defer unix.Close(file) //nolint:errcheck // nothing was written
	ofRoot, hasRoot := statMount(root)
	ofFile, hasFile := statMount(file)
	return mountKey{thread: thread, rootMount: ofRoot.Mnt_id, rootInode: ofRoot.Ino, mount: ofFile.Mnt_id}, hasRoot && hasFile
}

// openNearest opens the longest beginning of a path that exists and has no link. No mount point can lie in the rest.
func openNearest(root int, path string) (int, error) {
	how := unix.OpenHow{Flags: unix.O_PATH | unix.O_CLOEXEC, Resolve: unix.RESOLVE_IN_ROOT | unix.RESOLVE_NO_SYMLINKS}
	for {
		file, err := unix.Openat2(root, path, &how)
		isTooLong := errors.Is(err, unix.ENOENT) || errors.Is(err, unix.ENOTDIR) || errors.Is(err, unix.ELOOP)
		if !isTooLong || path == "/" {
			return file, err
		}
		path = filepath.Dir(path)
	}
}

func statMount(file int) (stat unix.Statx_t, ok bool) {
	err := unix.Statx(file, "", unix.AT_EMPTY_PATH|unix.AT_STATX_DONT_SYNC, unix.STATX_INO|unix.STATX_MNT_ID, &stat)
	return stat, err == nil && stat.Mask&unix.STATX_MNT_ID != 0
}

// cachedMountOf is mountOf, but reads the table once for each key.
func (f *Finder) cachedMountOf(thread int, path string) mount {
	key, ok := findMountKey(thread, path)
	if !ok {
		return f.mountOf(thread, path)
	}
	if _, isKnown := Below(f.byKey[key].point, path); !isKnown {
		if f.byKey == nil || len(f.byKey) >= maxMountKeys {
			f.byKey = map[mountKey]mount{}
		}
		f.byKey[key] = f.mountOf(thread, path)
	}
	return f.byKey[key]
}
