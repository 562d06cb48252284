package runas

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// identity is a user and a group of the host.
type identity struct{ uid, gid uint32 }

// closedFolder is a folder that not every user can enter.
type closedFolder struct {
	path  string
	owner identity
	mode  fs.FileMode
}

func (i identity) isBlockedBy(f closedFolder) bool {
	if i.uid == f.owner.uid {
		return f.mode&syscall.S_IXUSR == 0
	}
	return i.gid != f.owner.gid || f.mode&syscall.S_IXGRP == 0
}

// hasUnknownOwner reports whether the owner lies outside the user namespace of this process, as in a sandbox without root.
func (f closedFolder) hasUnknownOwner() bool {
	const overflowID, allIDs = 65534, "4294967295"
	users, err := os.ReadFile("/proc/self/uid_map")
	return f.owner.uid == overflowID && err == nil && !strings.Contains(string(users), allIDs)
}

// closed returns the closed folders on the way to those of a command.
func (f Folders) closed() (needed, optional []closedFolder) {
	return append(closedUpTo(filepath.Dir(f.Data)), closedUpTo(f.Needed...)...), closedUpTo(f.Optional...)
}

func closedUpTo(dirs ...string) (closed []closedFolder) {
	for _, dir := range dirs {
		closed = append(closed, closedAncestors(dir)...)
		if target, err := filepath.EvalSymlinks(dir); err == nil && target != dir {
			closed = append(closed, closedAncestors(target)...)
		}
	}
	return closed
}

func closedAncestors(dir string) (closed []closedFolder) {
	if parent := filepath.Dir(dir); parent != dir {
		closed = closedAncestors(parent)
	}
	info, err := os.Stat(dir)
	if err != nil || info.Mode()&syscall.S_IXOTH != 0 { // the start of the command reports a missing folder
		return closed
	}
	stat := info.Sys().(*syscall.Stat_t)
	return append(closed, closedFolder{path: dir, owner: identity{uid: stat.Uid, gid: stat.Gid}, mode: info.Mode()})
}
