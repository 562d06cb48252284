package filecall

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// EffectKind says what a system call does to the state that a power cut can take.
type EffectKind int

// The kinds of effects.
const (
	NoEffect     EffectKind = iota
	Writes                  // to File; see Effect.Extent
	Truncates               // File, to Length
	Shifts                  // the contents of File to other offsets
	Maps                    // File, so that stores to memory change it
	MapsForReads            // File, which a later call may make writable
	Unprotects              // see Effect.MappedFiles
	Opens                   // Names[0], which it may create or empty
	Creates                 // Names[0], as a directory or a link
	Removes                 // Names[0]
	Renames                 // Names[0] to Names[1]
	Syncs                   // File
	WritesBack              // File, which makes nothing durable
	SyncsMapping            // see Effect.MappedFiles
	SyncsAll                // files
	Hides                   // later changes and syncs from the hook, for Reason
)

// Effect describes a system call that has not run yet. Its paths lead through /proc, so the kernel resolves them as for the node.
type Effect struct {
	Kind   EffectKind
	Thread int
	File   string
	Names  []string
	Length int64
	Reason string

	MayCreate, Empties bool // of Opens
	Fails              bool // a fault answers the call, so it does not run

	call Call
}

// The reasons why calls are hidden.
const (
	UsesRing        = "the node uses io_uring"
	UsesAIO         = "the node uses AIO"
	IsUninspectable = "a process of the node cannot be inspected"
)

// OtherEffects returns the system calls that have an effect, besides those behind Changes.
func OtherEffects() []int {
	all := []int{
		unix.SYS_OPENAT2, unix.SYS_MKDIRAT, unix.SYS_LINKAT, unix.SYS_SYMLINKAT, sysMkdir, sysLink, sysSymlink,
		unix.SYS_MMAP, unix.SYS_MPROTECT, unix.SYS_MSYNC, unix.SYS_SYNC, unix.SYS_IO_URING_SETUP, unix.SYS_IO_SETUP,
	}
	return slices.DeleteFunc(all, func(number int) bool { return number < 0 })
}

// Effect decodes a system call. Unlike Decode, it is safe for concurrent use, and leaves it to the caller to find out whose files those are.
func (d *Decoder) Effect(thread, number int, args [6]uint64) Effect {
	e := Effect{Thread: thread, call: d.withoutFiles(thread, number, args)}
	switch e.call.Name {
	case Write:
		e.onDescriptor(writeKind(number, args), e.call.Descriptor())
	case Sync:
		if e.call.openFile().flags&unix.O_PATH == 0 { // otherwise the call fails
			e.onDescriptor(syncKind(number), e.call.Descriptor())
		}
	case Truncate:
		e.Length = int64(args[1])
		e.onFile(Truncates, e.call.system.files[0])
	case Open:
		e.onOpen(e.call.system.files[0], e.call.openFlags())
	case Rename:
		e.onNames(Renames, e.call.system.files...)
	case Unlink:
		e.onNames(Removes, e.call.system.files...)
	case "":
		e.decodeOther(number, args)
	}
	return e
}

func writeKind(number int, args [6]uint64) EffectKind {
	if number == unix.SYS_FALLOCATE && args[1]&(unix.FALLOC_FL_COLLAPSE_RANGE|unix.FALLOC_FL_INSERT_RANGE) != 0 {
		return Shifts
	}
	return Writes
}

func syncKind(number int) EffectKind {
	switch number {
	case unix.SYS_SYNCFS:
		return SyncsAll
	case unix.SYS_SYNC_FILE_RANGE:
		return WritesBack
	}
	return Syncs
}

func (e *Effect) decodeOther(number int, args [6]uint64) {
	switch number {
	case unix.SYS_OPENAT2:
		e.onOpen(position{0, 1}, readWord(e.Thread, args[2])) // the first field of struct open_how
	case unix.SYS_MKDIRAT:
		e.onNames(Creates, position{0, 1})
	case unix.SYS_LINKAT:
		e.onNames(Creates, position{2, 3})
	case unix.SYS_SYMLINKAT:
		e.onNames(Creates, position{1, 2})
	case sysMkdir:
		e.onNames(Creates, position{none, 0})
	case sysLink, sysSymlink:
		e.onNames(Creates, position{none, 1})
	case unix.SYS_MMAP:
		switch {
		case args[3]&unix.MAP_ANONYMOUS != 0:
		case args[2]&unix.PROT_WRITE != 0:
			e.onDescriptor(Maps, int(int32(args[4])))
		default:
			e.onDescriptor(MapsForReads, int(int32(args[4])))
		}
	case unix.SYS_MPROTECT:
		e.Kind = Unprotects
	case unix.SYS_MSYNC:
		if args[2]&unix.MS_SYNC != 0 {
			e.Kind = SyncsMapping
		}
	case unix.SYS_SYNC:
		e.Kind = SyncsAll
	case unix.SYS_IO_URING_SETUP:
		e.hide(UsesRing)
	case unix.SYS_IO_SETUP:
		e.hide(UsesAIO)
	}
}

func (e *Effect) hide(reason string) {
	e.Kind = Hides
	e.Reason = reason
}

func (e *Effect) onDescriptor(kind EffectKind, descriptor int) {
	e.Kind = kind
	e.File = e.call.link(descriptor)
}

func (e *Effect) onFile(kind EffectKind, at position) {
	if at.path == none {
		e.onDescriptor(kind, e.call.descriptorAt(at))
		return
	}
	e.onNames(kind, at)
	if e.Kind == kind {
		e.File = e.Names[0]
	}
}

func (e *Effect) onOpen(at position, flags uint64) {
	if flags&ChangingFlags == 0 {
		return
	}
	e.MayCreate = flags&unix.O_CREAT != 0
	e.Empties = flags&unix.O_TRUNC != 0
	e.onFile(Opens, at)
}

func (e *Effect) onNames(kind EffectKind, positions ...position) {
	for _, at := range positions {
		path := unix.ByteSliceToString(ReadMemory(e.Thread, e.call.args[at.path], unix.PathMax))
		if path == "" {
			e.hideIfForbidden()
			return
		}
		if rest, isOwn := strings.CutPrefix(path, "/proc/self/"); isOwn {
			path = procPath(e.Thread, rest)
		} else if filepath.IsAbs(path) {
			path = procPath(e.Thread, "root") + path
		} else {
			path = e.call.link(e.call.descriptorAt(at)) + "/" + path // cleaning would misread ".." after a link
		}
		e.Names = append(e.Names, path)
	}
	e.Kind = kind
}

func (e *Effect) hideIfForbidden() {
	memory, err := os.Open(procPath(e.Thread, "mem"))
	if err == nil {
		_ = memory.Close()
	} else if IsForbidden(e.Thread, err) {
		e.hide(IsUninspectable)
	}
}

// IsForbidden reports whether an error from /proc means that a thread cannot be inspected. One that has just ended gives the same error.
func IsForbidden(thread int, err error) bool {
	const statusSize = 4096
	return errors.Is(err, os.ErrPermission) && strings.Contains(string(readProc(thread, "status", 0, statusSize)), "\nVmSize:")
}

func readWord(thread int, address uint64) uint64 {
	var word [8]byte
	copy(word[:], ReadMemory(thread, address, len(word)))
	return binary.NativeEndian.Uint64(word[:])
}

// Extent is the part of a file that a write may change.
type Extent struct {
	Span
	IsSync    bool // the call returns only once its data is durable
	KeepsData bool // it only reserves space
}

// maxTransfer is the most that one call of Linux writes.
const maxTransfer = math.MaxInt32

// Extent describes a call of the kind Writes.
func (e Effect) Extent() Extent {
	c := e.call
	if c.system.Number == unix.SYS_FALLOCATE {
		const erasing = unix.FALLOC_FL_PUNCH_HOLE | unix.FALLOC_FL_ZERO_RANGE
		return Extent{Span: Span{Offset: int64(c.args[2]), Length: int64(c.args[3]), HasOffset: true}, KeepsData: c.args[1]&erasing == 0}
	}
	span, ok := c.Span()
	if !ok {
		span = c.copySpan()
	}
	span.Length = min(span.Length, maxTransfer)
	isSync := span.openFlags&unix.O_DSYNC != 0 || span.Flags&(unix.RWF_SYNC|unix.RWF_DSYNC) != 0
	return Extent{Span: span, IsSync: isSync && span.Length > 0}
}

// copySpan describes sendfile, splice and copy_file_range.
func (c Call) copySpan() Span {
	file := c.openFile()
	s := Span{Offset: file.offset, Length: int64(min(c.args[4], maxTransfer)), openFlags: file.flags}
	if c.system.Number == unix.SYS_SENDFILE {
		s.Length = int64(min(c.args[3], maxTransfer))
	} else if c.args[3] != 0 {
		s.Offset = int64(readWord(c.Thread, c.args[3]))
		s.HasOffset = true
	}
	return s
}

// MappedFile is a file behind a part of the memory of a thread.
type MappedFile struct {
	Inode uint64
	Path  string // as the thread sees it
}

// MappedFiles returns the files behind the shared mappings of a call of the kind SyncsMapping or Unprotects.
func (e Effect) MappedFiles() (files []MappedFile, err error) {
	table, err := os.ReadFile(procPath(e.Thread, "maps"))
	start := e.call.args[0]
	end := start + e.call.args[1]
	for line := range strings.Lines(string(table)) {
		var from, to, inode uint64
		var rights, skipped string
		_, _ = fmt.Sscanf(line, "%x-%x %s %s %s %d", &from, &to, &rights, &skipped, &skipped, &inode) // the kernel wrote it
		if _, path, hasPath := strings.Cut(line, " /"); hasPath && strings.HasSuffix(rights, "s") && from < end && start < to {
			files = append(files, MappedFile{inode, "/" + strings.TrimSuffix(path, "\n")})
		}
	}
	return files, err
}
