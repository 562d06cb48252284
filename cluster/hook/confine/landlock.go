package confine

import (
	"os"
	"path/filepath"
	"unsafe"

	"golang.org/x/sys/unix"
)

// landlockRights cover names and truncation. The right to open a file for writing is not among them, because it cannot tell a file from a
// named pipe or a terminal.
const landlockRights = unix.LANDLOCK_ACCESS_FS_REMOVE_DIR | unix.LANDLOCK_ACCESS_FS_REMOVE_FILE | unix.LANDLOCK_ACCESS_FS_MAKE_CHAR |
	unix.LANDLOCK_ACCESS_FS_MAKE_DIR | unix.LANDLOCK_ACCESS_FS_MAKE_REG | unix.LANDLOCK_ACCESS_FS_MAKE_SOCK |
	unix.LANDLOCK_ACCESS_FS_MAKE_FIFO | unix.LANDLOCK_ACCESS_FS_MAKE_BLOCK | unix.LANDLOCK_ACCESS_FS_MAKE_SYM |
	unix.LANDLOCK_ACCESS_FS_REFER | unix.LANDLOCK_ACCESS_FS_TRUNCATE

// landlockVersion, of Linux 6.2, is the first that has all those rights.
const landlockVersion = 3

// restrictThread keeps this thread and its later children within some paths. It does nothing on a kernel without Landlock.
func restrictThread(writable []string) error {
	version, _, errno := unix.Syscall(unix.SYS_LANDLOCK_CREATE_RULESET, 0, 0, unix.LANDLOCK_CREATE_RULESET_VERSION)
	if hasLandlock := errno == 0 && version >= landlockVersion; !hasLandlock {
		return nil
	}
	handled := uint64(landlockRights)
	fd, _, errno := unix.Syscall(unix.SYS_LANDLOCK_CREATE_RULESET, uintptr(unsafe.Pointer(&handled)), unsafe.Sizeof(handled), 0)
	if errno != 0 {
		return os.NewSyscallError("landlock_create_ruleset", errno)
	}
	defer os.NewFile(fd, "ruleset").Close()
	for _, path := range append(writable, semaphores, "/proc/self") {
		if err := permitParent(fd, path); err != nil {
			return err
		}
	}
	// The filter has needed the same as this call: no_new_privs or CAP_SYS_ADMIN.
	if _, _, errno := unix.Syscall(unix.SYS_LANDLOCK_RESTRICT_SELF, fd, 0, 0); errno != 0 {
		return os.NewSyscallError("landlock_restrict_self", errno)
	}
	return nil
}

// permitParent adds the nearest folder above a path, because a command may create or replace the path itself.
func permitParent(ruleset uintptr, path string) error {
	parent, err := os.OpenFile(filepath.Dir(path), unix.O_PATH|unix.O_DIRECTORY, 0)
	if err != nil && path != "/" {
		return permitParent(ruleset, filepath.Dir(path))
	} else if err != nil {
		return err
	}
	defer parent.Close()
	rule := unix.LandlockPathBeneathAttr{Allowed_access: landlockRights, Parent_fd: int32(parent.Fd())}
	_, _, errno := unix.Syscall6(unix.SYS_LANDLOCK_ADD_RULE, ruleset, unix.LANDLOCK_RULE_PATH_BENEATH, uintptr(unsafe.Pointer(&rule)), 0, 0, 0)
	if errno != 0 {
		return os.NewSyscallError("landlock_add_rule", errno)
	}
	return nil
}
