//go:build !amd64

package tracer

// These system calls do not exist, so they get numbers that none has.
const (
	sysRename = 1<<32 + iota
	sysUnlink
	sysRmdir
	sysOpen
	sysCreate
)
