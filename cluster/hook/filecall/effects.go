package filecall

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// EffectKind says what a system call does to the state that a power cut can take.
type EffectKind int

// The kinds of effects.
const (
	NoEffect       EffectKind = iota
	Writes                    // to File; see Effect.Extent
	Truncates                 // File, to Length
	Shifts                    // the contents of File to other offsets
	Maps                      // File, so that stores to memory change it
	MapsForReads              // File, which a later call may make writable
	Unprotects                // see Effect.MappedFiles
	Opens                     // Names[0], which it may create or empty
	Creates                   // Names[0], as a directory, a pipe or a link
	Removes                   // Names[0]
	Renames                   // Names[0] to Names[1]
	SetsAttributes            // of File: its mode, owner, times or extended attributes
	Syncs                     // File
	WritesBack                // File, which makes nothing durable
	SyncsMapping              // see Effect.MappedFiles
	SyncsAll                  // files
	Hides                     // later changes and syncs from the hook, for Reason
	Starts                    // a run of the node; this is no call
)

// Effect describes a system call that has not run yet. Its paths lead through /proc, so the kernel resolves them as for the node.
type Effect struct {
	Kind   EffectKind
	Thread int
	File   string
	Names  []string
	Source string // the file that a hard link or a rename gives a name, unless that is a symbolic link
	Length int64
	Reason string

	MayCreate, Empties bool // of Opens
	IsDataOnly         bool // of Syncs: it is fdatasync
	Fails              bool // a fault answers the call, so it does not run

	number int // of the system call
	call   Call
}

// The reasons why calls are hidden.
const (
	UsesRing        = "the node uses io_uring"
	usesAIO         = "the node uses AIO"
	IsUninspectable = "a process of the node cannot be inspected"
)

// OtherEffects returns the system calls that have an effect, besides those behind Changes.
func OtherEffects() []int {
	return append(OtherChanges(), unix.SYS_MMAP, unix.SYS_MPROTECT, unix.SYS_MSYNC, unix.SYS_SYNC, unix.SYS_IO_URING_SETUP, unix.SYS_IO_SETUP)
}

// Moves returns the system calls that give a file another name, or a further one.
func Moves() []int {
	all := []int{unix.SYS_RENAMEAT, unix.SYS_RENAMEAT2, sysRename, unix.SYS_LINKAT, sysLink}
	return slices.DeleteFunc(all, func(number int) bool { return number < 0 })
}

// OtherChanges returns those of OtherEffects that can create a name or change an attribute.
func OtherChanges() []int {
	all := []int{
		unix.SYS_OPENAT2, unix.SYS_MKDIRAT, unix.SYS_LINKAT, unix.SYS_SYMLINKAT, sysMkdir, sysLink, sysSymlink, unix.SYS_MKNODAT, sysMknod,
	}
	for _, c := range attributeCalls() {
		all = append(all, c.number)
	}
	return slices.DeleteFunc(all, func(number int) bool { return number < 0 })
}

// Effect decodes a system call. Unlike Decode, it is safe for concurrent use, and leaves it to the caller to find out whose files those are.
func (d *Decoder) Effect(thread, number int, args [6]uint64) Effect {
	e := Effect{Thread: thread, number: number, call: d.withoutFiles(thread, number, args)}
	switch e.call.Name {
	case Write:
		e.onDescriptor(writeKind(number, args), e.call.Descriptor())
	case Sync:
		e.IsDataOnly = number == unix.SYS_FDATASYNC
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
		if e.Kind == Renames && !isLink(e.Names[0]) {
			e.Source = e.Names[0]
		}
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
	case unix.SYS_MKDIRAT, unix.SYS_MKNODAT:
		e.onNames(Creates, position{0, 1})
	case unix.SYS_LINKAT:
		e.onLink(position{0, 1}, position{2, 3}, args[4]&unix.AT_SYMLINK_FOLLOW != 0)
	case unix.SYS_SYMLINKAT:
		e.onNames(Creates, position{1, 2})
	case sysMkdir, sysMknod:
		e.onNames(Creates, position{none, 0})
	case sysLink:
		e.onLink(position{none, 0}, position{none, 1}, false)
	case sysSymlink:
		e.onNames(Creates, position{none, 1})
	case unix.SYS_MMAP:
		switch {
		case args[3]&unix.MAP_ANONYMOUS != 0, args[3]&unix.MAP_SHARED == 0:
		case args[2]&unix.PROT_WRITE != 0:
			e.onDescriptor(Maps, int(int32(args[4])))
		default:
			e.onDescriptor(MapsForReads, int(int32(args[4])))
		}
	case unix.SYS_MPROTECT:
		e.Kind = Unprotects
	case unix.SYS_MSYNC:
		isAligned := args[0]%uint64(os.Getpagesize()) == 0
		if isAligned && args[1] > 0 && uint32(args[2])&^unix.MS_INVALIDATE == unix.MS_SYNC { // otherwise it fails or syncs nothing
			e.Kind = SyncsMapping
		}
	case unix.SYS_SYNC:
		e.Kind = SyncsAll
	case unix.SYS_IO_URING_SETUP:
		e.hide(UsesRing)
	case unix.SYS_IO_SETUP:
		e.hide(usesAIO)
	default:
		e.decodeAttributes(number)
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

func (e *Effect) onLink(from, to position, followsLink bool) {
	e.onNames(Creates, to)
	if path, isNamed := e.pathOrDescriptor(from); !isNamed || followsLink || !isLink(path) {
		e.Source = path
	}
}

func (e *Effect) onNames(kind EffectKind, positions ...position) {
	for _, at := range positions {
		path, isNamed := e.pathOrDescriptor(at)
		if !isNamed {
			e.hideIfForbidden()
			return
		}
		e.Names = append(e.Names, path)
	}
	e.Kind = kind
}

// pathOrDescriptor returns the descriptor's link if the path is missing or empty, as with AT_EMPTY_PATH.
func (e *Effect) pathOrDescriptor(at position) (path string, isNamed bool) {
	if at.path != none {
		path = unix.ByteSliceToString(ReadMemory(e.Thread, e.call.args[at.path], unix.PathMax))
	}
	for _, own := range []string{"/proc/self/", "/proc/thread-self/"} {
		if rest, isOwn := strings.CutPrefix(path, own); isOwn {
			return procPath(e.Thread, rest), true
		}
	}
	link := e.call.link(e.call.descriptorAt(at))
	switch {
	case path == "":
		return link, false
	case strings.HasPrefix(path, "/dev/fd/"):
		return procPath(e.Thread, strings.TrimPrefix(path, "/dev/")), true
	case filepath.IsAbs(path):
		return procPath(e.Thread, "root") + path, true
	}
	return link + "/" + path, true // cleaning would misread ".." after a link
}

// Input returns the file that the call reads, copies or maps, or "".
func (e Effect) Input() string {
	args := e.call.args
	switch {
	case e.call.Name == Read, e.number == unix.SYS_COPY_FILE_RANGE, e.number == unix.SYS_SPLICE:
		return e.call.link(int(int32(args[0])))
	case e.number == unix.SYS_SENDFILE:
		return e.call.link(int(int32(args[1])))
	case e.number == unix.SYS_MMAP && args[3]&unix.MAP_ANONYMOUS == 0:
		return e.call.link(int(int32(args[4])))
	}
	return ""
}

// HasReturned reports whether the call is certainly over: its thread has ended, or waits in another system call.
func (e Effect) HasReturned() bool {
	const numberSize = 8
	first, _, _ := strings.Cut(string(readProc(e.Thread, "syscall", 0, numberSize)), " ")
	if number, err := strconv.Atoi(first); err == nil {
		return number != e.number
	}
	return !doesExist(procPath(e.Thread, ""))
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
	IsSync     bool // the call returns only once its data is durable
	IsDataOnly bool // with IsSync: like fdatasync, and not like fsync
	KeepsData  bool // it only reserves space
	SetsSize   bool // the file grows to its end without a write-back
}

// maxTransfer is the most that one call of Linux writes.
const maxTransfer = math.MaxInt32

// Extent describes a call of the kind Writes.
func (e Effect) Extent() Extent {
	c := e.call
	if c.system.Number == unix.SYS_FALLOCATE {
		const erasing = unix.FALLOC_FL_PUNCH_HOLE | unix.FALLOC_FL_ZERO_RANGE
		span := Span{Offset: int64(c.args[2]), Length: int64(c.args[3]), HasOffset: true}
		return Extent{Span: span, KeepsData: c.args[1]&erasing == 0, SetsSize: c.args[1]&unix.FALLOC_FL_KEEP_SIZE == 0}
	}
	span, ok := c.Span()
	if !ok {
		span = c.copySpan()
	}
	span.Length = min(span.Length, maxTransfer)
	isSync := span.openFlags&unix.O_DSYNC != 0 || span.Flags&(unix.RWF_SYNC|unix.RWF_DSYNC) != 0
	isFullSync := span.openFlags&unix.O_SYNC == unix.O_SYNC || span.Flags&unix.RWF_SYNC != 0
	writes := span.Length > 0 && span.openFlags&unix.O_ACCMODE != unix.O_RDONLY
	return Extent{Span: span, IsSync: isSync && writes, IsDataOnly: !isFullSync}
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
	Span  Span   // the part of the file that the call covers
}

// MappedFiles returns the files behind the shared mappings of a call of the kind SyncsMapping or Unprotects.
func (e Effect) MappedFiles() (files []MappedFile, err error) {
	table, err := os.ReadFile(procPath(e.Thread, "maps"))
	start := e.call.args[0]
	page := uint64(os.Getpagesize())
	end := start + (e.call.args[1]+page-1)/page*page
	for line := range strings.Lines(string(table)) {
		var from, to, offset, inode uint64
		var rights, skipped string
		_, _ = fmt.Sscanf(line, "%x-%x %s %x %s %d", &from, &to, &rights, &offset, &skipped, &inode) // the kernel wrote it
		if _, path, hasPath := strings.Cut(line, " /"); hasPath && strings.HasSuffix(rights, "s") && from < end && start < to {
			if !strings.Contains(rights, "w") && !mayWrite(e.Thread, from) {
				continue
			}
			first := max(from, start)
			span := Span{Offset: int64(offset + first - from), Length: int64(min(to, end) - first)}
			files = append(files, MappedFile{inode, "/" + strings.TrimSuffix(path, "\n"), span})
		}
	}
	return files, err
}

// mayWrite is false for the shared mapping of a read-only descriptor, which msync skips without an error. Only smaps shows that.
func mayWrite(thread int, address uint64) bool {
	table, _ := os.ReadFile(procPath(thread, "smaps")) // some kernels lack it
	_, entry, _ := strings.Cut("\n"+string(table), fmt.Sprintf("\n%08x-", address))
	_, rest, hasFlags := strings.Cut(entry, "\nVmFlags:")
	flags, _, _ := strings.Cut(rest, "\n")
	return !hasFlags || slices.Contains(strings.Fields(flags), "mw")
}
