package tracer

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/internal/sys/nodepath"
)

// The calls on files. Each stands for several system calls.
const (
	Open     = "open" // that creates or empties the file
	Write    = "write"
	Sync     = "sync"
	Rename   = "rename"
	Unlink   = "unlink"
	Truncate = "truncate"
	Send     = "send" // over the network, while the file has changes that are not synced
)

// syscallInfo is struct ptrace_syscall_info.
type syscallInfo struct {
	op     uint8
	_      [23]byte
	number uint64 // at the exit of a call, its result
	args   [6]uint64
}

// fileArgument names a file by a descriptor, or by a path relative to one.
type fileArgument struct {
	descriptor int32
	path       uint64 // its address, or 0
	mustBeNew  bool   // the call changes nothing if the file exists
}

func byDescriptor(descriptor uint64) []fileArgument { return byPath(descriptor, 0) }

func byPath(dir, path uint64) []fileArgument {
	return []fileArgument{{descriptor: int32(dir), path: path}}
}

// workingDir is AT_FDCWD as the argument of a call.
const workingDir = 1<<32 + unix.AT_FDCWD

func decodeCall(number uint64, args [6]uint64) (call string, files []fileArgument) {
	switch number {
	case unix.SYS_WRITE, unix.SYS_WRITEV, unix.SYS_PWRITE64, unix.SYS_PWRITEV, unix.SYS_PWRITEV2, unix.SYS_SENDFILE,
		unix.SYS_SENDTO, unix.SYS_SENDMSG, unix.SYS_SENDMMSG:
		return Write, byDescriptor(args[0])
	case unix.SYS_COPY_FILE_RANGE, unix.SYS_SPLICE:
		return Write, byDescriptor(args[2])
	case unix.SYS_OPENAT:
		return decodeOpen(byPath(args[0], args[1]), args[2])
	case sysOpen:
		return decodeOpen(byPath(workingDir, args[0]), args[1])
	case sysCreate:
		return Open, byPath(workingDir, args[0])
	case unix.SYS_FSYNC, unix.SYS_FDATASYNC, unix.SYS_SYNC_FILE_RANGE, unix.SYS_SYNCFS:
		return Sync, byDescriptor(args[0])
	case unix.SYS_RENAMEAT, unix.SYS_RENAMEAT2:
		return Rename, append(byPath(args[0], args[1]), byPath(args[2], args[3])...)
	case sysRename:
		return Rename, append(byPath(workingDir, args[0]), byPath(workingDir, args[1])...)
	case unix.SYS_UNLINKAT:
		return Unlink, byPath(args[0], args[1])
	case sysUnlink, sysRmdir:
		return Unlink, byPath(workingDir, args[0])
	case unix.SYS_FTRUNCATE:
		return Truncate, byDescriptor(args[0])
	case unix.SYS_TRUNCATE:
		return Truncate, byPath(workingDir, args[0])
	}
	return "", nil
}

func decodeOpen(files []fileArgument, flags uint64) (string, []fileArgument) {
	if flags&(unix.O_CREAT|unix.O_TRUNC) == 0 {
		return "", nil
	}
	files[0].mustBeNew = flags&unix.O_TRUNC == 0
	return Open, files
}

// nodeFiles resolves the arguments of calls to files in the directory of a node.
type nodeFiles struct {
	givenDir string // may have links
	nodepath.Finder
}

func newNodeFiles(dir string) nodeFiles {
	resolved, _ := filepath.EvalSymlinks(dir) // as the kernel shows it
	return nodeFiles{givenDir: dir, Finder: nodepath.Finder{Dir: cmp.Or(resolved, dir)}}
}

// find returns the path of an argument as this process sees it, or false if the call changes nothing in the directory.
func (n *nodeFiles) find(thread int, f fileArgument) (string, bool) {
	if f.path == 0 {
		path, ok := n.Descriptor(thread, int(f.descriptor))
		return strings.TrimSuffix(path, " (deleted)"), ok
	}
	path := f.resolve(thread)
	if name, ok := nodepath.Below(n.givenDir, path); ok {
		path = filepath.Join(n.Dir, name)
	}
	path, ok := n.Path(thread, path)
	if ok && f.mustBeNew {
		_, err := os.Lstat(path)
		return path, errors.Is(err, fs.ErrNotExist)
	}
	return path, ok
}

// resolve returns the absolute path, or "" if the argument is invalid.
func (f fileArgument) resolve(thread int) string {
	path := readString(thread, f.path)
	if path == "" || filepath.IsAbs(path) {
		return path
	}
	base, err := os.Readlink(f.link(thread))
	if err != nil || !filepath.IsAbs(base) {
		return ""
	}
	return filepath.Join(strings.TrimSuffix(base, " (deleted)"), path)
}

func (f fileArgument) link(thread int) string {
	if f.descriptor == unix.AT_FDCWD {
		return procPath(thread, "cwd")
	}
	return procPath(thread, "fd/"+strconv.Itoa(int(f.descriptor)))
}

// isNetworkSocket reports whether the descriptor can reach another machine.
func (f fileArgument) isNetworkSocket(thread int) bool {
	var protocol [32]byte
	_, err := unix.Getxattr(f.link(thread), "system.sockprotoname", protocol[:])
	name := unix.ByteSliceToString(protocol[:])
	return err == nil && (strings.Contains(name, "TCP") || strings.Contains(name, "UDP"))
}

// syncsWrites reports whether the descriptor was opened with O_SYNC or O_DSYNC.
func (f fileArgument) syncsWrites(thread int) bool {
	info, _ := os.ReadFile(procPath(thread, "fdinfo/"+strconv.Itoa(int(f.descriptor)))) // it may be closed
	_, rest, _ := strings.Cut(string(info), "flags:\t")
	octal, _, _ := strings.Cut(rest, "\n")
	flags, err := strconv.ParseUint(octal, 8, 32)
	return err == nil && flags&unix.O_DSYNC != 0
}

func readString(thread int, address uint64) string {
	memory, err := os.Open(procPath(thread, "mem"))
	if err != nil {
		return ""
	}
	defer memory.Close()
	buffer := make([]byte, unix.PathMax)
	n, _ := memory.ReadAt(buffer, int64(address)) // the mapping may end sooner
	return unix.ByteSliceToString(buffer[:n])
}
