package seccomp

import (
	"errors"
	"fmt"
	"net"
	"os"

	"golang.org/x/sys/unix"
)

// Sockets returns the two ends of a connection from Exec to Accept.
func Sockets() (accepting *net.UnixConn, executing *os.File, err error) {
	sockets, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, nil, os.NewSyscallError("socketpair", err)
	}
	ours := os.NewFile(uintptr(sockets[0]), "socket")
	defer ours.Close()
	executing = os.NewFile(uintptr(sockets[1]), "socket")
	var conn net.Conn
	if err = unix.SetsockoptInt(sockets[0], unix.SOL_SOCKET, unix.SO_PASSCRED, 1); err == nil {
		conn, err = net.FileConn(ours)
	}
	if err != nil {
		return nil, nil, errors.Join(err, executing.Close())
	}
	return conn.(*net.UnixConn), executing, nil
}

// Accept waits for Exec. It returns its process, and the listener unless it has no filter. The command starts once conn is closed.
func Accept(conn *net.UnixConn) (pid int, listener *Listener, err error) {
	const descriptorSize = 4
	kind := make([]byte, 1)
	attached := make([]byte, unix.CmsgSpace(descriptorSize)+unix.CmsgSpace(unix.SizeofUcred))
	n, attachedSize, _, _, err := conn.ReadMsgUnix(kind, attached)
	if err != nil {
		return 0, nil, err
	}
	if n == 0 {
		return 0, nil, errors.New("the process ended before it sent its listener")
	}
	messages, err := unix.ParseSocketControlMessage(attached[:attachedSize])
	if err != nil {
		return 0, nil, fmt.Errorf("receive the listener: %w", err)
	}
	for _, message := range messages {
		if sender, err := unix.ParseUnixCredentials(&message); err == nil {
			pid = int(sender.Pid)
		}
		if descriptors, err := unix.ParseUnixRights(&message); err == nil && len(descriptors) == 1 {
			if listener, err = newListener(descriptors[0], kind[0] == holding); err != nil {
				return 0, nil, err
			}
		}
	}
	return pid, listener, nil
}
