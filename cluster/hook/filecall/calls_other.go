//go:build !amd64

package filecall

// These system calls do not exist, so they get numbers that none has.
const (
	sysRename = -1 - iota
	sysUnlink
	sysRmdir
	sysOpen
	sysCreate
	sysMkdir
	sysLink
	sysSymlink
	sysMknod
	sysChmod
	sysChown
	sysLchown
	sysUtime
	sysUtimes
	sysFutimesat
)
