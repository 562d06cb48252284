package seccomp

import (
	"errors"
	"fmt"
	"net"
	"os"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Call is a system call that waits for a decision.
type Call struct {
	Number int // of the system call
	PID    int // of the calling thread
	Args   [6]uint64
}

// Decision is the result of a call. The zero value lets it run.
type Decision struct {
	Errno   syscall.Errno // the call fails with this error and has no effect
	Delay   time.Duration // the call waits this long, or until Release is closed
	Release <-chan struct{}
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
)

// Receive receives the listener that Exec sends.
func Receive(conn *net.UnixConn) (*os.File, error) {
	rights := make([]byte, unix.CmsgSpace(4))
	_, n, _, _, err := conn.ReadMsgUnix(make([]byte, 1), rights)
	if err != nil {
		return nil, err
	}
	messages, err := unix.ParseSocketControlMessage(rights[:n])
	if err != nil {
		return nil, err
	}
	if len(messages) != 1 {
		return nil, errors.New("the process ended before it sent its listener")
	}
	fds, err := unix.ParseUnixRights(&messages[0])
	if err != nil {
		return nil, err
	}
	unix.CloseOnExec(fds[0])
	if err := unix.SetNonblock(fds[0], true); err != nil { // so that Serve waits without a thread
		return nil, err
	}
	return os.NewFile(uintptr(fds[0]), "seccomp listener"), nil
}

// Serve asks decide about each call until no process uses the filter any more. Calls fail with ENOSYS once the listener is closed.
func Serve(listener *os.File, decide func(Call) Decision) error {
	raw, err := listener.SyscallConn()
	if err != nil {
		return err
	}
	var failed error
	err = raw.Read(func(fd uintptr) (done bool) {
		for {
			ready := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}
			_, err := unix.Poll(ready, 0)
			switch {
			case errors.Is(err, unix.EINTR):
			case err != nil:
				failed = fmt.Errorf("poll system calls: %w", err)
				return true
			case ready[0].Revents&unix.POLLIN != 0:
				if failed = serveOne(raw, fd, decide); failed != nil {
					return true
				}
			default:
				return ready[0].Revents&unix.POLLHUP != 0
			}
		}
	})
	return errors.Join(err, failed)
}

func serveOne(raw syscall.RawConn, fd uintptr, decide func(Call) Decision) error {
	var n notification
	switch err := control(fd, unix.SECCOMP_IOCTL_NOTIF_RECV, unsafe.Pointer(&n)); {
	case errors.Is(err, unix.ENOENT), errors.Is(err, unix.EINTR): // the caller was killed
		return nil
	case err != nil:
		return fmt.Errorf("receive a system call: %w", err)
	}
	d := decide(Call{Number: int(n.data.number), PID: int(n.pid), Args: n.data.args})
	answer := response{id: n.id, errno: -int32(d.Errno)}
	if d.Errno == 0 {
		answer.flags = unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE
	}
	if d.Delay == 0 {
		return respond(fd, answer)
	}
	go func() { // ends with the delay
		select {
		case <-d.Release:
		case <-time.After(d.Delay):
		}
		_ = raw.Control(func(fd uintptr) { _ = respond(fd, answer) }) // if it fails, the listener is closed
	}()
	return nil
}

func respond(fd uintptr, r response) error {
	err := control(fd, unix.SECCOMP_IOCTL_NOTIF_SEND, unsafe.Pointer(&r))
	if err != nil && !errors.Is(err, unix.ENOENT) { // the caller was killed
		return fmt.Errorf("answer a system call: %w", err)
	}
	return nil
}

func control(fd uintptr, request uint, argument unsafe.Pointer) error {
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, fd, uintptr(request), uintptr(argument)); errno != 0 {
		return errno
	}
	return nil
}
