package cycle

import (
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

func TestOnlyAFailedWriteShowsAFullDisk(t *testing.T) {
	dir := t.TempDir()
	if isDiskFull(dir) {
		t.Error("a disk with free space counts as full")
	}
	if os.Geteuid() != 0 {
		return // only root can mount a small disk
	}
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size=64k"); err != nil {
		t.Fatal(err)
	}
	defer unix.Unmount(dir, 0)
	if !isDiskFull(dir) {
		t.Error("a full disk is ignored")
	}
}
