package privatetmp

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

// leftoverMark is the fraction of a second, in nanoseconds, in the modification time of the files that clusters have left on the host.
// Unlike an extended attribute, it ends when the user changes such a file. From then on, that file is visible and is never replaced.
const leftoverMark = 999_190_770

// stagingPrefix begins the names of folders with unfinished copies.
const stagingPrefix = ".chaosctl-leftover-"

// export copies a new file or folder of a cluster to the host, where it replaces only another leftover. A full or read-only /tmp on
// the host is no failure of the cycle.
func export(name string) {
	if info := lstat(privatePath(name)); info == nil || info.Mode()&(os.ModeSocket|os.ModeNamedPipe) != 0 {
		return
	}
	staging, err := os.MkdirTemp(hostDir, stagingPrefix)
	if err != nil {
		return
	}
	defer os.RemoveAll(staging)
	staged := filepath.Join(staging, name)
	_ = exec.Command("cp", "-RPx", privatePath(name), staged).Run() // it keeps the holes of files, and copies as much as it can
	if err := markLeftover(staged); err != nil {
		return
	}
	err = unix.Renameat2(unix.AT_FDCWD, staged, unix.AT_FDCWD, hostPath(name), unix.RENAME_NOREPLACE)
	if errors.Is(err, os.ErrExist) && isLeftover(hostPath(name)) {
		_ = unix.Renameat2(unix.AT_FDCWD, staged, unix.AT_FDCWD, hostPath(name), unix.RENAME_EXCHANGE)
	}
}

func markLeftover(root string) error {
	mark := unix.NsecToTimespec(time.Unix(time.Now().Unix()-1, leftoverMark).UnixNano())
	return filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return unix.UtimesNanoAt(unix.AT_FDCWD, path, []unix.Timespec{mark, mark}, unix.AT_SYMLINK_NOFOLLOW)
	})
}

// isLeftover reports whether a cluster has left a file or folder, and nothing in it has changed since.
func isLeftover(root string) bool {
	isMarked := true
	_ = filepath.WalkDir(root, func(path string, _ fs.DirEntry, _ error) error { // another cluster may replace it meanwhile
		if info := lstat(path); info != nil && info.ModTime().Nanosecond() != leftoverMark {
			isMarked = false
			return filepath.SkipAll
		}
		return nil
	})
	return isMarked
}
