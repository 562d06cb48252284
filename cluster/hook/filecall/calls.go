// Package filecall turns the system calls of a node into calls on the files in its directory, such as a sync of "wal/0001". It reads
// their arguments from /proc while the calling thread waits.
package filecall

import (
	"slices"
	"syscall"

	"golang.org/x/sys/unix"
)

// The calls on files. Each stands for several system calls.
const (
	Open     = "open"
	Read     = "read"
	Write    = "write"
	Sync     = "sync"
	Rename   = "rename"
	Unlink   = "unlink"
	Truncate = "truncate"
	Send     = "send" // over the network; as a step, while the file has changes that are not synced
)

// Changes returns the calls that can change a file.
func Changes() []string { return []string{Open, Write, Sync, Rename, Unlink, Truncate} }

// ChangingFlags are those with which an open can change a file.
const ChangingFlags = unix.O_CREAT | unix.O_TRUNC

// none stands for an argument that a system call lacks.
const none = -1

// position says which arguments name a file: a descriptor, a path, or a path relative to a descriptor.
type position struct{ descriptor, path int }

// SystemCall describes a system call.
type SystemCall struct {
	Number int
	Name   string // of its call on files
	// Flags is the position of the flags of an open. It is 0 for other calls, and for one that always changes its file.
	Flags int

	files   []position
	canSend bool
	errors  []syscall.Errno // those of a failing or full disk that its manual page lists
}

// systemCalls lists those that are known. Access through mmap, AIO and io_uring needs none of them.
func systemCalls() []SystemCall {
	var (
		descriptor = []position{{0, none}}
		output     = []position{{2, none}}
		path       = []position{{none, 0}}
		pathAt     = []position{{0, 1}}

		io           = []syscall.Errno{unix.EIO}
		ioOrFull     = []syscall.Errno{unix.EIO, unix.ENOSPC}
		readOnly     = []syscall.Errno{unix.EROFS}
		readOnlyFull = []syscall.Errno{unix.EROFS, unix.ENOSPC}
	)
	all := []SystemCall{
		{Number: unix.SYS_OPENAT, Name: Open, Flags: 2, files: pathAt, errors: readOnlyFull},
		{Number: sysOpen, Name: Open, Flags: 1, files: path, errors: readOnlyFull},
		{Number: sysCreate, Name: Open, files: path, errors: readOnlyFull},

		{Number: unix.SYS_READ, Name: Read, files: descriptor, errors: io},
		{Number: unix.SYS_PREAD64, Name: Read, files: descriptor, errors: io},
		{Number: unix.SYS_READV, Name: Read, files: descriptor, errors: io},
		{Number: unix.SYS_PREADV, Name: Read, files: descriptor, errors: io},
		{Number: unix.SYS_PREADV2, Name: Read, files: descriptor, errors: io},

		{Number: unix.SYS_WRITE, Name: Write, files: descriptor, canSend: true, errors: ioOrFull},
		{Number: unix.SYS_WRITEV, Name: Write, files: descriptor, canSend: true, errors: ioOrFull},
		{Number: unix.SYS_PWRITE64, Name: Write, files: descriptor, errors: ioOrFull},
		{Number: unix.SYS_PWRITEV, Name: Write, files: descriptor, errors: ioOrFull},
		{Number: unix.SYS_PWRITEV2, Name: Write, files: descriptor, canSend: true, errors: ioOrFull},
		{Number: unix.SYS_FALLOCATE, Name: Write, files: descriptor, errors: ioOrFull},
		{Number: unix.SYS_COPY_FILE_RANGE, Name: Write, files: output, errors: ioOrFull},
		{Number: unix.SYS_SENDFILE, Name: Write, files: descriptor, canSend: true, errors: io},
		{Number: unix.SYS_SPLICE, Name: Write, files: output, canSend: true},

		{Number: unix.SYS_SENDTO, Name: Send, files: descriptor, canSend: true},
		{Number: unix.SYS_SENDMSG, Name: Send, files: descriptor, canSend: true},
		{Number: unix.SYS_SENDMMSG, Name: Send, files: descriptor, canSend: true},

		{Number: unix.SYS_FSYNC, Name: Sync, files: descriptor, errors: ioOrFull},
		{Number: unix.SYS_FDATASYNC, Name: Sync, files: descriptor, errors: ioOrFull},
		{Number: unix.SYS_SYNC_FILE_RANGE, Name: Sync, files: descriptor, errors: ioOrFull},
		{Number: unix.SYS_SYNCFS, Name: Sync, files: descriptor, errors: ioOrFull},

		{Number: unix.SYS_RENAMEAT, Name: Rename, files: []position{{0, 1}, {2, 3}}, errors: readOnlyFull},
		{Number: unix.SYS_RENAMEAT2, Name: Rename, files: []position{{0, 1}, {2, 3}}, errors: readOnlyFull},
		{Number: sysRename, Name: Rename, files: []position{{none, 0}, {none, 1}}, errors: readOnlyFull},

		{Number: unix.SYS_UNLINKAT, Name: Unlink, files: pathAt, errors: io},
		{Number: sysUnlink, Name: Unlink, files: path, errors: io},
		{Number: sysRmdir, Name: Unlink, files: path, errors: readOnly},

		{Number: unix.SYS_FTRUNCATE, Name: Truncate, files: descriptor, errors: io},
		{Number: unix.SYS_TRUNCATE, Name: Truncate, files: path, errors: io},
	}
	return slices.DeleteFunc(all, func(c SystemCall) bool { return c.Number < 0 })
}

// SystemCalls returns those behind some calls.
func SystemCalls(names ...string) []SystemCall {
	return slices.DeleteFunc(systemCalls(), func(c SystemCall) bool {
		isWanted := slices.Contains(names, c.Name) || c.canSend && slices.Contains(names, Send)
		return !isWanted
	})
}

// CanLackSpace reports whether a call can fail on a full disk.
func CanLackSpace(name string) bool {
	return slices.ContainsFunc(SystemCalls(name), func(c SystemCall) bool { return slices.Contains(c.errors, unix.ENOSPC) })
}

// Errno returns the error with which the call reports a failing disk (EIO) or a full one (ENOSPC), or 0 if it cannot. It keeps to the
// manual pages of Linux. Those of open, rename and rmdir lack EIO, so these calls find the file system read-only, as after an error.
// That would not stop an open for reading, which runs out of open files instead. Other errors stay as they are.
func (c Call) Errno(wanted syscall.Errno) syscall.Errno {
	allowed := c.system.errors
	switch {
	case len(allowed) == 0, c.IsFutile:
		return 0
	case wanted == unix.ENOSPC:
		if !slices.Contains(allowed, wanted) || c.Name == Open && !c.creates {
			return 0
		}
	case wanted != unix.EIO:
	case c.Name == Open && !c.IsStep && c.openFlags()&unix.O_ACCMODE == unix.O_RDONLY:
		return unix.ENFILE
	case c.system.Number == unix.SYS_UNLINKAT && c.args[2]&unix.AT_REMOVEDIR != 0:
		return unix.EROFS
	default:
		return allowed[0]
	}
	return wanted
}
