package tracer

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/internal/sys/nodepath"
)

// The calls on files. Each stands for several system calls.
const (
	Sync     = "sync"
	Rename   = "rename"
	Unlink   = "unlink"
	Truncate = "truncate"
)

// syscallInfo is struct ptrace_syscall_info at the entry of a call.
type syscallInfo struct {
	op     uint8
	_      [23]byte
	number uint64
	args   [6]uint64
}

// fileArgument names a file by a descriptor, or by a path relative to one.
type fileArgument struct {
	descriptor int32
	path       uint64 // its address, or 0
}

func decodeCall(number uint64, args [6]uint64) (call string, files []fileArgument) {
	switch number {
	case unix.SYS_FSYNC, unix.SYS_FDATASYNC, unix.SYS_SYNC_FILE_RANGE, unix.SYS_SYNCFS:
		return Sync, []fileArgument{{int32(args[0]), 0}}
	case unix.SYS_RENAMEAT, unix.SYS_RENAMEAT2:
		return Rename, []fileArgument{{int32(args[0]), args[1]}, {int32(args[2]), args[3]}}
	case sysRename:
		return Rename, []fileArgument{{unix.AT_FDCWD, args[0]}, {unix.AT_FDCWD, args[1]}}
	case unix.SYS_UNLINKAT:
		return Unlink, []fileArgument{{int32(args[0]), args[1]}}
	case sysUnlink, sysRmdir:
		return Unlink, []fileArgument{{unix.AT_FDCWD, args[0]}}
	case unix.SYS_FTRUNCATE:
		return Truncate, []fileArgument{{int32(args[0]), 0}}
	case unix.SYS_TRUNCATE:
		return Truncate, []fileArgument{{unix.AT_FDCWD, args[0]}}
	}
	return "", nil
}

// fileCall returns a hit if a thread is about to make a wanted call on a wanted file. If it is killed now, the call has no effect.
func (t *tracer) fileCall(th *thread) *Hit {
	var info syscallInfo
	if ptraceRead(unix.PTRACE_GET_SYSCALL_INFO, th.id, &info) != nil || info.op != unix.PTRACE_SYSCALL_INFO_ENTRY {
		return nil
	}
	call, arguments := decodeCall(info.number, info.args)
	if !slices.Contains(t.calls, call) {
		return nil
	}
	resolvedDir, _ := filepath.EvalSymlinks(t.task.Dir) // as the kernel shows it
	files := nodepath.Finder{Dir: cmp.Or(resolvedDir, t.task.Dir)}
	for _, file := range arguments {
		path := file.resolve(th.id)
		if name, ok := nodepath.Below(t.task.Dir, path); ok {
			path = filepath.Join(files.Dir, name)
		}
		path, ok := files.Path(th.id, path)
		if name, _ := nodepath.Below(files.Dir, path); ok && matches(t.task.File, name) {
			return &Hit{Call: call, File: nodepath.InMount(name)}
		}
	}
	return nil
}

// matches reports whether a pattern matches the last elements of a path.
func matches(pattern, path string) bool {
	for hasMore := true; hasMore; _, path, hasMore = strings.Cut(path, "/") {
		if ok, _ := filepath.Match(pattern, path); ok {
			return true
		}
	}
	return false
}

// resolve returns the absolute path, or "" if the argument is invalid.
func (f fileArgument) resolve(thread int) string {
	var path string
	if f.path != 0 {
		if path = readString(thread, f.path); path == "" || filepath.IsAbs(path) {
			return path
		}
	}
	link := "cwd"
	if f.descriptor != unix.AT_FDCWD {
		link = "fd/" + strconv.Itoa(int(f.descriptor))
	}
	base, err := os.Readlink(procPath(thread, link))
	if err != nil || !filepath.IsAbs(base) {
		return ""
	}
	return filepath.Join(strings.TrimSuffix(base, " (deleted)"), path)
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
