package filecall

import (
	"encoding/binary"

	"golang.org/x/sys/unix"
)

// Span says where a write puts its bytes.
type Span struct {
	Offset, Length int64
	IsAppend       bool // Offset is void
	HasOffset      bool // the call names the offset, and does not move that of the open file
	IsDirect       bool // the file was opened with O_DIRECT
	Flags          int  // of pwritev2

	buffers   []buffer
	openFlags uint64
}

type buffer struct{ address, length uint64 }

// Span returns false for a call that copies from another file, and so does not show its bytes.
func (c Call) Span() (s Span, ok bool) {
	switch c.system.Number {
	case unix.SYS_WRITE, unix.SYS_PWRITE64:
		s.buffers = []buffer{{c.args[1], c.args[2]}}
	case unix.SYS_WRITEV, unix.SYS_PWRITEV, unix.SYS_PWRITEV2:
		s.buffers = c.vector()
	default:
		return s, false
	}
	for _, b := range s.buffers {
		s.Length += int64(b.length)
	}
	file := c.openFile()
	s.Offset = file.offset
	s.openFlags = file.flags
	takesOffset := c.system.Number != unix.SYS_WRITE && c.system.Number != unix.SYS_WRITEV
	if offset := int64(c.args[3]); takesOffset && offset >= 0 {
		s.Offset = offset
		s.HasOffset = true
	}
	if c.system.Number == unix.SYS_PWRITEV2 {
		s.Flags = int(c.args[5])
	}
	s.IsAppend = file.flags&unix.O_APPEND != 0 || s.Flags&unix.RWF_APPEND != 0
	s.IsDirect = file.flags&unix.O_DIRECT != 0
	return s, s.Length >= 0
}

// Reservation returns the part of its file for which a call of fallocate takes space.
func (c Call) Reservation() (s Span, ok bool) {
	const freeing = unix.FALLOC_FL_PUNCH_HOLE | unix.FALLOC_FL_COLLAPSE_RANGE
	isReservation := c.system.Number == unix.SYS_FALLOCATE && c.args[1]&freeing == 0
	return Span{Offset: int64(c.args[2]), Length: int64(c.args[3])}, isReservation
}

// vector reads an array of struct iovec.
func (c Call) vector() (buffers []buffer) {
	const (
		entrySize  = 16
		maxEntries = 1024 // IOV_MAX
	)
	entries := ReadMemory(c.Thread, c.args[1], int(min(c.args[2], maxEntries))*entrySize)
	for ; len(entries) >= entrySize; entries = entries[entrySize:] {
		buffers = append(buffers, buffer{binary.NativeEndian.Uint64(entries), binary.NativeEndian.Uint64(entries[entrySize/2:])})
	}
	return buffers
}

// Bytes fills a slice with the first bytes of a write. It reports whether there were enough.
func (s Span) Bytes(thread int, into []byte) bool {
	for _, b := range s.buffers {
		wanted := int(min(b.length, uint64(len(into))))
		if copy(into, ReadMemory(thread, b.address, wanted)) < wanted {
			return false
		}
		into = into[wanted:]
	}
	return len(into) == 0
}
