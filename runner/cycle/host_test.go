package cycle

import (
	"testing"

	"golang.org/x/sys/unix"

	"chaosctl/test/support/needs"
)

func TestOnlyAFailedWriteShowsAFullDisk(t *testing.T) {
	dir := t.TempDir()
	if isDiskFull(dir) {
		t.Error("a disk with free space counts as full")
	}
	if !needs.IsRoot() {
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
