// Package memfile makes files that are in no folder and on no disk, and that end with this process.
package memfile

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// New returns a file with a text. Commands do not inherit it, but processes of this user can open its Name while it is open.
func New(label, text string) (*os.File, error) {
	self, err := os.Readlink("/proc/self") // unlike os.Getpid, it is right if /proc belongs to another namespace
	if err != nil {
		return nil, err
	}
	fd, err := unix.MemfdCreate(label, unix.MFD_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("memfd_create", err)
	}
	file := os.NewFile(uintptr(fd), fmt.Sprintf("/proc/%s/fd/%d", self, fd))
	_, err = file.WriteAt([]byte(text), 0)
	if err = errors.Join(err, file.Chmod(0o600)); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

// HasLabel reports whether a descriptor of this process is a file that New has made with a label.
func HasLabel(fd int, label string) bool {
	target, _ := os.Readlink(fmt.Sprint("/proc/self/fd/", fd))
	return target == "/memfd:"+label+" (deleted)"
}
