package up

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// order is the first byte of a message from the parent to the child. The second one is its argument.
type order byte

const (
	startCommand order = iota + 1
	sendSignal         // to the command
	relayToNode        // the connection that comes with the message; the number after the last node stands for the API
	followPort         // the listener that comes with the message leads to a node
)

// control carries orders. Unlike the stdin of the child, it can carry connections.
type control struct{ conn *net.UnixConn }

func newControl() (_ control, childEnd *os.File, err error) {
	ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return control{}, nil, fmt.Errorf("create a socket for the sandbox: %w", err)
	}
	c, err := controlOf(os.NewFile(uintptr(ends[0]), "control"))
	return c, os.NewFile(uintptr(ends[1]), "control"), err
}

// controlOf closes its argument.
func controlOf(end *os.File) (control, error) {
	defer end.Close()
	conn, err := net.FileConn(end)
	if err != nil {
		return control{}, err
	}
	return control{conn.(*net.UnixConn)}, nil
}

func (c control) close() { _ = c.conn.Close() }

// send passes on a copy of the socket, unless that is nil.
func (c control) send(o order, argument int, socket syscall.Conn) error {
	message := []byte{byte(o), byte(argument)}
	if socket == nil {
		_, err := c.conn.Write(message)
		return err
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return err
	}
	controlErr := raw.Control(func(fd uintptr) { _, _, err = c.conn.WriteMsgUnix(message, unix.UnixRights(int(fd)), nil) })
	return errors.Join(controlErr, err)
}

// receive returns a file only with relayToNode and followPort, and only if this process may open one more.
func (c control) receive() (o order, argument int, conn *os.File, err error) {
	const sizeOfDescriptor = 4
	message := make([]byte, 2)
	rights := make([]byte, unix.CmsgSpace(sizeOfDescriptor))
	size, sizeOfRights, _, _, err := c.conn.ReadMsgUnix(message, rights)
	if size != len(message) {
		return 0, 0, nil, errors.Join(err, io.EOF)
	}
	if parts, _ := unix.ParseSocketControlMessage(rights[:sizeOfRights]); len(parts) == 1 {
		if descriptors, _ := unix.ParseUnixRights(&parts[0]); len(descriptors) == 1 {
			conn = os.NewFile(uintptr(descriptors[0]), "connection")
		}
	}
	return order(message[0]), int(message[1]), conn, nil
}
