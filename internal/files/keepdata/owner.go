package keepdata

import (
	"io/fs"
	"os"
	"strconv"
)

// GiveToCaller makes the user who has called sudo the owner of a file or a folder with copies. The modes stay, so other users cannot read them.
// Where the file system refuses that, root remains the owner.
func GiveToCaller(path string) {
	uid, err := strconv.Atoi(os.Getenv("SUDO_UID"))
	if err != nil || os.Geteuid() != 0 {
		return
	}
	gid, err := strconv.Atoi(os.Getenv("SUDO_GID"))
	if err != nil {
		gid = -1 // unchanged
	}
	if info, err := os.Lstat(path); err != nil || !info.IsDir() {
		_ = os.Lchown(path, uid, gid)
		return
	}
	root, err := os.OpenRoot(path)
	if err != nil {
		return
	}
	defer root.Close() //nolint:errcheck // nothing is written

	// A running cycle may remove its copy meanwhile, so no error ends the walk.
	_ = fs.WalkDir(root.FS(), ".", func(name string, _ fs.DirEntry, _ error) error {
		_ = root.Lchown(name, uid, gid)
		return nil
	})
}
