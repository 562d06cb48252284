package container

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"chaosctl/internal/files/nodepath"
	"chaosctl/internal/linux/subid"
)

// restoreBindOwner gives the mounted files of an ordinary user to a container that runs with that user's id, as with `user: "1000"`.
// Under Docker it owns them, but a sandbox with subordinate ids shows them as root's. Only the copies on the disk change.
func restoreBindOwner(d *disk, mounts []Mount, user identity) {
	if !subid.IsHostUser(user.UID) {
		return
	}
	for _, m := range mounts {
		whole := d.binds[ResolveLinks(m.Source)]
		if m.Kind != Bind || whole == "" {
			continue
		}
		mounted := whole
		if m.Path != "" {
			mounted, _ = nodepath.InRoot(whole, m.Path) // it has just been mounted
		}
		_ = filepath.Walk(mounted, func(path string, info fs.FileInfo, _ error) error { // other containers remove files
			if info != nil && needsOwner(info, m.ReadOnly) {
				_ = os.Lchown(path, user.UID, user.GID) // the container may never need this file
			}
			return nil
		})
	}
}

// needsOwner leaves out what all may read in a read-only mount, because a new owner costs a copy of the file.
func needsOwner(info fs.FileInfo, isReadOnly bool) bool {
	const readAndExecute = 0o5
	ownerOnly := (info.Mode().Perm() >> 6) &^ info.Mode() & readAndExecute
	return info.Sys().(*syscall.Stat_t).Uid == 0 && (!isReadOnly || ownerOnly != 0)
}
