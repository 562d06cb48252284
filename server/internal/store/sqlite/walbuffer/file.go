package walbuffer

import (
	"slices"
	"unsafe"

	sys "golang.org/x/sys/unix"
	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"

	"chaosctl/server/internal/store/sqlite/cmemory"
)

const (
	capacity     = 127 << 10 // the VFS "unix" writes at most 128 KiB - 1
	growth       = 512 << 10 // bytes that are added to the file at once
	frameHeader  = 24        // length of the header that precedes each page
	sizeInHeader = 4         // position of the size of the database, which is 0 unless the frame ends a transaction
)

// logFile is the part of a file object that this package adds behind the part of the VFS "unix". SQLite calls the methods here.
//
// SQLite writes all pages of a transaction one after the other, and nothing else between them. The last one empties the buffer,
// because other connections may read the log from then on. So does an error, and then SQLite undoes the transaction.
type logFile struct {
	sqlite3.Tsqlite3_io_methods         // must be first
	unix                        uintptr // the methods of that VFS

	buffer           uintptr // allocated by the first write
	length           int32
	offset           int64 // in the file
	endsWithNextPage bool
	end              int64 // of the last write
	size             int64 // the file is known to be at least as long
}

type (
	writeFunc = func(tls *libc.TLS, file, data uintptr, amount int32, offset int64) int32
	syncFunc  = func(tls *libc.TLS, file uintptr, flags int32) int32
	closeFunc = func(tls *libc.TLS, file uintptr) int32
	sizeFunc  = func(tls *libc.TLS, file, size uintptr) int32
)

func newLogFile(unix uintptr) logFile {
	f := logFile{Tsqlite3_io_methods: *cmemory.At[sqlite3.Tsqlite3_io_methods](unix), unix: unix}
	cmemory.SetMethod[writeFunc](&f.FxWrite, write)
	cmemory.SetMethod[syncFunc](&f.FxSync, syncLog)
	cmemory.SetMethod[closeFunc](&f.FxClose, closeLog)
	return f
}

// find returns the buffer of a file and the methods of the VFS "unix".
func find(file uintptr) (*logFile, *sqlite3.Tsqlite3_io_methods) {
	f := cmemory.At[logFile](cmemory.At[sqlite3.Tsqlite3_file](file).FpMethods)
	return f, cmemory.At[sqlite3.Tsqlite3_io_methods](f.unix)
}

func write(tls *libc.TLS, file, data uintptr, amount int32, offset int64) int32 {
	f, unix := find(file)
	if offset != f.offset+int64(f.length) || f.length+amount > capacity {
		if code := f.flush(tls, file); code != sqlite3.SQLITE_OK {
			return code
		}
	}
	if f.buffer == 0 {
		f.buffer = libc.Xmalloc(tls, capacity)
	}
	if f.buffer == 0 || amount > capacity {
		return cmemory.Method[writeFunc](&unix.FxWrite)(tls, file, data, amount, offset)
	}
	if f.length == 0 {
		f.offset = offset
	}
	if offset == 0 {
		f.size = 0 // another process may have emptied the file
	}
	copy(unsafe.Slice(cmemory.At[byte](f.buffer+uintptr(f.length)), amount), unsafe.Slice(cmemory.At[byte](data), amount))
	f.length += amount
	if amount == frameHeader {
		f.endsWithNextPage = *cmemory.At[uint32](data + sizeInHeader) != 0
		return sqlite3.SQLITE_OK
	}
	if f.endsWithNextPage {
		f.endsWithNextPage = false
		return f.flush(tls, file)
	}
	return sqlite3.SQLITE_OK
}

// grow adds zeros to the file if a transaction has made it longer. A file system syncs the next transactions faster if they do not
// change the length. SQLite ignores what follows the last valid page.
func (f *logFile) grow(tls *libc.TLS, file uintptr) {
	if f.size >= f.end {
		return
	}
	unix := cmemory.At[sqlite3.Tsqlite3_io_methods](f.unix)
	if cmemory.Method[sizeFunc](&unix.FxFileSize)(tls, file, f.buffer) != sqlite3.SQLITE_OK {
		return
	}
	if f.size = *cmemory.At[int64](f.buffer); f.size > f.end {
		return
	}
	f.size += writeZeros(file, f.size)
}

// writeZeros returns how many it has written. An error is no problem yet: the disk may be nearly full.
func writeZeros(file uintptr, offset int64) int64 {
	const part = 16 << 10
	parts := slices.Repeat([][]byte{make([]byte, part)}, growth/part)
	written, _ := sys.Pwritev(int(cmemory.At[sqlite3.TunixFile](file).Fh), parts, offset)
	return int64(max(0, written))
}

// flush empties the buffer, also if that fails.
func (f *logFile) flush(tls *libc.TLS, file uintptr) int32 {
	if f.length == 0 {
		return sqlite3.SQLITE_OK
	}
	length := f.length
	f.length, f.end = 0, f.offset+int64(length)
	unix := cmemory.At[sqlite3.Tsqlite3_io_methods](f.unix)
	return cmemory.Method[writeFunc](&unix.FxWrite)(tls, file, f.buffer, length, f.offset)
}

func syncLog(tls *libc.TLS, file uintptr, flags int32) int32 {
	f, unix := find(file)
	if code := f.flush(tls, file); code != sqlite3.SQLITE_OK {
		return code
	}
	f.grow(tls, file)
	return cmemory.Method[syncFunc](&unix.FxSync)(tls, file, flags)
}

func closeLog(tls *libc.TLS, file uintptr) int32 {
	f, unix := find(file)
	libc.Xfree(tls, f.buffer)
	f.buffer = 0
	return cmemory.Method[closeFunc](&unix.FxClose)(tls, file)
}
