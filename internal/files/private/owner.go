package private

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
)

// WorkFolder is the name of the folder with the data of running nodes, within that of a campaign. Those belong to the nodes' users.
const WorkFolder = ".work"

// ownerVariable passes the caller of sudo to a child process. The variables of sudo itself would also change what nodes do.
const ownerVariable = "CHAOSCTL_OWNER"

// caller returns the ids of the user who has called sudo. The group is -1 if it is unknown.
func caller() (uid, gid int, isSudo bool) {
	gid = -1
	ids := cmp.Or(os.Getenv(ownerVariable), os.Getenv("SUDO_UID")+":"+os.Getenv("SUDO_GID"))
	parsed, _ := fmt.Sscanf(ids, "%d:%d", &uid, &gid) // the count says what is missing
	return uid, gid, parsed > 0 && os.Geteuid() == 0
}

// Environment returns the variables with which a child process chooses the same owner as this one.
func Environment() []string {
	if uid, gid, isSudo := caller(); isSudo {
		return []string{fmt.Sprintf("%s=%d:%d", ownerVariable, uid, gid)}
	}
	return nil
}

// Give makes the user who has called sudo the owner of a file or a folder, but not of its content. Where the file system refuses that,
// root remains the owner.
func Give(path string) {
	if uid, gid, isSudo := caller(); isSudo {
		_ = os.Lchown(path, uid, gid)
	}
}

// GiveAll is Give for a folder that chaosctl has created, with all but its WorkFolder. It follows no link.
func GiveAll(dir string) {
	uid, gid, isSudo := caller()
	if !isSudo {
		return
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return
	}
	defer root.Close() //nolint:errcheck // nothing is written

	// A running cycle may remove its files meanwhile, so no error ends the walk.
	_ = fs.WalkDir(root.FS(), ".", func(name string, entry fs.DirEntry, _ error) error {
		if entry != nil && entry.IsDir() && entry.Name() == WorkFolder {
			return fs.SkipDir
		}
		_ = root.Lchown(name, uid, gid)
		return nil
	})
}
