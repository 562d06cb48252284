// Package walbuffer makes SQLite write the log entries of a transaction with few system calls. SQLite itself makes two for
// each page, which takes longer than copying the page. The package also makes SQLite report a failed read as an I/O error.
package walbuffer

import (
	"errors"
	"fmt"
	"net/url"
	"path/filepath"
	"sync"
	"unsafe"

	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"
	"zombiezen.com/go/sqlite"
	"zombiezen.com/go/sqlite/sqlitex"

	"chaosctl/server/internal/store/sqlite/cmemory"
)

const vfsName = "walbuffer"

// Open connects to an existing database. Other connections, also of other processes, may use the same database without the buffer.
//
// A transaction keeps all of its changes in memory until its commit. SQLite would otherwise write some of them to the log before,
// and they could stay in the buffer after a rollback.
func Open(path string) (*sqlite.Conn, error) {
	if err := registerOnce(); err != nil {
		return nil, err
	}
	uri := "file:" + (&url.URL{Path: filepath.Clean(path)}).EscapedPath() + "?psow=1&vfs=" + vfsName
	conn, err := sqlite.OpenConn(uri, sqlite.OpenReadWrite|sqlite.OpenURI)
	if err != nil {
		return nil, err
	}
	if err := sqlitex.ExecuteTransient(conn, "PRAGMA cache_spill = OFF", nil); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return conn, nil
}

var registerOnce = sync.OnceValue(register) //nolint:gochecknoglobals // SQLite's list of VFSs is global, too

// register adds a VFS to SQLite: "unix" with a buffer for the write-ahead log.
func register() error {
	tls := libc.NewTLS()
	defer tls.Close()
	unix := sqlite3.Xsqlite3_vfs_find(tls, 0)
	if unix == 0 {
		return errors.New("SQLite has no default VFS")
	}
	memory := libc.Xcalloc(tls, 1, libc.Tsize_t(unsafe.Sizeof(vfs{})))
	name, err := libc.CString(vfsName)
	if memory == 0 || err != nil {
		return errors.New("registering a VFS: out of memory")
	}
	v := cmemory.At[vfs](memory)
	v.Tsqlite3_vfs, v.unix = *cmemory.At[sqlite3.Tsqlite3_vfs](unix), unix
	v.FpNext, v.FzName = 0, name
	v.FszOsFile += int32(unsafe.Sizeof(logFile{}))
	cmemory.SetMethod[openFunc](&v.FxOpen, open)
	if code := sqlite3.Xsqlite3_vfs_register(tls, memory, 0); code != sqlite3.SQLITE_OK {
		return fmt.Errorf("registering a VFS: SQLite error %d", code)
	}
	return reportReadErrors(tls, unix)
}

type vfs struct {
	sqlite3.Tsqlite3_vfs
	unix uintptr
}

type openFunc = func(tls *libc.TLS, vfs, path, file uintptr, flags int32, outFlags uintptr) int32

// open opens any file. Only the write-ahead log gets a buffer.
func open(tls *libc.TLS, v, path, file uintptr, flags int32, outFlags uintptr) int32 {
	unix := cmemory.At[sqlite3.Tsqlite3_vfs](cmemory.At[vfs](v).unix)
	code := cmemory.Method[openFunc](&unix.FxOpen)(tls, v, path, file, flags, outFlags)
	if code != sqlite3.SQLITE_OK || flags&sqlite3.SQLITE_OPEN_WAL == 0 {
		return code
	}
	methods := &cmemory.At[sqlite3.Tsqlite3_file](file).FpMethods
	buffered := file + uintptr(unix.FszOsFile)
	*cmemory.At[logFile](buffered) = newLogFile(*methods)
	*methods = buffered
	return code
}
