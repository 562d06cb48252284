package seccomp

import (
	"errors"
	"fmt"
	"unsafe"

	"golang.org/x/sys/unix"
)

// FilterThread filters the calling thread and all its later children. The thread must be locked, and end with its goroutine.
// Unless it has CAP_SYS_ADMIN, setuid programs gain no rights there.
func FilterThread(matches []Match) (*Listener, error) {
	kind, fd, err := installBest(Options{Matches: matches})
	if err != nil {
		return nil, fmt.Errorf("filter system calls with seccomp: %w", err)
	}
	return newListener(fd, kind == holding)
}

// CanReplace reports whether the kernel supports Decision.Replace. Call it before Serve.
func (l *Listener) CanReplace() bool {
	request := newDescriptor{source: uint32(l.stop)}
	return errors.Is(control(l.calls, unix.SECCOMP_IOCTL_NOTIF_ADDFD, unsafe.Pointer(&request)), unix.ENOENT) // no call has that id
}

// Close releases a listener that has never served.
func (l *Listener) Close() { l.close() }
