package seccomp

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"sync"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"chaosctl/internal/stdlib/wait"
)

// Call is a system call that waits for a decision.
type Call struct {
	Number int // of the system call
	PID    int // of the calling thread
	Args   [6]uint64
	// FollowsLost is set if a signal has ended the wait of an earlier call before it was received. The kernel then repeats that call,
	// unless the signal has a handler without SA_RESTART: then it fails with EINTR.
	FollowsLost bool
	// IsForeign is set for the call of a 32-bit program, whose Number has another meaning.
	IsForeign bool
}

// Decision is the result of a call. The zero value lets it run.
type Decision struct {
	Errno   syscall.Errno // the call fails with this error and has no effect
	Result  int64         // if positive, the call returns it and does not run
	Skips   bool          // the call returns 0 and does not run
	Delay   time.Duration // the call waits this long, or until Release is closed
	Release <-chan struct{}
	Hold    <-chan struct{} // if set, the call first waits until it is closed
	// Admit, if set, runs after the hold and the delay, just before the answer. If it returns a channel, the call waits until that is
	// closed, and Admit runs again.
	Admit func() (wait <-chan struct{})
	// Replace, if set, first changes a descriptor of the caller. If that fails, as before Linux 5.9, the call gets the error.
	Replace *Replacement
}

// IsFinal reports whether the call does not run.
func (d Decision) IsFinal() bool { return d.Errno != 0 || d.Result != 0 || d.Skips }

// Replacement puts a file in place of a descriptor of another process. The listener closes its own copy.
type Replacement struct {
	File        *os.File
	Descriptor  int
	CloseOnExec bool
}

// Types of linux/seccomp.h.
type (
	notification struct {
		id    uint64
		pid   uint32
		flags uint32
		data  struct {
			number             int32
			arch               uint32
			instructionPointer uint64
			args               [6]uint64
		}
	}
	response struct {
		id    uint64
		value int64
		errno int32 // negative
		flags uint32
	}
	newDescriptor struct {
		id                       uint64
		flags                    uint32
		source, target, ofTarget uint32
	}
)

// Listener receives the calls of the processes with one filter.
type Listener struct {
	// CanHold reports whether only a kill ends the wait of a call that was received.
	CanHold bool

	nextID uint64 // the kernel numbers the calls consecutively; only Serve uses it

	mu      sync.RWMutex // guards the descriptors against their close
	calls   int
	stop    int // an eventfd
	isEnded bool
}

func newListener(fd int, canHold bool) (*Listener, error) {
	stop, err := unix.Eventfd(0, unix.EFD_CLOEXEC)
	if err != nil {
		return nil, errors.Join(os.NewSyscallError("eventfd", err), unix.Close(fd))
	}
	// From Linux 6.6, the caller and the listener can take turns on one CPU, which saves waking another one twice per call.
	const setFlags = 0x40082104 // SECCOMP_IOCTL_NOTIF_SET_FLAGS
	_ = unix.IoctlSetInt(fd, setFlags, unix.SECCOMP_USER_NOTIF_FD_SYNC_WAKE_UP)
	return &Listener{CanHold: canHold, calls: fd, stop: stop}, nil
}

// Serve asks decide about each call until no process uses the filter any more, or until Stop. Later calls fail with ENOSYS.
func (l *Listener) Serve(decide func(Call) Decision) error {
	defer l.close()
	for {
		ready := [...]unix.PollFd{{Fd: int32(l.calls), Events: unix.POLLIN}, {Fd: int32(l.stop), Events: unix.POLLIN}}
		_, err := unix.Poll(ready[:], -1)
		switch {
		case errors.Is(err, unix.EINTR):
		case err != nil:
			return fmt.Errorf("poll system calls: %w", err)
		case ready[1].Revents != 0, ready[0].Revents&unix.POLLHUP != 0:
			return nil
		case ready[0].Revents&unix.POLLIN != 0:
			if err := l.serveOne(decide); err != nil {
				return err
			}
		}
	}
}

// Stop ends Serve.
func (l *Listener) Stop() {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if !l.isEnded {
		_, _ = unix.Write(l.stop, binary.NativeEndian.AppendUint64(nil, 1)) // it fails only if the counter is full
	}
}

func (l *Listener) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.isEnded = true
	_ = unix.Close(l.calls)
	_ = unix.Close(l.stop)
}

func (l *Listener) serveOne(decide func(Call) Decision) error {
	var n notification
	switch err := control(l.calls, unix.SECCOMP_IOCTL_NOTIF_RECV, unsafe.Pointer(&n)); {
	case errors.Is(err, unix.ENOENT), errors.Is(err, unix.EINTR): // a signal was faster
		return nil
	case err != nil:
		return fmt.Errorf("receive a system call: %w", err)
	}
	followsLost := l.nextID != 0 && n.id != l.nextID
	l.nextID = n.id + 1
	d := decide(Call{Number: int(n.data.number), PID: int(n.pid), Args: n.data.args, FollowsLost: followsLost, IsForeign: n.data.arch != arch()})
	if d.Replace != nil {
		d.Errno = l.replace(n.id, *d.Replace)
	}
	answer := response{id: n.id, value: d.Result, errno: -int32(d.Errno)}
	if !d.IsFinal() {
		answer.flags = unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE
	}
	if d.Admit == nil {
		d.Admit = func() <-chan struct{} { return nil }
	}
	if d.Delay == 0 && d.Hold == nil {
		d.Hold = d.Admit()
	}
	if d.Delay == 0 && d.Hold == nil {
		return l.respond(answer)
	}
	go func() { // ends with the hold and the delay
		if d.Hold != nil {
			<-d.Hold
		}
		wait.Within(d.Release, d.Delay)
		for l.isPending(n.id) {
			wait := d.Admit()
			if wait == nil {
				break
			}
			<-wait
		}
		_ = l.respond(answer) // Serve fails too if the listener does not work
	}()
	return nil
}

func (l *Listener) replace(id uint64, r Replacement) (errno syscall.Errno) {
	defer r.File.Close()
	raw, err := r.File.SyscallConn() // Fd would make the file block
	if err != nil {
		return unix.EBADF
	}
	request := newDescriptor{id: id, flags: unix.SECCOMP_ADDFD_FLAG_SETFD, target: uint32(r.Descriptor)}
	if r.CloseOnExec {
		request.ofTarget = unix.O_CLOEXEC
	}
	_ = raw.Control(func(fd uintptr) { // the file is open
		request.source = uint32(fd)
		for errno = unix.EINTR; errno == unix.EINTR; {
			_, _, errno = unix.Syscall(unix.SYS_IOCTL, uintptr(l.calls), unix.SECCOMP_IOCTL_NOTIF_ADDFD, uintptr(unsafe.Pointer(&request)))
		}
	})
	return errno
}

// isPending is false for the call of a killed thread. Its files can still be seen for a moment, but the call will never run.
func (l *Listener) isPending(id uint64) bool {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return !l.isEnded && !errors.Is(control(l.calls, unix.SECCOMP_IOCTL_NOTIF_ID_VALID, unsafe.Pointer(&id)), unix.ENOENT)
}

func (l *Listener) respond(r response) error {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if l.isEnded {
		return nil
	}
	var err error = unix.EINTR
	for errors.Is(err, unix.EINTR) {
		err = control(l.calls, unix.SECCOMP_IOCTL_NOTIF_SEND, unsafe.Pointer(&r))
	}
	if err != nil && !errors.Is(err, unix.ENOENT) { // the caller was killed
		return fmt.Errorf("answer a system call: %w", err)
	}
	return nil
}

func control(fd int, request uint, argument unsafe.Pointer) error {
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(fd), uintptr(request), uintptr(argument)); errno != 0 {
		return errno
	}
	return nil
}
