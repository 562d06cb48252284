package tracer

import "golang.org/x/sys/unix"

// System calls that newer architectures lack.
const (
	sysRename = unix.SYS_RENAME
	sysUnlink = unix.SYS_UNLINK
	sysRmdir  = unix.SYS_RMDIR
)
