// Package needs skips long tests, and those that a host forbids. It asks unshare(1), so that a bug in chaosctl cannot skip its own tests.
// make test counts the skipped tests by their reasons.
package needs

import (
	"context"
	"os"
	"os/exec"
	"testing"

	"golang.org/x/sys/unix"
)

func canUnshare(flags ...string) bool {
	args := append(flags, "--net", "--pid", "--fork", "--mount-proc", "true")
	return exec.CommandContext(context.Background(), "unshare", args...).Run() == nil
}

// IsRoot reports whether this process has the rights of root. In an ordinary container, it has only the id.
func IsRoot() bool { return os.Geteuid() == 0 && canUnshare() }

// HasNamespaces reports whether the host allows a sandbox.
func HasNamespaces() bool { return IsRoot() || canUnshare("--map-root-user") }

// Long skips a test or subtest unless go test has the build tag long, as in "make test-long".
func Long(tb testing.TB) {
	tb.Helper()
	if !hasLongTag {
		tb.Skip("needs the build tag long") // .ci/skipped-tests accepts only this reason
	}
}

// Seeds returns how many seeds or variants a test uses: a few for each change, and many with the build tag long.
func Seeds(few, many uint64) uint64 {
	if hasLongTag {
		return many
	}
	return few
}

// Root skips a test unless IsRoot.
func Root(tb testing.TB) {
	tb.Helper()
	if !IsRoot() {
		tb.Skip("needs root with its capabilities")
	}
}

// Namespaces skips a test unless HasNamespaces.
func Namespaces(tb testing.TB) {
	tb.Helper()
	if !HasNamespaces() {
		tb.Skip("needs namespaces, which this host forbids")
	}
}

// Disks skips a test unless root can open the devices behind a simulated disk. Some kernels are built without them.
func Disks(tb testing.TB) {
	tb.Helper()
	Root(tb)
	for _, path := range []string{"/dev/loop-control", "/dev/fuse"} {
		device, err := os.OpenFile(path, os.O_RDWR, 0)
		if err != nil {
			tb.Skip("needs " + path)
		}
		device.Close()
	}
}

// Ring skips a test if the kernel lacks io_uring.
func Ring(tb testing.TB) {
	tb.Helper()
	if _, _, errno := unix.Syscall(unix.SYS_IO_URING_SETUP, 0, 0, 0); errno == unix.ENOSYS {
		tb.Skip("needs io_uring")
	}
}
