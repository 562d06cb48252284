// Package freeport reserves ports for the servers of tests.
package freeport

import (
	"testing"

	"golang.org/x/sys/unix"
)

// New returns a port of 127.0.0.1 that refuses connections until a server listens on it. Until the end of the test, other
// calls do not return it and the kernel does not choose it for other sockets.
func New(t testing.TB) int {
	t.Helper()
	// As long as this socket is bound, only a listener that asks for this very port and has SO_REUSEADDR, too, gets it.
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unix.Close(fd) })
	if err := unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1); err != nil {
		t.Fatal(err)
	}
	if err := unix.Bind(fd, &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}); err != nil {
		t.Fatal(err)
	}
	address, err := unix.Getsockname(fd)
	if err != nil {
		t.Fatal(err)
	}
	return address.(*unix.SockaddrInet4).Port
}
