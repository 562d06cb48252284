package procs

import (
	"errors"
	"io/fs"
	"strings"

	"golang.org/x/sys/unix"
)

// ReadFile returns a file of /proc. It needs four system calls, whereas os.ReadFile also asks for the size and tries to poll the
// file. That matters to callers that read a file of each thread many times per second.
func ReadFile(path string) (string, error) {
	fd, err := ignoringEINTR(func() (int, error) { return unix.Open(path, unix.O_RDONLY|unix.O_CLOEXEC, 0) })
	if err != nil {
		return "", &fs.PathError{Op: "open", Path: path, Err: err}
	}
	defer func() { _ = unix.Close(fd) }()
	var text strings.Builder
	var buffer [1024]byte
	for {
		n, err := ignoringEINTR(func() (int, error) { return unix.Read(fd, buffer[:]) })
		if err != nil {
			return "", &fs.PathError{Op: "read", Path: path, Err: err}
		}
		if n == 0 {
			return text.String(), nil
		}
		text.Write(buffer[:n])
	}
}

func ignoringEINTR(call func() (int, error)) (int, error) {
	for {
		n, err := call()
		if !errors.Is(err, unix.EINTR) {
			return n, err
		}
	}
}
