package filecall

import "golang.org/x/sys/unix"

// System calls that newer architectures lack.
const (
	sysOpen   = unix.SYS_OPEN
	sysCreate = unix.SYS_CREAT //nolint:misspell // a name of Unix
	sysRename = unix.SYS_RENAME
	sysUnlink = unix.SYS_UNLINK
	sysRmdir  = unix.SYS_RMDIR

	sysMkdir   = unix.SYS_MKDIR
	sysLink    = unix.SYS_LINK
	sysSymlink = unix.SYS_SYMLINK
	sysMknod   = unix.SYS_MKNOD

	sysChmod     = unix.SYS_CHMOD
	sysChown     = unix.SYS_CHOWN
	sysLchown    = unix.SYS_LCHOWN
	sysUtime     = unix.SYS_UTIME
	sysUtimes    = unix.SYS_UTIMES
	sysFutimesat = unix.SYS_FUTIMESAT
)
