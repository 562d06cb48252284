package procs

import (
	"errors"
	"net"

	"golang.org/x/sys/unix"
)

// CopyTimeouts gives a connection the keep-alive and the TCP_USER_TIMEOUT of one that another process has open.
func CopyTimeouts(pid int, from Connection, to *net.TCPConn) error {
	numbers := socketsOf(pid)[from.inode]
	if len(numbers) == 0 {
		return net.ErrClosed
	}
	pidfd, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return err
	}
	defer unix.Close(pidfd) //nolint:errcheck // it has no data
	source, err := unix.PidfdGetfd(pidfd, numbers[0], 0)
	if err != nil {
		return err
	}
	defer unix.Close(source) //nolint:errcheck // its process still has it
	raw, err := to.SyscallConn()
	if err != nil {
		return err
	}
	controlErr := raw.Control(func(target uintptr) {
		for _, o := range []struct{ level, name int }{
			{unix.SOL_SOCKET, unix.SO_KEEPALIVE}, {unix.IPPROTO_TCP, unix.TCP_KEEPINTVL}, {unix.IPPROTO_TCP, unix.TCP_KEEPCNT},
			{unix.IPPROTO_TCP, unix.TCP_KEEPIDLE}, {unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT},
		} {
			value, getErr := unix.GetsockoptInt(source, o.level, o.name)
			if getErr == nil {
				err = errors.Join(err, unix.SetsockoptInt(int(target), o.level, o.name, value))
			}
		}
	})
	return errors.Join(controlErr, err)
}
