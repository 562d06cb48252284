package filecall

import (
	"cmp"
	"encoding/binary"
	"errors"
	"path/filepath"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"
)

// Further names of an Access.
const (
	Create     = "create"
	Mkdir      = "mkdir"
	Link       = "link"
	Map        = "mmap"
	Attributes = "setattr"
	Mount      = "mount" // or another call that changes or bypasses the meaning of paths
)

// Access lists all that a system call is about to change, wherever that is. An Effect has only what a power cut can take.
type Access struct {
	Effect
	// Name is empty for a call that changes nothing. Open stands for an open that only permits later writes.
	Name string
	// Targets ends with the new name for a rename or a link. A sync of all files has none.
	Targets []Target
	// Errno is the error with which the call should fail: the one that the kernel would find in its paths, or one that makes a program
	// fall back to calls that can be seen.
	Errno syscall.Errno
	// IsHidden means that the thread cannot be inspected.
	IsHidden bool
}

// From linux/fs.h and Linux 6.17.
const (
	setExtendedFlags = 0x401c5820 // FS_IOC_FSSETXATTR
	sysFileSetattr   = 469
)

// ChangingRequests returns the requests of ioctl that change a file.
func ChangingRequests() []uint32 {
	return []uint32{unix.FICLONE, unix.FICLONERANGE, unix.FS_IOC_SETFLAGS, unix.FS_IOC_ENABLE_VERITY, setExtendedFlags}
}

// OtherAccesses returns the system calls that have an Access but no Effect, besides ioctl.
func OtherAccesses() []int { return append(mountCalls(), unix.SYS_BIND, sysFileSetattr) }

func mountCalls() []int {
	return []int{
		unix.SYS_MOUNT, unix.SYS_UMOUNT2, unix.SYS_MOVE_MOUNT, unix.SYS_MOUNT_SETATTR, unix.SYS_OPEN_TREE, unix.SYS_FSMOUNT,
		unix.SYS_CHROOT, unix.SYS_PIVOT_ROOT, unix.SYS_SETNS, unix.SYS_OPEN_BY_HANDLE_AT, unix.SYS_SWAPON, unix.SYS_ACCT,
	}
}

// Access decodes a system call.
func (d *Decoder) Access(thread, number int, args [6]uint64) Access {
	a := Access{Effect: d.Effect(thread, number, args)}
	at, flags, isOpen := a.openArguments()
	switch {
	case a.Kind == Hides, number == sysFileSetattr:
		a.IsHidden = a.Reason == IsUninspectable
		a.Errno = unix.ENOSYS
	case isOpen:
		a.decodeOpen(at, flags)
	case a.Kind == NoEffect, a.Kind == SetsAttributes:
		a.decodeMetadata()
	default:
		a.decodeEffect()
	}
	return a
}

// Call returns the call without its paths.
func (a *Access) Call() Call { return a.call }

// Opened returns the path of the file that the call opens, also if only for reading, or "".
func (a *Access) Opened() string {
	at, _, isOpen := a.openArguments()
	if !isOpen {
		return ""
	}
	path, _ := a.pathOrDescriptor(at)
	if t, err := Resolve(a.Thread, path, true); err == nil {
		return t.Path
	}
	return ""
}

func (a *Access) openArguments() (at position, flags uint64, isOpen bool) {
	switch {
	case a.number == unix.SYS_OPENAT2:
		return position{0, 1}, readWord(a.Thread, a.call.args[2]), true
	case a.call.Name == Open:
		return a.call.system.files[0], a.call.openFlags(), true
	}
	return at, 0, false
}

func (a *Access) failIf(condition bool, errno syscall.Errno) {
	if condition {
		a.Errno = cmp.Or(a.Errno, errno)
	}
}

func (a *Access) add(t Target, err error) Target {
	if err != nil {
		errno, _ := errors.AsType[syscall.Errno](err)
		a.Errno = cmp.Or(a.Errno, errno, unix.EIO)
		_, err = openTarget(procPath(a.Thread, "root"))
		a.IsHidden = IsForbidden(a.Thread, err)
	}
	a.Targets = append(a.Targets, t)
	return t
}

func (a *Access) addDescriptor(name, link string) {
	a.Name = name
	a.add(openTarget(link))
	if a.Errno == unix.ENOENT {
		a.Errno = unix.EBADF
	}
}

func (a *Access) addExisting(name, path string, follows bool) {
	a.Name = name
	t := a.add(Resolve(a.Thread, path, follows))
	a.failIf(!t.Exists, unix.ENOENT)
}

func (a *Access) decodeOpen(at position, flags uint64) {
	if flags&(ChangingFlags|unix.O_ACCMODE) == 0 || flags&unix.O_PATH != 0 {
		return
	}
	const resolveField = 16 // of struct open_how
	a.failIf(a.number == unix.SYS_OPENAT2 && readWord(a.Thread, a.call.args[2]+resolveField)&unix.RESOLVE_IN_ROOT != 0, unix.ENOSYS)
	mayCreate := flags&unix.O_CREAT != 0
	isExclusive := mayCreate && flags&unix.O_EXCL != 0
	path, isNamed := a.pathOrDescriptor(at)
	t := a.add(Resolve(a.Thread, path, !isExclusive && flags&unix.O_NOFOLLOW == 0))
	a.failIf(!isNamed || !t.Exists && !mayCreate, unix.ENOENT)
	a.failIf(t.Exists && isExclusive, unix.EEXIST)
	a.failIf(t.Is(unix.S_IFDIR) && flags&unix.O_TMPFILE != unix.O_TMPFILE, unix.EISDIR)
	switch {
	case !t.Exists:
		a.Name = Create
	case flags&unix.O_TRUNC != 0:
		a.Name = Truncate
	case flags&unix.O_ACCMODE != unix.O_RDONLY:
		a.Name = Open
	}
}

func (a *Access) decodeEffect() {
	switch a.Kind {
	case Writes, Shifts:
		a.addDescriptor(Write, a.File)
	case Maps:
		a.addDescriptor(Map, a.File)
	case Syncs:
		a.addDescriptor(Sync, a.File)
	case SyncsAll:
		a.Name = Sync
	case SyncsMapping:
		if files, _ := a.MappedFiles(); len(files) > 0 { // the disk model notices a process that it cannot inspect
			a.Name = Sync
			a.Targets = []Target{{Path: files[0].Path}}
		}
	case Truncates:
		a.addExisting(Truncate, a.File, true)
	case Removes:
		a.addExisting(Unlink, a.Names[0], false)
	case Renames:
		a.addExisting(Rename, a.Names[0], false)
		to := a.add(Resolve(a.Thread, a.Names[1], false))
		a.failIf(to.Exists && a.hasRenameFlag(unix.RENAME_NOREPLACE), unix.EEXIST)
	case Creates:
		a.decodeCreation()
	default:
	}
}

func (a *Access) hasRenameFlag(flag uint64) bool {
	return a.number == unix.SYS_RENAMEAT2 && a.call.args[4]&flag != 0
}

func (a *Access) decodeCreation() {
	switch a.number {
	case unix.SYS_LINKAT:
		path, isNamed := a.pathOrDescriptor(position{0, 1})
		a.addExisting(Link, path, !isNamed || a.call.args[4]&unix.AT_SYMLINK_FOLLOW != 0)
	case sysLink:
		path, _ := a.pathOrDescriptor(position{none, 0})
		a.addExisting(Link, path, false)
	case unix.SYS_MKDIRAT, sysMkdir:
		a.Name = Mkdir
	default:
		a.Name = Create
	}
	t := a.add(Resolve(a.Thread, a.Names[0], false))
	a.failIf(t.Exists, unix.EEXIST)
}

func (a *Access) decodeMetadata() {
	args := a.call.args
	switch {
	case a.number == unix.SYS_IOCTL:
		a.addDescriptor(Attributes, a.call.link(int(int32(args[0]))))
		request := uint32(args[1])
		a.failIf(request == unix.FICLONE || request == unix.FICLONERANGE, unix.EOPNOTSUPP)
	case a.number == unix.SYS_BIND:
		a.decodeBind()
	case slices.Contains(mountCalls(), a.number):
		a.Name = Mount
	}
	for _, c := range attributeCalls() {
		if c.number == a.number {
			path, isNamed := a.pathOrDescriptor(c.file)
			a.addExisting(Attributes, path, !isNamed || c.followsLink(args))
		}
	}
}

// decodeBind finds the file that a Unix socket gets.
func (a *Access) decodeBind() {
	const familySize = 2
	address := ReadMemory(a.Thread, a.call.args[1], int(min(uint32(a.call.args[2]), unix.SizeofSockaddrUnix)))
	if len(address) <= familySize || binary.NativeEndian.Uint16(address) != unix.AF_UNIX || address[familySize] == 0 {
		return
	}
	path := unix.ByteSliceToString(address[familySize:])
	if !filepath.IsAbs(path) {
		path = procPath(a.Thread, "cwd/") + path
	}
	a.Name = Create
	t := a.add(Resolve(a.Thread, path, false))
	a.failIf(t.Exists, unix.EADDRINUSE)
}

// Written returns the bytes of its target that a call named Write will fill. Unlike Extent, it ends a copy with its source.
func (a *Access) Written() Span {
	span := a.Extent().Span
	if span.IsAppend {
		span.Offset = a.Targets[0].Stat.Size
	}
	if a.Input() == "" {
		return span
	}
	source, err := openTarget(a.Input())
	if err != nil || !source.Is(unix.S_IFREG) { // the length of a pipe is unknown
		span.Length = 0
		return span
	}
	args := a.call.args[:] // the source, and the address of its offset
	if a.number == unix.SYS_SENDFILE {
		args = args[1:]
	}
	offset := readOpenFile(a.Thread, int(int32(args[0]))).offset
	if args[1] != 0 {
		offset = int64(readWord(a.Thread, args[1]))
	}
	span.Length = max(0, min(span.Length, source.Stat.Size-offset))
	return span
}

// PunchesHole reports whether a call named Write gives blocks back.
func (a *Access) PunchesHole() bool {
	_, reserves := a.call.Reservation()
	return a.number == unix.SYS_FALLOCATE && !reserves
}
