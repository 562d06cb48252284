package container

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// deviceNumbers returns the character devices of a container, by their paths.
func deviceNumbers() map[string]uint64 {
	return map[string]uint64{
		os.DevNull:     unix.Mkdev(1, 3),
		"/dev/zero":    unix.Mkdev(1, 5),
		"/dev/full":    unix.Mkdev(1, 7),
		"/dev/random":  unix.Mkdev(1, 8),
		"/dev/urandom": unix.Mkdev(1, 9),
		"/dev/tty":     unix.Mkdev(5, 0),
	}
}

// createDevice gives the container its own device node, because entry points change the owner of logs that link to /dev/null.
// A user namespace cannot create one. It gets a read-only mount of the host's node, which allows writes but no chown or chmod.
func createDevice(path string, number uint64) (mountPoint, error) {
	own := filepath.Join(bundle, "device-"+filepath.Base(path))
	err := unix.Mknod(own, unix.S_IFCHR, int(number))
	if errors.Is(err, unix.EPERM) {
		return bind(path, path).readOnly(), nil
	}
	if err != nil {
		return mountPoint{}, fmt.Errorf("create %s: %w", path, err)
	}
	return bind(own, path), os.Chmod(own, 0o666)
}
