// Package cmemory reads and writes the structures of SQLite. They are in memory that Go does not manage, and refer to functions
// by their addresses.
package cmemory

import "unsafe"

// At returns the structure at an address.
func At[T any](address uintptr) *T { return *(**T)(unsafe.Pointer(&address)) }

// Method returns the function that a field refers to.
func Method[F any](field *uintptr) F { return *(*F)(unsafe.Pointer(field)) }

// SetMethod makes a field refer to a function, which must not be a closure.
func SetMethod[F any](field *uintptr, f F) { *(*F)(unsafe.Pointer(field)) = f }
