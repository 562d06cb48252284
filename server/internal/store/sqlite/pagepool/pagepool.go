// Package pagepool gives SQLite the memory for its cached pages. A page with its header is a little larger than 4 KiB, which the
// standard allocator rounds up to 8 KiB. A slot of the pool has about half that size.
package pagepool

import (
	"errors"
	"fmt"
	"sync"
	"unsafe"

	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"

	"chaosctl/server/internal/store/sqlite/cmemory"
)

const (
	pageSize = 4096
	slotSize = pageSize + 320
	// slots suffice for the caches of a server. Only used ones take memory, but the process keeps it. Further pages come from
	// the standard allocator.
	slots = 10_000
)

type pool struct {
	standard   sqlite3.Tsqlite3_mem_methods
	start, end uintptr

	mu     sync.Mutex
	unused uintptr // first slot that was never used
	freed  uintptr // slot that was freed last; it has the address of the one before
}

var pages pool //nolint:gochecknoglobals // SQLite has one allocator, and gives it no context

// Install makes SQLite use the pool. It fails if this process has used SQLite, and nothing else may do that meanwhile.
func Install() error {
	tls := libc.NewTLS()
	defer tls.Close()
	var standard sqlite3.Tsqlite3_mem_methods
	if err := configure(tls, sqlite3.SQLITE_CONFIG_GETMALLOC, &standard); err != nil || pages.start != 0 {
		return err
	}
	start := libc.Xmalloc(tls, slots*slotSize)
	if start == 0 {
		return errors.New("reserving the pages of SQLite: out of memory")
	}
	pages.standard, pages.start, pages.unused, pages.end = standard, start, start, start+slots*slotSize
	methods := standard
	cmemory.SetMethod(&methods.FxMalloc, allocate)
	cmemory.SetMethod(&methods.FxFree, free)
	cmemory.SetMethod(&methods.FxRealloc, resize)
	cmemory.SetMethod(&methods.FxSize, sizeOf)
	return configure(tls, sqlite3.SQLITE_CONFIG_MALLOC, &methods)
}

// configure reads or sets the allocator of SQLite.
func configure(tls *libc.TLS, option int32, methods *sqlite3.Tsqlite3_mem_methods) error {
	const argumentSize = 8
	size := argumentSize + int(unsafe.Sizeof(*methods))
	arguments := tls.Alloc(size)
	defer tls.Free(size)
	shared := cmemory.At[sqlite3.Tsqlite3_mem_methods](arguments + argumentSize)
	*shared = *methods
	if code := sqlite3.Xsqlite3_config(tls, option, libc.VaList(arguments, arguments+argumentSize)); code != sqlite3.SQLITE_OK {
		return fmt.Errorf("replacing the allocator of SQLite, which must not be in use yet: error %d", code)
	}
	*methods = *shared
	return nil
}

func (p *pool) has(address uintptr) bool { return address >= p.start && address < p.end }

// take returns a slot, or 0 if all are in use.
func (p *pool) take() (slot uintptr) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.freed != 0 {
		slot, p.freed = p.freed, *cmemory.At[uintptr](p.freed)
	} else if p.unused < p.end {
		slot, p.unused = p.unused, p.unused+slotSize
	}
	return slot
}

func (p *pool) put(slot uintptr) {
	p.mu.Lock()
	defer p.mu.Unlock()
	*cmemory.At[uintptr](slot), p.freed = p.freed, slot
}

func allocate(tls *libc.TLS, size int32) uintptr {
	if size >= pageSize && size <= slotSize {
		if slot := pages.take(); slot != 0 {
			return slot
		}
	}
	return cmemory.Method[func(*libc.TLS, int32) uintptr](&pages.standard.FxMalloc)(tls, size)
}

func free(tls *libc.TLS, address uintptr) {
	if pages.has(address) {
		pages.put(address)
	} else {
		cmemory.Method[func(*libc.TLS, uintptr)](&pages.standard.FxFree)(tls, address)
	}
}

func resize(tls *libc.TLS, address uintptr, size int32) uintptr {
	if !pages.has(address) {
		return cmemory.Method[func(*libc.TLS, uintptr, int32) uintptr](&pages.standard.FxRealloc)(tls, address, size)
	}
	moved := allocate(tls, size)
	if moved != 0 {
		libc.Xmemcpy(tls, moved, address, libc.Tsize_t(min(size, slotSize))) //nolint:gosec // sizes are positive
		pages.put(address)
	}
	return moved
}

func sizeOf(tls *libc.TLS, address uintptr) int32 {
	if pages.has(address) {
		return slotSize
	}
	return cmemory.Method[func(*libc.TLS, uintptr) int32](&pages.standard.FxSize)(tls, address)
}
