package walbuffer

import (
	"fmt"

	sys "golang.org/x/sys/unix"
	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"

	"chaosctl/server/internal/store/sqlite/cmemory"
)

type (
	preadFunc         = func(tls *libc.TLS, fd int32, buffer uintptr, size libc.Tsize_t, offset libc.Toff_t) libc.Tssize_t
	setSystemCallFunc = func(tls *libc.TLS, vfs, name, call uintptr) int32
)

// reportReadErrors makes all connections report a failed read as "disk I/O error". SQLite reports EIO as "database disk image is
// malformed", and an operator would then replace an intact database with an older backup.
func reportReadErrors(tls *libc.TLS, unix uintptr) error {
	name, err := libc.CString("pread")
	if err != nil {
		return err
	}
	defer libc.Xfree(tls, name)
	var call uintptr
	cmemory.SetMethod[preadFunc](&call, pread)
	set := cmemory.Method[setSystemCallFunc](&cmemory.At[sqlite3.Tsqlite3_vfs](unix).FxSetSystemCall)
	if code := set(tls, unix, name, call); code != sqlite3.SQLITE_OK {
		return fmt.Errorf("replacing pread: SQLite error %d", code)
	}
	return nil
}

func pread(tls *libc.TLS, fd int32, buffer uintptr, size libc.Tsize_t, offset libc.Toff_t) libc.Tssize_t {
	n := libc.Xpread(tls, fd, buffer, size, offset)
	if errno := cmemory.At[int32](libc.X__errno_location(tls)); n < 0 && *errno == int32(sys.EIO) {
		*errno = int32(sys.EREMOTEIO) // an I/O error that SQLite does not take for damage
	}
	return n
}
